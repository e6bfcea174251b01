package migrate

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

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
	folder := e.Folder()
	if folder.Partial {
		folder.Path = ""
	}
	return StoreAnswers(home, e.Study.Spec, folder.Path)
}

// StoreAnswers derives the answers of a finished study from its final state, unless they are stored. Releases up to 0.17.0 kept only that
// state whole: results.json lacks what merges survival curves for readers, and people remove it. folder has the study's results, or is "".
func StoreAnswers(home string, s *study.Study, folder string) error {
	dir := node.StudyDir(home, s.Hash())
	if _, err := os.Stat(filepath.Join(dir, results.StoredFile)); !errors.Is(err, fs.ErrNotExist) || !s.Asks() || studyfiles.IsDeleted(dir) {
		return nil
	}

	text, err := durable.ReadFile(filepath.Join(dir, studyfiles.ResultFile))
	if text == nil || err != nil {
		return err
	}
	var end struct {
		State []byte `json:"state"`
	}
	if json.Unmarshal(text, &end) != nil {
		return fmt.Errorf("%s is damaged: remove it, and the node fetches it from the others", filepath.Join(dir, studyfiles.ResultFile))
	}
	if len(end.State) == 0 { // the study was aborted
		return nil
	}

	var answers []analysis.Answer
	if panics.Catch(func() (err error) { answers, err = job.Answers(s, end.State); return err }) != nil {
		return errors.New("this release cannot read its final state, so its figures are only in the files of its results")
	}
	if !reconcile(folder, answers) {
		end.State = nil // a folder that is written again must get figures, and not a reference to itself
	}
	return results.Store(dir, end.State, answers)
}
