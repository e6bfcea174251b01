package tables

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"syscall"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/durable"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/tables/mappings"
)

// An answer is a line of table.toml that settles a question on the table. It gives a new snapshot with the very rows of the current one,
// whatever has become of their source. Studies that have begun keep the earlier snapshot, and so their reading.

// Answered says what [Answer] has done.
type Answered struct {
	IsNew bool   // the snapshot lacked a line
	File  string // the hospital's table.toml, which has the lines for later exports too; "" if only the snapshot has them
}

// Answer adds lines to the current snapshot and to the hospital's table.toml. read reports what a study would ask under a mapping. If
// a line settles none of that, nothing changes.
func Answer(ctx context.Context, home string, lines []string, read func(*table.Mapping) (*table.Report, error)) (Answered, error) {
	t, err := Current(ctx, home)
	if err != nil {
		return Answered{}, err
	}
	how, err := t.mappingText()
	if err != nil {
		return Answered{}, err
	}
	if lines, err = t.checkAnswers(how, lines, read); err != nil || lines == nil {
		return Answered{}, err
	}

	own, err := t.ownMapping(how)
	if err != nil {
		return Answered{}, err
	}
	if own.isCreated {
		how = own.text
		t.Cut.Mapping = mappings.Own
	}
	e, err := t.answered(how, lines)
	if err != nil {
		return Answered{}, err
	}

	// The file comes first: after a crash between the two, the question returns, and the same answer completes the work.
	switch err := own.add(lines); {
	case !own.isCreated && (errors.Is(err, fs.ErrPermission) || errors.Is(err, syscall.EROFS)): // an administrator keeps that file
		own = mappingFile{}
	case err != nil:
		return Answered{}, err
	}
	if err := t.replaceBy(e); err != nil {
		return Answered{}, errors.Join(err, own.restore())
	}
	return Answered{IsNew: true, File: own.path}, nil
}

// AddAnswered is [Import.Add] for a rehearsal's home. Only the snapshot gets the lines, so that the user's own files stay as they are.
func (i Import) AddAnswered(ctx context.Context, home string, lines []string) error {
	added, err := i.Add(ctx, home)
	if err != nil || lines == nil {
		return err
	}

	t := added.Table
	how, err := t.mappingText()
	if err != nil {
		return err
	}
	e, err := t.answered(how, lines)
	if err != nil {
		return err
	}
	return t.replaceBy(e)
}

func (t Table) mappingText() ([]byte, error) {
	return os.ReadFile(filepath.Join(t.Folder, table.MappingFile))
}

// checkAnswers tries lines one after the other on a snapshot with the table.toml how. It returns those that change anything, so that a
// command can be repeated.
func (t Table) checkAnswers(how []byte, lines []string, read func(*table.Mapping) (*table.Report, error)) (added []string, err error) {
	m, err := t.Mapping()
	if err != nil {
		return nil, err
	}
	if all, err := table.WithAnswers(how, lines); err != nil || bytes.Equal(all, how) {
		return nil, err
	}
	before, err := read(m)
	if err != nil {
		return nil, err
	}

	for _, line := range lines {
		next, err := table.WithAnswers(how, []string{line})
		if err != nil {
			return nil, err
		}
		if bytes.Equal(next, how) {
			continue
		}

		if m, err = m.Answered(line); err != nil {
			return nil, err
		}
		after, err := read(m)
		if err != nil {
			return nil, &table.AnswerError{Line: line, Cause: err}
		}
		if err := table.CheckSettled(line, before, after); err != nil {
			return nil, err
		}
		how, before, added = next, after, append(added, line)
	}
	return added, nil
}

// answered returns the snapshot's rows as an export, whose table.toml is how with some lines.
func (t Table) answered(how []byte, lines []string) (*export, error) {
	text, errText := table.WithAnswers(how, lines)
	m, errMapping := t.Mapping()
	rows, errRows := os.ReadFile(t.Rows())
	if err := cmp.Or(errText, errMapping, errRows); err != nil {
		return nil, err
	}
	m, err := m.Answered(lines...)
	if err != nil {
		return nil, err
	}

	// Only a snapshot of an early release keeps the encoding that was guessed for it. This one has to name it.
	choice := mappings.Choice{Mapping: m, Text: text, Name: t.Cut.Mapping, Encoding: t.Cut.Encoding}
	if m.Encoding == t.Cut.Guessed {
		choice.Encoding = cmp.Or(t.Cut.Encoding, t.Cut.Guessed)
	}
	e, err := newExport(t.home, choice, rows, nil)
	if err != nil {
		return nil, err
	}
	e.file, e.files, e.source = t.File, t.Cut.Files, t.Origin()
	return e, nil
}

// replaceBy makes an export the current snapshot in place of t.
func (t Table) replaceBy(e *export) error {
	if now, _ := Latest(t.home); now.Hash != t.Hash {
		return errors.New("another table has been imported meanwhile: repeat the command")
	}
	_, err := e.register(t.home, Import{}, true)
	return err
}

// mappingFile is the table.toml by which a hospital's next export will be read. The zero value stands for none, and ignores all changes.
type mappingFile struct {
	path      string
	text      []byte // before any answer
	mode      fs.FileMode
	isCreated bool // by the first answer
}

// ownMapping returns the file from which a snapshot has its table.toml how, as that file now stands. If the rows came without one, it
// returns a new one for the home.
func (t Table) ownMapping(how []byte) (mappingFile, error) {
	f := mappingFile{path: t.Cut.Mapping, mode: 0o600}
	if !filepath.IsAbs(f.path) {
		f.path = filepath.Join(t.home, table.MappingFile)
	}

	info, err := os.Stat(f.path)
	switch isAbsent := errors.Is(err, fs.ErrNotExist); {
	case isAbsent && len(how) == 0 && t.Cut.Mapping == "":
		f.isCreated = true
		f.text, err = t.sourceLine()
		return f, err
	case isAbsent, errors.Is(err, fs.ErrPermission), t.Cut.Mapping == "": // the file is out of reach, or was not meant for these rows
		return mappingFile{}, nil
	case err != nil:
		return f, err
	}
	f.mode = info.Mode().Perm()
	if f.text, err = os.ReadFile(f.path); errors.Is(err, fs.ErrPermission) {
		return mappingFile{}, nil
	}
	return f, err
}

// sourceLine returns the line with which a new table.toml names the hospital's table, since that file comes before the home's settings.
func (t Table) sourceLine() ([]byte, error) {
	settings, _ := node.ReadSettings(t.home) // without them, no source is configured
	source := cmp.Or(settings.Data, t.Origin())
	if source == "" {
		return nil, nil
	}
	source, err := filepath.Abs(source)
	if err != nil {
		return nil, err
	}
	return toml.Marshal(map[string]string{"file": source})
}

func (f mappingFile) add(lines []string) error {
	if f.path == "" {
		return nil
	}
	text, err := table.WithAnswers(f.text, lines)
	if err == nil {
		err = durable.WriteThrough(f.path, text, f.mode)
	}
	if err != nil {
		return fmt.Errorf("%s: %w", f.path, err)
	}
	return nil
}

func (f mappingFile) restore() error {
	switch {
	case f.path == "":
		return nil
	case f.isCreated:
		return os.Remove(f.path)
	}
	return durable.WriteThrough(f.path, f.text, f.mode)
}
