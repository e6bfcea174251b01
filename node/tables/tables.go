package tables

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"consilium/internal/base/account"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/tables/mappings"
)

// A study uses one table from its first round to its last, even if the original file changes. So a home keeps copies.
// HOME/tables/HASH/ has the rows, how they are read, and which snapshot of the table they are.
const (
	Folder      = "tables"       // in a home
	unusedAfter = 24 * time.Hour // after this a copy that no study began with may be removed
)

// Table is a snapshot of this hospital's table, a copy that never changes. The zero value stands for generated rows.
type Table struct {
	Hash   string // SHA-256 of the rows and the text that says how they are read
	Folder string
	File   string // in Folder, with its original name
	Cut    Cut

	seen *table.Mapping // of a table that is only checked, of which there is no copy
	home string

	// These describe the study for which the table was found, if it has begun.
	rules        table.Rules
	begunEarlier bool // it has no readerFile
}

// Rows returns the file with the rows, as they came. It returns "" for the output of a command or a folder of which no copy is kept.
func (t Table) Rows() string {
	switch {
	case t.seen == nil:
		return filepath.Join(t.Folder, t.File)
	case len(t.seen.Command) > 0 || t.seen.IsListing():
		return ""
	}
	return t.seen.Path()
}

// Mapping says how the rows are read.
func (t Table) Mapping() (*table.Mapping, error) {
	if t.seen != nil {
		m := *t.seen
		m.Stored = t.storage()
		m.Options.RoundsPatients = t.roundsPatients
		m.Options.GuessedPatient, m.Options.PredatesGuess = t.Cut.Patient, t.Cut.Reader < guessingReader
		return &m, nil
	}
	m, err := table.ReadMapping(filepath.Join(t.Folder, table.MappingFile))
	if err != nil {
		return nil, err
	}
	m.Files = t.Cut.Files
	m.Options.Rules = t.rules
	m.Options.RoundsPatients = t.roundsPatients
	m.Options.GuessedPatient, m.Options.PredatesGuess = t.Cut.Patient, t.Cut.Reader < guessingReader
	m.Stored = t.storage()
	// The copy replaces the source that table.toml names. Release 0.1.0 wrote cutRows itself, and always in UTF-8.
	m.File = t.File
	m.Command = nil
	switch {
	case t.File == cutRows:
		m.Encoding = table.UTF8
	case t.Cut.Encoding != "":
		m.Encoding = t.Cut.Encoding
	case m.Encoding == "" && t.Cut.Guessed != table.UTF8:
		m.Encoding = t.Cut.Guessed
	}
	m.Options.IsUnchecked = t.Cut.Reader < checkingReader && m.Encoding != ""
	return m, nil
}

// storage tells the reader of tables which release's rules apply to this snapshot, so that a study keeps the rows that it began with.
func (t Table) storage() table.Storage {
	switch {
	case t.Cut.Reader > 0:
		return table.Snapshot
	case t.begunEarlier:
		return table.BegunEarlier
	}
	return table.StoredEarlier
}

// hashOf returns the hash that names a snapshot. how is the text of table.toml, whose length comes first to separate it from the
// rows. The same rows in another encoding are another snapshot.
func hashOf(how []byte, encoding string, rows []byte) string {
	digest := sha256.New()
	if encoding != "" {
		fmt.Fprintf(digest, "%q\n", encoding)
	}
	fmt.Fprintf(digest, "%d\n%s", len(how), how)
	digest.Write(rows)
	return fmt.Sprintf("%x", digest.Sum(nil))
}

// writeTable saves a snapshot under its hash. If that exists already, it is reused, and its description is replaced by c unless a
// study has begun with it.
func writeTable(home, file string, how, rows []byte, c Cut) (t Table, err error) {
	hash := hashOf(how, c.Encoding, rows)
	text, err := json.Marshal(c)
	if err != nil {
		return t, err
	}
	if t, err := openSnapshot(home, hash); err == nil {
		if !began(home, hash) {
			t.Cut = c
			err = durable.WriteFile(filepath.Join(t.Folder, cutFile), text, 0o600)
		}
		return t, err
	}

	t = Table{
		Hash:   hash,
		Folder: filepath.Join(home, Folder, hash),
		File:   file,
		Cut:    c,
		home:   home,
	}

	// The folder is filled under another name and then renamed, so that a crash leaves no partial snapshot under the hash.
	half := t.Folder + ".half"
	if err := errors.Join(os.RemoveAll(half), os.MkdirAll(half, 0o700)); err != nil {
		return t, err
	}
	err = durable.WriteFiles(0o600,
		durable.File{Name: filepath.Join(half, t.File), Data: rows},
		durable.File{Name: filepath.Join(half, table.MappingFile), Data: how},
		durable.File{Name: filepath.Join(half, cutFile), Data: text},
	)
	if err == nil {
		err = os.Rename(half, t.Folder)
	}
	if err != nil {
		return t, errors.Join(err, os.RemoveAll(half))
	}
	return t, durable.SyncDir(filepath.Join(home, Folder))
}

// findTable returns the mapping that says where the rows are and how they are read, and the text of its table.toml, if it has one.
// file is a table.toml, or rows to read by the home's table.toml, or "" for the source that the home names there or in config.toml.
func findTable(home, file string) (m *table.Mapping, how []byte, err error) {
	mapping := mappingPath(home, file)
	if mapping == file {
		file = ""
	}
	how, err = account.ReadFile(mapping)
	switch {
	case err == nil:
		m, err = table.ReadMapping(mapping)
	case errors.Is(err, fs.ErrNotExist) && file != "":
		m = &table.Mapping{}
		err = nil
	case errors.Is(err, fs.ErrNotExist):
		settings, wrong := node.ReadSettings(home)
		m = (&table.Mapping{File: settings.Data})
		err = wrong
		if err == nil && settings.Data == "" {
			err = fmt.Errorf("this hospital has no table: `hospital-node data describe FILE --out %s` drafts a table.toml for one, "+
				"and `data add` imports it", words.Shell(home))
		}
	}
	if err != nil || file == "" {
		return m, how, err
	}
	m.Command = nil
	m.File, err = filepath.Abs(file)
	return m, how, err
}

// mappingPath returns file if that is a table.toml, and otherwise the path of the home's.
func mappingPath(home, file string) string {
	if strings.EqualFold(filepath.Ext(file), ".toml") {
		return file
	}
	return filepath.Join(home, table.MappingFile)
}

// sourceOf names where a table comes from, which stays the same when its rows change.
func sourceOf(home, file string) string {
	if file == "" {
		return filepath.Join(home, Folder)
	}
	m, _, err := findTable(home, file)
	if err != nil || len(m.Command) > 0 {
		return file
	}
	return m.Path()
}

// Source returns the file from which a study that is started by hand takes its table: file if that is given, and otherwise the source
// that the home names. It returns "" if the home has a current snapshot, which is then used, or no table at all.
func Source(home, file string) (string, error) {
	all, err := readCuts(home)
	if err != nil || file != "" || all.Current != "" {
		return file, err
	}
	mapping := filepath.Join(home, table.MappingFile)
	if _, err := os.Stat(mapping); err == nil {
		return mapping, nil
	}
	settings, err := node.ReadSettings(home)
	return settings.Data, err
}

// None reports whether a hospital has no table, and names none. It returns false if the home's files cannot be read.
func None(home string) bool {
	all, err := readCuts(home)
	if err != nil || all.Current != "" {
		return false
	}
	file, err := Source(home, "")
	return err == nil && file == ""
}

// Current returns the latest snapshot. Without one, it takes in the table that the home names.
func Current(ctx context.Context, home string) (Table, error) {
	all, err := readCuts(home)
	if err != nil {
		return Table{}, err
	}
	if all.Current == "" {
		a, err := Add(ctx, home, "")
		return a.Table, err
	}
	if all.Latest[all.Current] == "" {
		return Table{}, errors.New("this hospital has removed its snapshot of the table: `hospital-node data add FILE` takes a new one")
	}
	t, err := openSnapshot(home, all.Latest[all.Current])
	if err != nil || t.File != cutRows {
		return t, err
	}

	// Release 0.1.0 left out patients, so the whole table is taken in again. If it cannot be read, the old rows are used.
	file := all.Current
	// A table is named after its source, and sourceOf gives this name to the source that the home's own settings name.
	if file == filepath.Join(home, Folder) {
		file = ""
	}
	if a, err := Add(ctx, home, file); err == nil {
		return a.Table, nil
	}
	return t, nil
}

// openSnapshot finds the copy with a hash.
func openSnapshot(home, hash string) (Table, error) {
	t := Table{Hash: hash, Folder: filepath.Join(home, Folder, hash), home: home}
	text, err := os.ReadFile(filepath.Join(t.Folder, cutFile))
	if err != nil {
		return t, err
	}
	if err := json.Unmarshal(text, &t.Cut); err != nil {
		return t, fmt.Errorf("%s: %w", filepath.Join(t.Folder, cutFile), err)
	}
	files, err := os.ReadDir(t.Folder)
	for _, f := range files {
		if f.Name() != table.MappingFile && f.Name() != cutFile {
			t.File = f.Name()
		}
	}
	if err == nil && t.File == "" {
		err = fmt.Errorf("%s has no rows", t.Folder)
	}
	return t, err
}

// tableFile, in the folder of a study, has the hash of the table that it began with.
const tableFile = "table"

// readerFile, beside it, has the number of the study's [table.Rules]. Releases up to 0.2.0 wrote none.
const readerFile = "table-reader"

// readRules returns the rules in a readerFile, or the first ones if there is none.
func readRules(file string) (rules table.Rules, found bool) {
	text, err := os.ReadFile(file)
	number, _ := strconv.Atoi(string(text))
	return max(table.Rules(number), table.FirstRules), err == nil
}

// For returns the snapshot that a study began with, given the study's folder. A study that has not begun gets a snapshot of file, or
// else the home's current one.
func For(ctx context.Context, home, study, file string) (t Table, began bool, err error) {
	hash, err := os.ReadFile(filepath.Join(study, tableFile))
	switch {
	case err == nil:
		t, err = openSnapshot(home, string(hash))
		if _, gone := os.Stat(t.Folder); errors.Is(gone, fs.ErrNotExist) {
			err = errors.New("the copy of the table that this study began with has been removed")
		} else if err != nil {
			err = fmt.Errorf("the copy of the table that this study began with: %w", err)
		}
		rules, found := readRules(filepath.Join(study, readerFile))
		t.rules, t.begunEarlier = rules, !found
		return t, true, err
	case !errors.Is(err, fs.ErrNotExist):
		return t, false, err
	case file != "":
		// The file is for this study alone, and does not become the home's current table.
		a, err := Import{File: file}.into(ctx, home, false)
		return a.Table, false, err
	}
	t, err = Current(ctx, home)
	return t, false, err
}

// Look is a dry run of an import: it returns the snapshot that a home would have of this table, and writes nothing. began reports
// whether the study with the given folder has begun.
func Look(ctx context.Context, home, study string, m *table.Mapping) (t Table, began bool, err error) {
	all, err := readCuts(home)
	if err != nil {
		return t, false, err
	}
	rows, summary, err := m.LoadWithSummary(ctx)
	if err != nil {
		return t, false, err
	}
	e, err := newExport(home, mappings.Choice{Mapping: m}, rows, summary)
	if err != nil {
		return t, false, err
	}
	e.seen = m

	name := all.Current
	if name == "" {
		name = all.nameOf(home, sourceOf(home, ""), e)
	}
	a, err := e.snapshot(home, name, all.predecessor(home, name))

	// Rows that the home has already are read by the rules of the release that took their snapshot.
	if latest, wrong := openSnapshot(home, all.Latest[name]); wrong == nil && latest.holds(e.rows) {
		a.Table.Cut.Reader, a.Table.Cut.Patient = latest.Cut.Reader, latest.Cut.Patient
	}
	a.Table.seen = m
	a.Table.home = home
	a.Table.File = m.Source()
	return a.Table, Begun(study), err
}

// Begun reports whether the study with the given folder is bound to a snapshot.
func Begun(study string) bool {
	_, err := os.Stat(filepath.Join(study, tableFile))
	return err == nil
}

// ChangedSince returns by how many patients the table differs from the snapshot of the study with the given folder, if they are few, and
// otherwise 0.
func (t Table) ChangedSince(home, study string) (patients int) {
	hash, err := os.ReadFile(filepath.Join(study, tableFile))
	for found := err == nil; found && t.Hash != string(hash) && t.Cut.Changed > 0; t, found = Find(home, t.Cut.Before) {
		if patients += t.Cut.Changed; patients >= fewChanges {
			break
		}
		if t.Cut.Before == string(hash) {
			return patients
		}
	}
	return 0
}

// holds reports whether a snapshot has these rows.
func (t Table) holds(rows []byte) bool {
	how, err := os.ReadFile(filepath.Join(t.Folder, table.MappingFile))
	return err == nil && hashOf(how, t.Cut.Encoding, rows) == t.Hash
}

// Begin binds a study to this table until its end.
func (t Table) Begin(study string) error {
	if err := os.MkdirAll(study, 0o700); err != nil {
		return err
	}

	// Only a new study gets readerFile. One that an earlier release began has to stay recognisable by its absence.
	if _, err := os.Stat(filepath.Join(study, tableFile)); errors.Is(err, fs.ErrNotExist) {
		rules := table.CurrentRules
		if t.roundsPatients() {
			rules = table.ByPolls
		}
		if err := durable.WriteFile(filepath.Join(study, readerFile), fmt.Append(nil, int(rules)), 0o600); err != nil {
			return err
		}
	}
	return durable.WriteFile(filepath.Join(study, tableFile), []byte(t.Hash), 0o600)
}

// Differs reports whether a file has other rows than the export that the table was taken from.
func (t Table) Differs(ctx context.Context, home, file string) bool {
	now, err := Import{File: file}.load(ctx, home, false)
	return err == nil && now.hash != t.Cut.Export && !t.isGuessOf(now)
}
