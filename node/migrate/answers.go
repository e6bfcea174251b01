package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/internal/base/panics"
	"consilium/model/analysis"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/results"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/node/study/catalogue"
)

// storeAnswersOf is the step of [StoreAnswers].
func storeAnswersOf(home string, e *catalogue.Entry) error {
	return StoreAnswers(home, e.Study.Spec, completeFolder(e))
}

func completeFolder(e *catalogue.Entry) string {
	if folder := e.Folder(); !folder.Partial {
		return folder.Path
	}
	return ""
}

// StoreAnswers derives the answers of a finished study from its final state, unless they are stored. Releases up to 0.17.0 kept only that
// state whole: results.json lacks what merges survival curves for readers, and people remove it. folder has the study's results, or is "".
func StoreAnswers(home string, s *study.Study, folder string) error {
	_, err := storeAnswers(home, s, folder)
	return err
}

// MissingAnswers repeats that step for a study whose answers a full disk has refused. It returns them even if the disk is still full, and
// nil if the step has nothing to do.
func MissingAnswers(home string, s *study.Study) ([]analysis.Answer, error) {
	if _, err := os.Stat(filepath.Join(node.StudyDir(home, s.Hash()), studyfiles.ResultFile)); err != nil { // as of a stopped training
		return nil, nil
	}
	c, err := catalogue.Read(home)
	if err != nil {
		return nil, err
	}
	at := slices.IndexFunc(c.Entries, func(e *catalogue.Entry) bool { return e.Study.Spec.Hash() == s.Hash() && completeFolder(e) != "" })
	if at < 0 {
		return nil, nil
	}

	answers, err := storeAnswers(home, s, completeFolder(c.Entries[at]))
	if answers != nil {
		return answers, nil
	}
	return nil, err
}

// storeAnswers returns the answers that it has derived, even if it could not store them.
func storeAnswers(home string, s *study.Study, folder string) (answers []analysis.Answer, err error) {
	dir := node.StudyDir(home, s.Hash())
	if _, err := os.Stat(filepath.Join(dir, results.StoredFile)); !errors.Is(err, fs.ErrNotExist) || !s.Asks() || studyfiles.IsDeleted(dir) {
		return nil, nil
	}

	text, err := durable.ReadFile(filepath.Join(dir, studyfiles.ResultFile))
	if text == nil || err != nil {
		return nil, err
	}
	var end struct {
		State []byte `json:"state"`
	}
	if json.Unmarshal(text, &end) != nil {
		return nil, fmt.Errorf("%s is damaged: remove it, and the node fetches it from the others", filepath.Join(dir, studyfiles.ResultFile))
	}
	if len(end.State) == 0 { // the study was aborted
		return nil, nil
	}

	if panics.Catch(func() (err error) { answers, err = job.Answers(s, end.State); return err }) != nil {
		return nil, errors.New("this release cannot read its final state, so its figures are only in the files of its results")
	}
	if !reconcile(folder, answers) {
		end.State = nil // a folder that is written again must get figures, and not a reference to itself
	}
	return answers, results.Store(dir, end.State, answers)
}
