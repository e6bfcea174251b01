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
	"consilium/model"
)

// AbortedError says that a study has ended without results, the same at all hospitals.
type AbortedError struct {
	Round       uint64   `json:"round"`
	Why         string   `json:"why"`
	Included    []string `json:"included,omitempty"` // hospitals whose updates are in the unusable sum
	FalseUpdate bool     `json:"false_update"`       // one of these updates is not one that an honest hospital computes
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

// Unusable ends a study that cannot use the sum of a round.
func Unusable(round uint64, included []string, err error) *AbortedError {
	return &AbortedError{round, err.Error(), included, errors.Is(err, model.ErrFalseUpdate)}
}

// endedFile, in the folder of a study, says that the study has ended without results.
const endedFile = "ended.json"

// Keep makes the end of a study durable, in its folder.
func (e *AbortedError) Keep(dir string) error {
	data, err := json.Marshal(e)
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, endedFile), data, 0o600)
}

// ReadEnd returns how a study has ended without results, or nil.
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
