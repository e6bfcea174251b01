package reads

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/account"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// These lie in a study's folder of the home, which depends on its hash, and which the functions below call dir.
const (
	grantFile    = "data-folder"    // the path of the folder that the hospital has named for the study
	archivesFile = "archives"       // those that the latest approval has named
	shownFile    = "archives-shown" // those that were listed when the study was last shown
	heldFile     = "held"           // exists if the program may have overwritten an original since that approval
)

// Grant records the folder that a study may read.
func Grant(dir, folder string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(dir, grantFile), []byte(folder), 0o600)
}

// Granted returns what Grant has recorded, or "".
func Granted(dir string) (string, error) {
	folder, err := durable.ReadFile(filepath.Join(dir, grantFile))
	return string(folder), err
}

// Approve records that a person has approved a study's program, for the first time or again. folder has passed Check, and "" keeps the
// earlier one. Its links are resolved, so that none can redirect the study later.
func (s Site) Approve(dir, folder string) error {
	if folder != "" {
		resolved, err := durable.Resolve(folder)
		if err != nil {
			return err
		}
		if err := Grant(dir, resolved); err != nil {
			return err
		}
	}

	if len(s.archives) > 0 {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return err
		}
		if err := durable.WriteJSON(filepath.Join(dir, archivesFile), s.archives); err != nil {
			return err
		}
	}

	if err := os.Remove(filepath.Join(dir, heldFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return nil
}

// CheckApproval says why a study's program needs a new approval, if it does. The error is a sentence that lacks only the command.
func (s Site) CheckApproval(dir string) error {
	if unnamed := s.unnamedArchives(dir); len(unnamed) > 0 {
		return fmt.Errorf("the program could read the whole %s %s, which its approval did not name. If you agree",
			words.Plural(len(unnamed), "archive", "archives"), words.And(unnamed))
	}
	if isHeld(dir) {
		return errors.New("a file in the hospital's folder has changed while the program ran, which may have overwritten it. " +
			"program.log names it. Restore the file if need be, and make the folder read-only. To go on")
	}
	return nil
}

// NewConsents returns what a further call of Approve would allow, in one clause for each objection of CheckApproval.
func (s Site) NewConsents(dir string) (clauses []string) {
	for _, archive := range s.unnamedArchives(dir) {
		clauses = append(clauses, "the program may read the whole archive "+archive)
	}
	if isHeld(dir) {
		clauses = append(clauses, "the program may run again, although a file in the hospital's folder changed while it ran")
	}
	return clauses
}

// NoteShown records that a person has been shown a study together with the archives, of which there may be none.
func (s Site) NoteShown(dir string) error {
	if shown, exists := readArchives(dir, shownFile); exists && slices.Equal(shown, s.archives) {
		return nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	return durable.WriteJSON(filepath.Join(dir, shownFile), s.archives)
}

// OpensUnseen reports whether an approval would open more than the archives of the latest call of NoteShown, if there has been one.
func (s Site) OpensUnseen(dir string) bool {
	shown, exists := readArchives(dir, shownFile)
	return exists && slices.ContainsFunc(s.archives, func(archive string) bool {
		return !slices.ContainsFunc(shown, func(seen string) bool { return account.Within(seen, archive) })
	})
}

// readArchives takes a damaged file for one that lists none.
func readArchives(dir, name string) (archives []string, exists bool) {
	text, err := os.ReadFile(filepath.Join(dir, name))
	_ = json.Unmarshal(text, &archives)
	return archives, !errors.Is(err, fs.ErrNotExist)
}

func (s Site) unnamedArchives(dir string) (unnamed []string) {
	named, _ := readArchives(dir, archivesFile)
	for _, archive := range s.archives {
		if !slices.Contains(named, archive) {
			unnamed = append(unnamed, archive)
		}
	}
	return unnamed
}

func isHeld(dir string) bool {
	_, err := os.Lstat(filepath.Join(dir, heldFile))
	return err == nil
}
