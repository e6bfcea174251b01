package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"consilium/internal/base/durable"
)

// AbortedError reports that a study has ended permanently and without results. All hospitals reach the same verdict.
type AbortedError struct {
	Round       uint64   `json:"round"`
	Why         string   `json:"why"`
	Included    []string `json:"included,omitempty"` // hospitals whose updates are in the unusable sum
	FalseUpdate bool     `json:"false_update"`       // the sum proves that one of them is not an honest update
}

func (e *AbortedError) Error() string {
	text := fmt.Sprintf("the study has ended in round %d: %s", e.Round, e.Why)
	if len(e.Included) > 0 {
		text += "; in the sum are the updates of " + strings.Join(e.Included, ", ")
	}
	if e.FalseUpdate {
		text += ". One of them contributed a false update, or has a fault: talk to each other, and start a new study when that is clear"
	}
	return text
}

// Unusable returns the error that aborts a study because the sum of a round cannot be used. An err that wraps an error with the
// method FalseUpdate, such as model.ErrFalseUpdate, proves a false update.
func Unusable(round uint64, included []string, err error) *AbortedError {
	var proof interface{ FalseUpdate() }
	return &AbortedError{round, err.Error(), included, errors.As(err, &proof)}
}

// endedFile holds the AbortedError in the folder of an aborted study.
const endedFile = "ended.json"

// Keep saves the error in the study's folder, so that the study stays aborted after a restart.
func (e *AbortedError) Keep(dir string) error {
	data, err := json.Marshal(e)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, endedFile), data, 0o600)
}

// ReadEnd returns the error that Keep has saved in a study's folder, or nil if the study was not aborted.
func ReadEnd(dir string) (*AbortedError, error) {
	data, err := os.ReadFile(filepath.Join(dir, endedFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil, nil
	}
	end := &AbortedError{}
	if err == nil {
		err = json.Unmarshal(data, end)
	}
	if err != nil {
		return nil, fmt.Errorf("read why the study has ended: %w", err)
	}
	return end, nil
}
