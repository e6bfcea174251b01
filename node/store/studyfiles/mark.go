package studyfiles

import (
	"encoding/json"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"consilium/internal/base/durable"
)

// Scope lists the files outside a study's own folder whose deletion a person has confirmed. It is the content of the mark of a deleted
// study. Paths are relative to the home, which may be moved or restored elsewhere.
type Scope struct {
	Results  string   `json:"results,omitempty"`  // the folder
	Files    []string `json:"files,omitempty"`    // paths in that folder, in the order of their removal
	Attached []string `json:"attached,omitempty"` // documents and binary files
}

// Remove removes the files in turn, and stops at the first error. The folder of results stays if it has any other file.
func (s Scope) Remove(home string) error {
	for _, path := range s.Paths(home) {
		if err := os.Remove(path); !isGone(err) {
			return err
		}
	}
	if s.Results == "" {
		return nil
	}

	for _, name := range s.Files {
		if inner := filepath.Dir(name); inner != "." {
			_ = syscall.Rmdir(filepath.Join(home, s.Results, inner)) // like the folder of results, it stays if it has any other file
		}
	}

	// The removals must be durable before the deletion counts as complete.
	changed := filepath.Join(home, s.Results)
	if syscall.Rmdir(changed) == nil {
		changed = filepath.Dir(changed)
	}
	return durable.SyncDir(changed)
}

// Paths returns the paths of the files.
func (s Scope) Paths(home string) (paths []string) {
	for _, path := range s.Attached {
		paths = append(paths, filepath.Join(home, path))
	}
	for _, name := range s.Files {
		paths = append(paths, filepath.Join(home, s.Results, name))
	}
	return paths
}

// MarkDeleted records that a person has deleted the study, and what remains to be removed outside its folder. The deletion is pending,
// even if an earlier one was complete, until MarkComplete is called.
func MarkDeleted(dir string, scope Scope) error {
	text, _ := json.Marshal(scope) // it has only text
	if err := setMark(dir, deletedFile, text); err != nil {
		return err
	}
	return errors.Join(RemoveAll(filepath.Join(dir, completeFile)), durable.SyncDir(dir))
}

// ReadScope returns what MarkDeleted has recorded. listed is false for the empty mark of release 0.7.0, and for a damaged one.
func ReadScope(dir string) (scope Scope, listed bool, err error) {
	text, err := os.ReadFile(filepath.Join(dir, deletedFile))
	if err != nil || json.Unmarshal(text, &scope) != nil {
		return Scope{}, false, err
	}
	if slices.ContainsFunc(scope.Paths("."), func(path string) bool { return !filepath.IsLocal(path) }) {
		return Scope{}, false, nil
	}
	return scope, true, nil
}

// IsDeleted reports whether MarkDeleted has been called for a study's folder.
func IsDeleted(dir string) bool { return hasMark(dir, deletedFile) }

// MarkComplete records that a deletion has succeeded, and must never be repeated. The mark is empty, so it needs no block of the disk.
func MarkComplete(dir string) error { return setMark(dir, completeFile, nil) }

// IsComplete reports whether the latest deletion of a study has succeeded.
func IsComplete(dir string) bool { return hasMark(dir, completeFile) }

func hasMark(dir, name string) bool {
	_, err := os.Lstat(filepath.Join(dir, name))
	return err == nil
}

func setMark(dir, name string, content []byte) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, name), content, 0o600)
}
