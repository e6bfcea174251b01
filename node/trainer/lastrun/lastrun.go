// Package lastrun keeps what a script writes and prints when it runs once more after its training, so that consilium.fit can return.
//
// That run has a new working folder, which vanishes with it. Whoever launches the program therefore makes a [Recording], and sends it to
// the node as a tar archive. The node trusts the archive no more than the program: see [Extract]. All of it may describe patients, and
// stays in the hospital's private folder of the study.
package lastrun

import (
	"fmt"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/internal/base/workdir"
)

// These lie in a hospital's private folder of a study.
const (
	FilesFolder = workdir.SavedFolder
	OutputFile  = "printed.txt"
	dueFile     = "last-run-due"
)

// MarkDue records that the hospital has begun a study whose script is to run again. Whatever erases a program's files erases the mark
// too, so that no later run brings them back.
func MarkDue(dir string) error { return durable.WriteFile(filepath.Join(dir, dueFile), nil, 0o600) }

// IsDue reports whether MarkDue was called, and MarkDone not yet.
func IsDue(dir string) bool { return exists(filepath.Join(dir, dueFile)) }

// MarkDone records that the script has run, successfully or not. A missing mark means that somebody has erased the program's files
// during the run, so MarkDone then removes the files of this run, too.
func MarkDone(dir string) error {
	if !IsDue(dir) {
		return removeKept(dir)
	}
	return Cancel(dir)
}

// Cancel removes the mark of MarkDue, if there is one.
func Cancel(dir string) error {
	if !IsDue(dir) {
		return nil
	}
	if err := os.Remove(filepath.Join(dir, dueFile)); err != nil {
		return err
	}
	return durable.SyncDir(dir)
}

// Describe says where the last run of a finished study has left its files and its output, or returns "" if there is no such run.
func Describe(dir string) string {
	files := filepath.Join(dir, FilesFolder)
	output := filepath.Join(dir, OutputFile)
	switch {
	case IsDue(dir):
		return fmt.Sprintf("The script's lines after consilium.fit have yet to finish here. Its files will be in\n  %s\n"+
			"and its output in %s beside that folder.\n", files, OutputFile)
	case exists(files):
		return fmt.Sprintf("The script's files and its output are private to this hospital:\n  %s\n  %s\n", files, output)
	case exists(output):
		return fmt.Sprintf("The script has written no file. Its output is private to this hospital:\n  %s\n", output)
	}
	return ""
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}
