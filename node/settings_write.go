package node

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/durable"
	"consilium/internal/base/strict"
)

// Write writes the settings into a home. A new file has a comment for each setting, and an example for those that are not set. In
// an existing file only the settings that differ are changed, so that an administrator's comments stay.
//
// Configuration management may keep the file behind a link or a mount. If the file is read-only and has to change, the error is an
// [fs.ErrPermission] that lists the lines to set.
func (s Settings) Write(home string) error {
	all, err := s.explain()
	if err != nil {
		return err
	}

	// A file that is missing or invalid is written anew. A valid one is edited line by line, and parsed again before it is saved.
	file := filepath.Join(home, SettingsFile)
	present, err := ReadSettings(home)
	if err != nil {
		return durable.WriteThrough(file, []byte(commented(all)), 0o600)
	}

	changes, err := s.changesFrom(present)
	if err != nil || len(changes) == 0 {
		return err
	}
	old, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	text := string(old)
	for _, i := range changes {
		text = setLine(text, all[i])
	}
	if err := strict.TOML([]byte(text), new(Settings)); err != nil {
		return fmt.Errorf("%s cannot be changed automatically: %s", file, s.instructions(changes))
	}

	if err = checkWritable(file); err == nil {
		err = durable.WriteThrough(file, []byte(text), 0o600)
	}
	if errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EBUSY) || errors.Is(err, syscall.EROFS) {
		return readOnlyError(fmt.Sprintf("%s is mounted or read-only: where it is managed, %s", file, s.instructions(changes)))
	}
	return err
}

// readOnlyError is an fs.ErrPermission with instructions for the operator as its text.
type readOnlyError string

func (e readOnlyError) Error() string { return string(e) }
func (readOnlyError) Unwrap() error   { return fs.ErrPermission }

// checkWritable refuses a file that could be replaced, since its folder is writable, although it is not meant to be changed.
func checkWritable(file string) error {
	f, err := os.OpenFile(file, os.O_WRONLY, 0)
	if err != nil {
		return err
	}
	defer f.Close()

	info, err := f.Stat()
	if err == nil && info.Mode().Perm()&0o222 == 0 { // root may open it all the same
		return fs.ErrPermission
	}
	return err
}

// changesFrom returns the indices in explanations of the settings that differ. An empty list equals a missing one.
func (s Settings) changesFrom(present Settings) (changes []int, err error) {
	before, errBefore := present.explain()
	after, errAfter := s.explain()
	if err := errors.Join(errBefore, errAfter); err != nil {
		return nil, err
	}

	for i := range after {
		if cmp.Or(before[i].Value, "[]") != cmp.Or(after[i].Value, "[]") {
			changes = append(changes, i)
		}
	}
	return changes, nil
}

// instructions asks a person to make the changes, without showing the proxy's password.
func (s Settings) instructions(changes []int) string {
	all, _ := s.Explain() // the caller has encoded these settings already
	var steps []string
	for _, i := range changes {
		if e := all[i]; e.Value == "" {
			steps = append(steps, fmt.Sprintf("leave out `%s`", e.Key))
		} else {
			steps = append(steps, fmt.Sprintf("set `%s`", e.line()))
		}
	}
	return strings.Join(steps, ", ") + ", and repeat the command"
}

// commented renders a new settings file, with each setting's meaning and default as a comment.
func commented(all []Explanation) string {
	text := "# Settings of this hospital's node, which reads them when it starts.\n"
	for _, e := range all {
		text += fmt.Sprintf("\n# %s (default: %s)\n%s\n", e.Meaning, e.Default, e.line())
	}
	return text
}

// line returns the setting as TOML, or its example as a comment if it is not set.
func (e Explanation) line() string {
	if e.Value == "" {
		return "# " + e.Key + " = " + e.Example
	}
	return e.Key + " = " + e.Value
}

// setLine puts a setting in the place of its present value or of its example, or else at the end of the text.
func setLine(text string, e Explanation) string {
	lines := strings.Split(strings.TrimSuffix(text, "\n"), "\n")

	// lines[first:end] is what the setting replaces. An existing value ends with the first line at which it is valid TOML.
	first := len(lines)
	end := len(lines)
	if number := strict.Line(text, e.Key); number > 0 {
		first = number - 1
		end = number
		for end < len(lines) && toml.Unmarshal([]byte(strings.Join(lines[first:end], "\n")+"\n"), new(any)) != nil {
			end++ // a list may span lines
		}
	} else if example := slices.Index(lines, Explanation{Key: e.Key, Example: e.Example}.line()); example >= 0 {
		first = example
		end = example + 1
	}

	return strings.Join(slices.Replace(lines, first, end, e.line()), "\n") + "\n"
}
