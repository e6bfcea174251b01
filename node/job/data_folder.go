package job

import (
	"fmt"
	"path/filepath"

	"consilium/internal/node/reads"
	"consilium/node/trainer"
)

// provideData gives a program the folder that this hospital has named for the study, and removes the data that a crash has left in its
// working folder. A home that was restored may lack the name, or the machine the folder.
func (j *Job) provideData(place *trainer.Place) (err error) {
	if err := reads.RemoveStages(filepath.Join(j.dir(), programFolder)); err != nil || !j.Study.ExternalReads().IsFolder() || j.Helps() {
		return err
	}
	if place.DataFolder, err = reads.Granted(j.dir()); err != nil {
		return err
	}

	command := fmt.Sprintf("`hospital-node study approve %s --folder DIR`", j.Study.Name)
	if place.DataFolder == "" {
		return fmt.Errorf("this home does not know which folder the program may read: name it with %s", command)
	}
	if err := reads.CheckFolder(place.DataFolder, j.Home, place.Command); err != nil {
		return fmt.Errorf("%w. If the data have moved, use %s", err, command)
	}
	return nil
}
