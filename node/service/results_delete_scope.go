package service

import (
	"errors"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/results/resultdir"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/lastrun"
)

// deletion decides which files the deletion of a study covers, and removes them. Its methods run outside the main loop, under the lock
// of resultFolders.
type deletion struct {
	home      string
	dir       string // of the study
	study     *proposal.Study
	unshared  []string // attachments that no other study uses, relative to the home
	namesakes int      // studies with its name, itself included
}

// deletionOf reads from the books what a deletion needs to know. It runs in the main loop.
func (s *Service) deletionOf(p *proposal.Study) deletion {
	d := deletion{home: s.hospital.Home, dir: node.StudyDir(s.hospital.Home, p.Hash), study: p}
	var kept []*proposal.Study
	for _, e := range s.catalogue().Entries {
		if !s.lifeOf(e.Study).IsDeleted() {
			kept = append(kept, e.Study)
		}
		if e.Name == p.Name && s.draftOf(e.Study.ID) == nil {
			d.namesakes++
		}
	}

	for _, path := range unsharedAttachments(d.home, p, kept) {
		d.unshared = append(d.unshared, d.relative(path))
	}
	return d
}

func (d deletion) relative(path string) string {
	inside, _ := filepath.Rel(d.home, path) // it was joined to the home
	return inside
}

// scope lists the files outside the study's folder that a person would be asked to confirm now.
func (d deletion) scope() (studyfiles.Scope, error) {
	scope := studyfiles.Scope{Attached: d.unshared}
	folder, _ := partialResultsOf(d.home, d.study)
	if folder == "" || studyfiles.IsDeleted(d.dir) && !d.isOwnFolder(folder) { // once the original is gone, the search finds copies
		return scope, nil
	}
	scope.Results = d.relative(folder)

	torn, _ := durable.Glob(folder, ".*.safetensors.partial") // left by a crash; only a wrong pattern is an error
	for _, path := range torn {
		scope.Files = append(scope.Files, filepath.Base(path))
	}

	replaced, err := listReplaced(folder)
	if err != nil {
		return scope, err
	}
	scope.Files = append(scope.Files, replaced...)

	files, err := resultdir.ListFiles(folder, resultdir.Hospital) // the AboutFile comes last
	for _, f := range files {
		scope.Files = append(scope.Files, f.Name)
	}
	return scope, err
}

// isOwnFolder reports whether a pending deletion lists a folder of results, or the node could have chosen its name for this study.
func (d deletion) isOwnFolder(folder string) bool {
	if pending, _, _ := studyfiles.ReadScope(d.dir); pending.Results == d.relative(folder) {
		return true
	}

	for number := 1; number <= d.namesakes; number++ {
		isMovedAside := number < d.namesakes && folder == resultdir.Path(d.home, d.study.Name+resultdir.StoppedSuffix, number)
		if isMovedAside || folder == resultdir.Path(d.home, d.study.Name, number) {
			return true
		}
	}
	return false
}

// describe returns what a person has to know before confirming a scope.
func (d deletion) describe(scope studyfiles.Scope) (studyfiles.Deletion, error) {
	shown := studyfiles.Deletion{
		Name:    d.study.Name,
		Hash:    d.study.ID.String(),
		Results: scope.Results,
		Files:   append([]string{}, scope.Files...),
	}
	if working := job.ProgramFolder(d.home, d.dir); working != "" {
		shown.WorkingFolder = d.relative(working)
	}
	saved := filepath.Join(d.dir, lastrun.FilesFolder)
	if info, err := os.Lstat(saved); err == nil && info.Mode()&os.ModeSymlink == 0 { // a link is spared
		shown.ScriptFiles = d.relative(saved)
	}

	spared, err := studyfiles.ListSpared(d.dir)
	for _, place := range spared {
		place.Path = d.relative(place.Path)
		shown.Spared = append(shown.Spared, place)
		if place.Path == shown.WorkingFolder {
			shown.WorkingFolder = ""
		}
	}

	paths := scope.Paths(d.home)
	for _, class := range studyfiles.Deletable {
		more, listErr := studyfiles.List(d.dir, class)
		paths = append(paths, more...)
		err = errors.Join(err, listErr)
	}
	for _, path := range paths {
		shown.Bytes += studyfiles.Size(path)
		shown.OwnTensors = shown.OwnTensors || filepath.Base(path) == trainer.OwnFile
		shown.Predictions = shown.Predictions || filepath.Base(path) == results.PredictionsFile
	}
	return shown, err
}

// resume removes what the mark of a pending deletion lists.
func (d deletion) resume() error {
	scope, listed, err := studyfiles.ReadScope(d.dir)
	if err == nil && !listed {
		scope, err = d.adoptEmptyMark()
	}
	if err != nil {
		return err
	}
	if err := d.remove(scope); err != nil || scope.Results == "" {
		return err
	}

	// The rest of the deletion may fail for weeks, during which somebody may put a copy of the results back.
	return studyfiles.MarkDeleted(d.dir, studyfiles.Scope{Attached: scope.Attached})
}

// remove removes the files of a scope, except those that another study has come to use since the confirmation.
func (d deletion) remove(scope studyfiles.Scope) error {
	scope.Attached = slices.DeleteFunc(slices.Clone(scope.Attached), func(path string) bool { return !slices.Contains(d.unshared, path) })

	if scope.Results != "" {
		// The AboutFile is removed last, so a folder without it has no other file of this study.
		folder := filepath.Join(d.home, scope.Results)
		if _, err := durable.ReadFile(filepath.Join(folder, resultdir.AboutFile)); err != nil {
			return err
		}
		if resultdir.ReadAbout(folder).Study != d.study.ID.String() {
			scope = studyfiles.Scope{Attached: scope.Attached}
		}
	}
	return errors.Join(os.RemoveAll(stagingFolder(d.home, d.study)), scope.Remove(d.home))
}
