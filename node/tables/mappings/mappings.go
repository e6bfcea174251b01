// Package mappings decides by which table.toml a hospital's export is read, for imports, checks and predictions alike. The first
// of these applies:
//
//  1. the mapping that the command names;
//  2. the home's own table.toml, while it exists;
//  3. the mapping that was named to the last import, as its file now stands, while the columns that it reads exist. The snapshot's
//     copy serves only if that file is gone;
//  4. none.
//
// For new patients, the caller first has to rule out [Last.Conversions].
package mappings

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/model/table"
)

// Own is the Name of a home's own table.toml.
const Own = table.MappingFile

// Choice says which mapping applies to an export.
type Choice struct {
	Mapping *table.Mapping // it names the export
	Text    []byte         // of the table.toml; nil if none applies
	Name    string         // Own or an absolute path; "" also for a mapping that a release up to 0.11.0 has stored
	Reused  bool           // it is the mapping of the last import
	Changed bool           // its file has been edited since that import
	IsCopy  bool           // its file is gone or unknown, so Text is the copy in the last snapshot
	Warning string         // that the mapping of the last import no longer applies, and why

	Encoding string // of the export, unless the table.toml names it or it is UTF-8
}

// NameOf returns the Name of the table.toml at a path.
func NameOf(home, path string) string {
	own, errOwn := os.Stat(filepath.Join(home, Own))
	named, errNamed := os.Stat(path)
	if home != "" && errOwn == nil && errNamed == nil && os.SameFile(own, named) {
		return Own
	}

	if absolute, err := filepath.Abs(path); err == nil {
		return absolute
	}
	return path
}

// String is [Choice.Describe] for an import.
func (c Choice) String() string {
	if c.Reused && !c.Changed {
		return c.Describe() + " `data add --plain` uses none."
	}
	return c.Describe()
}

// Describe returns a sentence that names the mapping.
func (c Choice) Describe() string {
	switch {
	case c.Changed:
		return fmt.Sprintf("The columns are read by %s, which has changed since the last import.", describe(c.Name))
	case c.Reused && !c.IsCopy:
		return fmt.Sprintf("The columns are read as in the last import, by %s.", describe(c.Name))
	case c.Reused:
		return fmt.Sprintf("The columns are read as in the last import, by its copy of %s.", describe(c.Name))
	case c.Name != "":
		return fmt.Sprintf("The columns are read by %s.", describe(c.Name))
	}
	return "The columns are read as they are, without a mapping."
}

func describe(name string) string {
	switch name {
	case Own:
		return "the home's table.toml"
	case "":
		return "the mapping"
	}
	return "the mapping " + name
}

// Last is a home's current snapshot, which an import replaces.
type Last struct {
	Home    string
	Mapping *table.Mapping // it names the snapshot's rows, and its Folder has the copy of table.toml; nil without a snapshot
	Name    string         // see Choice
}

// Export is a file for which a mapping is chosen.
type Export struct {
	Found Choice // by the rules 1 and 2. If neither applies, its Name is empty, and its Mapping only names the file.
	Rows  []byte

	Encoding string // that the command names, whatever a table.toml says
	Usual    string // the encoding if neither of them names one

	// Needed is nil for an import. For new patients it has a model's variables, since they need no other columns.
	Needed []string
	// Dictionary defines these variables.
	Dictionary *table.Dictionary
}

// Choose returns the mapping of an export. It fails if the rule 3 applies, but the last mapping's file is unreadable or invalid. It also
// fails if that mapping no longer fits, and a remaining column would silently change its meaning without it.
func (l Last) Choose(e Export) (Choice, error) {
	e.Found = e.withEncoding(e.Found)
	c := e.Found
	switch {
	case l.Mapping == nil:
	case c.Name == "":
		return l.inherit(e)
	case c.Name == Own && l.Name != "" && l.Name != Own && !bytes.Equal(l.readCopy().Text, c.Text):
		c.Warning = describe(l.Name) + " of the last import no longer applies, because the home's table.toml comes first"
	}
	return c, nil
}

// withEncoding completes a choice by the export's encoding.
func (e Export) withEncoding(c Choice) Choice {
	own := c.Mapping.Encoding
	if named := cmp.Or(e.Encoding, own, e.Usual); !strings.EqualFold(cmp.Or(named, table.UTF8), cmp.Or(own, table.UTF8)) {
		c.Encoding = strings.ToLower(named)
		c.Mapping.Encoding = c.Encoding
	}
	return c
}

// inherit applies the rules 3 and 4.
func (l Last) inherit(e Export) (Choice, error) {
	none := e.Found
	plain := none.Mapping
	if plain.IsListing() {
		return none, nil
	}

	c, err := l.rereadFor(e)
	switch {
	case err != nil, c.Mapping == nil:
		return none, err
	case l.Name == Own:
		none.Warning = "the last import was read by the home's table.toml, which no longer exists"
		return none, nil
	}

	m := c.Mapping
	before := l.headers()
	now := linesOf(e.Rows, *m, sampledRows)
	used := onlyFor(m, e.Needed)
	misfit := describeMisfit(used, before, now.Names)
	if misfit == "" || c.Changed && isRewrittenFor(now.Names, m, l.Mapping) {
		if e.Needed != nil {
			c = l.adapt(e, c, before, now)
		}
		return c, nil
	}

	gone := fmt.Sprintf("%s of the last import no longer applies, because %s %s", describe(l.Name), plain.Source(), misfit)
	now = linesOf(e.Rows, *plain, table.MostRows)
	if e.Needed == nil {
		none.Warning = gone
	} else {
		none.Mapping, used = keepSpellings(used, *plain, now.Names)
	}
	if changed := changedColumns(used, before, now); changed != nil {
		return none, fmt.Errorf("%s. Without it, %s would no longer be converted or recoded. Name a corrected mapping (the last one is in "+
			"%s), or %s", gone, quoteAll(changed), l.copyPath(), l.advisePlain(e))
	}
	return none, nil
}

// rereadFor returns the mapping of the last import, for an export. Its Mapping is nil if there was none.
func (l Last) rereadFor(e Export) (Choice, error) {
	c, err := l.reread()
	if copied := l.readCopy(); e.Needed != nil && errors.Is(err, fs.ErrPermission) && copied.Mapping != nil {
		c, err = copied, nil // root may have named a file that the home's account cannot read, and the model was trained by the copy
	}
	if err != nil {
		return c, fmt.Errorf("%s of the last import cannot be used: %w\nCorrect it, name another one, or %s", describe(l.Name), err,
			l.advisePlain(e))
	}
	if c.Mapping == nil {
		return c, nil
	}

	c.Mapping = c.Mapping.KeyedBy(e.Dictionary)
	c = e.withEncoding(c)
	c.Mapping.File = e.Found.Mapping.File
	c.Mapping.Folder = e.Found.Mapping.Folder
	c.Mapping.Command = nil
	return c, nil
}

func (l Last) advisePlain(e Export) string {
	if e.Needed != nil {
		return "add --plain to score the values as they are"
	}
	return fmt.Sprintf("import the values as they are:\n  hospital-node data add %s --plain --home %s", words.Shell(e.Found.Mapping.Path()),
		words.Shell(l.Home))
}

// onlyFor returns the part of a mapping that new patients need for some variables. If those are nil, that is the whole mapping.
func onlyFor(m *table.Mapping, variables []string) *table.Mapping {
	if variables == nil {
		return m
	}

	part := *m
	part.Column = maps.Clone(m.Column)
	part.Recode = maps.Clone(m.Recode)
	maps.DeleteFunc(part.Column, func(name, _ string) bool { return !slices.Contains(variables, name) })
	maps.DeleteFunc(part.Recode, func(name string, _ map[string]any) bool { return !slices.Contains(variables, name) })
	if m.Row != "merge" { // each row is scored by itself
		part.Patient = ""
	}
	return &part
}

func (l Last) ownPath() string { return filepath.Join(l.Home, Own) }

func (l Last) copyPath() string { return filepath.Join(l.Mapping.Folder, table.MappingFile) }

// reread returns the mapping of the last import as its file now stands, or else its copy. The Mapping is nil if there is neither.
func (l Last) reread() (Choice, error) {
	copied := l.readCopy()
	if !filepath.IsAbs(l.Name) {
		return copied, nil
	}

	text, err := account.ReadFile(l.Name)
	if errors.Is(err, fs.ErrNotExist) {
		return copied, nil
	}
	if err != nil {
		return Choice{}, err
	}
	m, err := table.ParseMapping(text)
	if err != nil {
		return Choice{}, err
	}

	if m.Files != "" && !filepath.IsAbs(m.Files) {
		m.Files = filepath.Join(filepath.Dir(l.Name), m.Files)
	}
	return Choice{Mapping: m, Text: text, Name: l.Name, Reused: true, Changed: !bytes.Equal(text, copied.Text)}, nil
}

// readCopy returns the snapshot's copy of its mapping, or the zero value if that is missing or damaged.
func (l Last) readCopy() Choice {
	text, _ := os.ReadFile(l.copyPath())
	m, err := table.ParseMapping(text)
	if len(text) == 0 || err != nil {
		return Choice{}
	}

	if m.Files != "" { // it was relative to the mapping's original place
		m.Files = l.Mapping.Files
	}
	return Choice{Mapping: m, Text: text, Name: l.Name, Reused: true, IsCopy: true}
}

// isRewrittenFor reports whether a mapping was edited to suit a file with these headers, which then need not resemble the last ones.
func isRewrittenFor(headers []string, edited, last *table.Mapping) bool {
	if edited.Columns != nil {
		return len(edited.Columns) == len(headers) && !slices.Equal(edited.Columns, last.Columns)
	}

	var read []string
	for variable := range edited.Column {
		read = append(read, Inputs(edited, variable, headers)...)
	}
	isMissing := func(column string) bool { return !slices.Contains(headers, column) }
	return len(read) > 0 && !slices.ContainsFunc(read, isMissing) && !maps.Equal(edited.Column, last.Column)
}
