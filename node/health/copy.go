package health

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// This file records in a home that a second node has run with its key, so that `doctor` can say why the node has stopped.

// copyFile has the time of the latest finding.
const copyFile = "copy-detected"

// ErrCopy reports that two running nodes share one identity.
var ErrCopy = errors.New("another node runs with this home's key: stop one of the two, and never run a copy of a home. " +
	"If you know of no copy, somebody has the key: warn the other hospitals, and give this one a new key")

// NoteCopy records that another node runs with the home's key now.
func NoteCopy(home string) error {
	return durable.WriteFile(filepath.Join(home, copyFile), []byte(time.Now().UTC().Format(time.RFC3339)+"\n"), 0o600)
}

// CopyWarning returns a text for the operator if a home has such a note, and otherwise "".
func CopyWarning(home string) string {
	name := filepath.Join(home, copyFile)
	text, err := os.ReadFile(name)
	if err != nil {
		return ""
	}

	if absolute, err := filepath.Abs(name); err == nil { // the command may be typed in another folder
		name = absolute
	}
	return fmt.Sprintf("another node ran with this home's key at %.20s. Keep one copy of the home, and start only that one. "+
		"If you know of no copy, somebody has the key: warn the other hospitals, and give this one a new key. "+
		"Once the matter is settled: rm %s", words.Printable(string(text)), words.Shell(name))
}
