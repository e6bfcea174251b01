package service

import (
	"cmp"
	"errors"
	"os"
	"path/filepath"
	"sync"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/panics"
	"consilium/node"
	"consilium/node/results/resultdir"
	"consilium/node/results/stopped"
	"consilium/node/results/training"
	"consilium/node/roster"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
)

// resultFolders writes the folders under results/. Its methods run outside the main loop.
type resultFolders struct {
	hospital   *node.Hospital
	sync.Mutex // is held while results are written or deleted
}

// savePartial writes the results of a training that has not finished. It never overwrites complete results.
func (f *resultFolders) savePartial(p *proposal.Study, of *roster.Roster, at training.Snapshot) error {
	source := sourceOf(f.hospital, p, of)
	reports, err := source.Reports(at)
	if len(reports) == 0 || err != nil {
		return err
	}

	about := aboutOf(p, of)
	about.Partial = true
	about.Why = at.Why
	for _, r := range reports {
		about.Round = max(about.Round, r.Round())
	}
	if at.Why == "" {
		about.Ended = time.Time{}
	}
	return f.write(p, &about, func(folder string) error { return source.Write(folder, at) })
}

// write lets fillIn fill the folder of a study's results, unless they are complete or deleted. A new folder appears at once with
// all its files, also after a crash. In an existing one, study.json is replaced last.
func (f *resultFolders) write(p *proposal.Study, about *resultdir.About, fillIn func(folder string) error) error {
	f.Lock()
	defer f.Unlock()
	if studyfiles.IsDeleted(f.hospital.StudyDir(p.Hash)) {
		return nil
	}

	fill := func(folder string) error {
		if err := panics.Catch(func() error { return fillIn(folder) }); err != nil {
			return err
		}
		return durable.WriteJSON(filepath.Join(folder, resultdir.AboutFile), about)
	}
	if folder, existing := partialResultsOf(f.hospital.Home, p); folder != "" && existing.Partial {
		return fill(folder)
	} else if folder != "" {
		return nil
	}

	staging := stagingFolder(f.hospital.Home, p)
	if err := errors.Join(os.RemoveAll(staging), os.MkdirAll(staging, 0o700)); err != nil {
		return err
	}
	if err := fill(staging); err != nil {
		return err
	}
	folder, err := freeFolder(f.hospital.Home, p.Name)
	if err == nil {
		err = os.Rename(staging, folder)
	}
	return cmp.Or(err, durable.SyncDir(filepath.Dir(staging)))
}

// stagingFolder returns the hidden folder in which a study's first results are written.
func stagingFolder(home string, p *proposal.Study) string {
	return filepath.Join(home, "results", "."+p.ID.String())
}

// freeFolder returns the folder for the results of a new study. If the latest study of that name was stopped, its folder is moved
// aside, because a user who stops a training and proposes it again expects the new model under that name.
func freeFolder(home, name string) (string, error) {
	number := resultdir.FreeNumber(home, name)
	latest := resultdir.Path(home, name, number-1)
	// The name is compared because results/NAME-2 may belong to a study that is itself called NAME-2.
	if about := resultdir.ReadAbout(latest); number == 1 || !about.Partial || about.Name != name {
		return resultdir.Path(home, name, number), nil
	}
	aside := name + resultdir.StoppedSuffix
	return latest, os.Rename(latest, resultdir.Path(home, aside, resultdir.FreeNumber(home, aside)))
}

// saveTraining folds the log of sums of a training that is over into its last state, and so makes the log dispensable. If whyStopped is
// not empty, it also writes that state as the results of a stopped training.
func (f *resultFolders) saveTraining(p *proposal.Study, of *roster.Roster, whyStopped string) error {
	if !p.Spec.HasCurve() {
		return nil
	}

	source := sourceOf(f.hospital, p, of)
	f.Lock() // the results of an aborted study are written from the log
	err := errors.Join(panics.Catch(source.EndLog), source.ForgetGradients())
	f.Unlock()

	switch {
	case resultsOf(f.hospital.Home, p) != "": // even a damaged log is no loss then
		return nil
	case err != nil || whyStopped == "":
		return err
	}

	caution, err := stopped.Begin(f.hospital.StudyDir(p.Hash), whyStopped)
	if err != nil {
		return err
	}
	at, found, err := source.Stopped(whyStopped)
	if !found {
		return err
	}
	at.Caution = caution
	return f.savePartial(p, of, at)
}

// writeAborted writes what a training had reached when a round failed at all hospitals, and returns its last round.
func (f *resultFolders) writeAborted(folder string, p *proposal.Study, of *roster.Roster, end *node.AbortedError) (round int, err error) {
	source := sourceOf(f.hospital, p, of)
	at, found, err := source.Stopped(end.Error())
	if !found {
		return 0, err
	}
	if at.Round < end.Round {
		at.Caution = "This hospital missed the end of the training. The other hospitals may have a later model."
	}

	reports, err := source.Reports(at)
	if len(reports) == 0 || err != nil {
		return 0, err
	}
	return reports[0].Round(), source.Write(folder, at)
}

// sourceOf returns a training of the epoch of a roster, in a hospital's home.
func sourceOf(h *node.Hospital, p *proposal.Study, of *roster.Roster) training.Source {
	self, _ := of.Find(h.Public())
	return training.Source{Home: h.Home, Roster: of, Self: self, Study: p.Spec}
}
