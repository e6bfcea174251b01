// Package home changes a hospital's home directory for the commands of hospital-node. It creates the home, changes its members,
// records consent to a Paillier key, and erases patients' data.
//
// Its functions take the directory's path, and work beside a running node unless they say otherwise. They neither prompt nor print,
// so that a test can act exactly as an operator does.
package home

import (
	"os"
	"path/filepath"

	"consilium/node"
	"consilium/node/roster"
)

// InputError is a mistake in the operator's arguments or files.
type InputError struct{ Err error }

func (e *InputError) Error() string { return e.Err.Error() }
func (e *InputError) Unwrap() error { return e.Err }

// Roster reads the roster that is in force in a home.
func Roster(dir string) (*roster.Roster, error) {
	return roster.Read(filepath.Join(dir, node.RosterFile))
}

// Has reports whether a home has a file of that name.
func Has(dir, name string) bool {
	_, err := os.Stat(filepath.Join(dir, name))
	return err == nil
}
