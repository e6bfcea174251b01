package job

import (
	"fmt"
	"path/filepath"

	"consilium/node"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// provideData has each launch of a program pass admit, and removes the data that a crash has left in its working folder. program is the
// setting that place was made from, which holds until the study is resumed.
func (r *run) provideData(place *trainer.Place, program string) error {
	if err := reads.RemoveStages(filepath.Join(r.dir(), programFolder)); err != nil || r.Helps() {
		return err
	}

	place.Admit = func() (reads.Data, error) { return r.admit(program) }
	_, err := place.Admit()
	return err
}

// admit refuses a launch that needs a new approval, and returns the folder that this hospital has named for the study, if it reads one.
// A home that was restored may lack the name, or the machine the folder.
func (r *run) admit(program string) (data reads.Data, err error) {
	settings, err := node.ReadSettings(r.Home) // the sandbox sees a new archive at once
	if err != nil {
		return data, err
	}
	site := reads.NewSite(r.Home, program, settings.Archives)

	// Whoever starts a study by hand has no approval to repeat.
	approve := "hospital-node study approve " + r.Study.Name
	if err := site.CheckApproval(r.dir()); err != nil && !r.ByHand {
		return data, fmt.Errorf("%w, approve the study again: `%s`", err, approve)
	}
	if !r.Study.ExternalReads().IsFolder() {
		return data, nil
	}

	folder, err := reads.Granted(r.dir())
	if err != nil {
		return data, err
	}
	if folder == "" {
		return data, fmt.Errorf("this home does not know which folder the program may read: name it with `%s --folder DIR`", approve)
	}
	if data, err = site.Provide(folder); err != nil {
		return data, fmt.Errorf("%w. If the data have moved, use `%s --folder DIR`", err, approve)
	}
	return data, nil
}
