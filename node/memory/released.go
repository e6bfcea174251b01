package memory

import (
	"os"
	"path/filepath"
)

// This file serves homes in which an earlier release of the software, 0.1.0, has run studies. That release kept askedFile, with sums
// of random numbers that do not show which patients were used.
const askedFile = "asked.jsonl"

// Unknown returns a note if all earlier studies ran under release 0.1.0, so that their patients are not known, and otherwise "".
func (m *Memory) Unknown() string {
	if _, err := os.Stat(filepath.Join(m.home, askedFile)); err != nil || len(m.before) > 0 {
		return ""
	}
	return "This version cannot read which patients earlier studies used. It starts a new list with the next study."
}
