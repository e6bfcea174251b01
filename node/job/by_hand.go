package job

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/record"
	"consilium/node/store"
	"consilium/node/store/studyfiles"
	"consilium/node/study"
	"consilium/protocol"
)

// byHandFile, in the folder of a study that was started by hand, holds its [ByHand].
const byHandFile = "by-hand.json"

// ByHand is what a study's file stands for in one home. The home keeps it, because other defaults or another roster would make a second
// study of the same file, which would spend the privacy budget again.
type ByHand struct {
	Study *study.Study `json:"-"` // not settled yet

	Written protocol.Hash `json:"written"` // of the study as its file has it
	Text    string        `json:"text"`    // with the defaults
}

// FindByHand returns the study that a home has begun from an unchanged file, or else a new one, with the defaults of a federation with the
// thresholds t. written is from [study.Read].
func FindByHand(home string, written *study.Study, t protocol.Thresholds) (*ByHand, error) {
	text, err := findBegunText(home, written)
	if err != nil {
		return nil, err
	}
	if text == nil {
		completed, err := study.Complete(written, study.Federation{Thresholds: t}, study.Beside(written.Folder()))
		if err != nil {
			return nil, err
		}
		text = completed.Text()
	}

	s, err := written.WithText(text)
	return &ByHand{Study: s, Written: written.Hash(), Text: string(text)}, err
}

// AsWritten returns a study that gets no defaults, because it has them already.
func AsWritten(written *study.Study) *ByHand {
	return &ByHand{Study: written, Written: written.Hash(), Text: string(written.Text())}
}

// Retired returns why the study cannot go on in a home, or nil. A finished one needs no method any longer.
func (b *ByHand) Retired(home string) error {
	why := b.Study.Retired()
	if why == nil {
		return nil
	}

	hash := b.Study.Hash().String()
	events, err := record.Outline(home)
	if slices.ContainsFunc(events, func(e record.Event) bool { return e.Kind == record.Ended && e.Hash == hash && e.Result != "" }) {
		return nil
	}
	return errors.Join(why, err)
}

// IsBegun reports whether a home has started the study before, under any release.
func (b *ByHand) IsBegun(home string) (bool, error) {
	dir := node.StudyDir(home, b.Study.Hash())
	if _, err := os.Stat(filepath.Join(dir, byHandFile)); err == nil {
		return true, nil
	}
	return hasBegun(dir)
}

// Save makes the home remember the study. The caller holds the home's lock.
func (b *ByHand) Save(home string) error {
	dir := node.StudyDir(home, b.Study.Hash())
	if _, err := os.Stat(filepath.Join(dir, byHandFile)); err == nil {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	if err := durable.SyncDir(filepath.Dir(dir)); err != nil {
		return err
	}
	return durable.WriteJSON(filepath.Join(dir, byHandFile), b)
}

// findBegunText returns the text under which a home has begun a file's study, or nil.
func findBegunText(home string, written *study.Study) ([]byte, error) {
	// Releases up to 0.17.0 ran a file as it was written, and kept no byHandFile.
	dir := node.StudyDir(home, written.Hash())
	if begun, err := hasBegun(dir); begun || err != nil {
		return written.Text(), err
	}

	all, err := readByHand(home)
	for _, saved := range all {
		if saved.Written == written.Hash() {
			return []byte(saved.Text), nil
		}
	}
	return nil, err
}

// readByHand returns what a home has saved of the studies that were started by hand, by their folders. They have no Study.
func readByHand(home string) (map[string]ByHand, error) {
	files, err := durable.Glob(home, filepath.Join("studies", "*", byHandFile))
	all := map[string]ByHand{}
	for _, file := range files {
		var saved ByHand
		data, failure := os.ReadFile(file)
		if failure == nil {
			failure = json.Unmarshal(data, &saved)
		}
		if failure != nil {
			err = fmt.Errorf("%s cannot be read, and may be this study's: restore it from a backup (%w)", file, failure)
			continue
		}
		all[filepath.Dir(file)] = saved
	}
	return all, err
}

// EarlierByHand returns the other studies that a home has begun by hand. It keeps only their texts, so they are read with the files
// beside s, and those that need other files are left out.
func EarlierByHand(home string, s *study.Study) (earlier []*study.Study, err error) {
	all, _ := readByHand(home) // FindByHand reports a damaged file
	for _, dir := range slices.Sorted(maps.Keys(all)) {
		isBegun, err := hasBegun(dir)
		if err != nil {
			return nil, err
		}
		if other, err := s.WithText([]byte(all[dir].Text)); err == nil && isBegun && other.Hash() != s.Hash() {
			earlier = append(earlier, other)
		}
	}
	return earlier, nil
}

// hasBegun reports whether a study has been started in a folder. A mere trial of its program leaves files of other classes.
func hasBegun(dir string) (bool, error) {
	for _, class := range []studyfiles.Class{studyfiles.Guard, studyfiles.Secret} {
		if files, err := studyfiles.List(dir, class); len(files) > 0 || err != nil {
			return true, err
		}
	}
	_, _, found, err := store.ReadState(dir)
	return found, err
}
