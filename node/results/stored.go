package results

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/protocol"
)

// StoredFile has the answers of a finished study, whole and as readers see them. All that the node shows of them comes from there, so a
// later release needs no code of their methods. It is in the study's own folder, because people pass a folder of results on once they
// have removed results.json.
const StoredFile = "answers.json"

// Stored is the content of a [StoredFile].
type Stored struct {
	Answers []analysis.Answer
	state   protocol.Hash
}

// IsOf reports whether the answers are those of a final state.
func (s Stored) IsOf(state []byte) bool { return s.state == sha256.Sum256(state) }

type storedForm struct {
	State   protocol.Hash     `json:"state"`
	Answers []json.RawMessage `json:"answers"`
}

// Store writes the answers that a final state gives into a study's folder.
func Store(dir string, state []byte, answers []analysis.Answer) error {
	form := storedForm{State: sha256.Sum256(state), Answers: []json.RawMessage{}}
	for _, a := range answers {
		text, err := result.Store(a)
		if err != nil {
			return err
		}
		form.Answers = append(form.Answers, text)
	}

	text, err := json.Marshal(form)
	if err := errors.Join(err, os.MkdirAll(dir, 0o700)); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, StoredFile), text, 0o600)
}

// ReadStored reads the answers in a study's folder.
func ReadStored(dir string) (Stored, error) {
	name := filepath.Join("studies", filepath.Base(dir), StoredFile)
	text, err := os.ReadFile(filepath.Join(dir, StoredFile))
	if errors.Is(err, fs.ErrNotExist) {
		return Stored{}, fmt.Errorf("%s is missing (the node's next start writes it, or logs why it cannot)", name)
	} else if err != nil {
		return Stored{}, err
	}

	// A decoder's error could quote a small count.
	damaged := fmt.Errorf("%s is damaged, or of a later release (if you remove it, the node's next start writes it again)", name)
	var form storedForm
	if json.Unmarshal(text, &form) != nil || form.Answers == nil {
		return Stored{}, damaged
	}
	s := Stored{state: form.State}
	for _, one := range form.Answers {
		a, err := result.Load(one)
		if err != nil {
			return Stored{}, damaged
		}
		s.Answers = append(s.Answers, a)
	}
	return s, nil
}
