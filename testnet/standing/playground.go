package standing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"consilium/internal/base/words"
	"consilium/node/invitation"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/rehearsal"
	"consilium/testnet/rig"
)

// Playground has the flags of `hospital-node testnet up`.
type Playground struct {
	Dir       string
	Study     string // a file to propose; empty: of invented hospitals, one that fits them
	Hospitals int    // with invented patients, or among which a single table is split; 0: four
	Tables    []string
	Encoding  string // of these, if they are not UTF-8
	Answers   cohort.Answers
	Split     string // COLUMN or COLUMN:ALPHA, by which a single table is split; empty: evenly
	Model     string // "mlp": the study of invented hospitals trains a neural network, slowly enough to watch
	Scheme    string // of that study; empty: shamir. With paillier, here or in Study, the federation gets the published test key
	Hybrid    bool   // that study has this key

	LiftRules bool // every home gets the policy of [rig.LiftRules], and keeps it

	Interpreter string // that runs the study's program; empty: the one with which it was checked

	Tell func(sentence string) // if set, is told how a table was split, and gets the warnings about a proposal

	Settings rehearsal.Testnet // the command's further flags
}

// WarningsOn returns what the command that has opened a testnet wants to say beside the result of a study. It is no method, because
// Federation is public.
func WarningsOn(f *Federation, study string) []string { return f.opener.Settings.Warnings[study] }

func seedOf(given *uint64) uint64 { return *cmp.Or(given, new(uint64(rehearsal.DefaultSeed))) }

// hospitals returns the number of hospitals with patients. Several tables override Hospitals.
func (f Playground) hospitals() int {
	if len(f.Tables) > 1 {
		return len(f.Tables)
	}
	return cmp.Or(f.Hospitals, cohort.DefaultHospitals)
}

// Found makes the federation, or reopens the one in the folder unless the settings contradict it. study is a file to propose, if any. A
// reopened testnet does not get the same study twice in a row.
func (f Playground) Found(ctx context.Context, program string) (federation *Federation, study string, err error) {
	if _, err := Send(ctx, f.Dir, "", "", ""); err == nil {
		return nil, "", &input.Error{Cause: fmt.Errorf("a testnet runs in %s: end it with `hospital-node testnet down --dir %s`, "+
			"or name another folder with --dir", f.Dir, words.Shell(f.Dir))}
	}
	if federation, err = Reopen(f.Dir, program); err != nil {
		return nil, "", err
	}
	if federation != nil {
		federation.setOpener(&f)
		if study, err = f.resume(federation); err == nil && f.LiftRules {
			err = federation.LiftRules()
		}
		return federation, study, err
	}

	if err = f.check(); err == nil {
		f.Scheme, err = f.scheme()
	}
	if err != nil {
		return nil, "", &input.Error{Cause: err}
	}
	defer func() {
		if err != nil { // the folder was empty, so the corrected command can use it again
			err = errors.Join(err, emptyDir(f.Dir))
		}
	}()

	made := f.founding()
	tables, err := f.members(ctx)
	if err != nil {
		return nil, "", &input.Error{Cause: err}
	}
	if len(f.Tables) == 1 { // a column may have decided the number
		made.Hospitals = len(tables)
	}
	if len(tables) == 0 {
		invent := InventTables
		if f.Model != "" && f.Hybrid {
			invent = inventLargeTables
		} else if f.Model != "" {
			invent = InventSmallTables
		}
		if tables, err = invent(f.Dir, f.Hospitals, seedOf(f.Settings.Seed)); err != nil {
			return nil, "", err
		}
		if f.Study == "" {
			made.Study, err = f.writeExample(len(tables))
			f.Study = filepath.Join(f.Dir, made.Study)
		}
	}

	if err == nil {
		tables, err = f.addHelpers(tables)
	}
	if err == nil {
		// It tolerates no Byzantine member, and by default as many dropouts as the scheme allows (−1).
		federation, err = foundFor(ctx, f.Dir, program, tables, 0, *cmp.Or(f.Settings.Dropouts, new(-1)), f.Scheme)
	}
	if err == nil {
		federation.setOpener(&f)
		err = errors.Join(f.allowPrograms(federation), made.write(f.Dir), federation.Keep())
	}
	if err == nil && f.LiftRules {
		err = federation.LiftRules()
	}
	return federation, f.Study, err
}

// members returns the hospitals with the given tables.
func (f Playground) members(ctx context.Context) (all []Table, err error) {
	if len(f.Tables) == 0 {
		return nil, nil
	}

	var s *study.Study
	if f.Study != "" {
		if s, err = study.Read(f.Study); err != nil {
			return nil, err
		}
	}

	if s != nil && s.ExternalReads().IsFolder() {
		names, err := cohort.FolderNames(f.Tables)
		for _, name := range names {
			all = append(all, Table{Name: name})
		}
		return all, err
	}
	if len(f.Tables) == 1 {
		return f.splitTable(ctx, s)
	}
	return Tables(f.Tables, f.Encoding, f.Answers...), nil
}

// addHelpers appends the members without patients that the study names, and refuses a study that they all cannot run.
func (f Playground) addHelpers(all []Table) ([]Table, error) {
	if f.Study == "" {
		return all, nil
	}
	s, err := study.Read(f.Study)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}

	for _, name := range s.Helpers {
		if !slices.ContainsFunc(all, func(t Table) bool { return t.Name == name }) {
			all = append(all, Table{Name: name})
		}
	}

	t := rig.Founded(len(all), 0, f.Scheme)
	t.Dropouts = *cmp.Or(f.Settings.Dropouts, &t.Dropouts)
	if err = t.ValidateFederation(); err == nil {
		_, err = s.Settle(t)
	}
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	return all, nil
}

// splitTable divides the only table among the hospitals. A study, unless it is nil, supplies the dictionary and the clusters that must
// stay together.
func (f Playground) splitTable(ctx context.Context, s *study.Study) (tables []Table, err error) {
	about := cohort.Asked{Encoding: f.Encoding, Answers: f.Answers, Split: f.Split, Seed: seedOf(f.Settings.Seed)}
	var dictionary string
	if s != nil && s.Dictionary != "" {
		dictionary = filepath.Join(s.Folder(), s.Dictionary)
		_, about.Variables = s.Reads()
		about.Questions = slices.Sorted(maps.Values(s.Analysis))
	}

	parts, err := cohort.SplitFile(ctx, f.Dir, dictionary, f.Tables[0], f.Hospitals, about)
	if err != nil {
		return nil, err
	}
	for i, name := range parts.Names {
		tables = append(tables, Table{Name: name, File: parts.Mappings[i]})
	}

	if f.Tell != nil {
		f.Tell(cmp.Or(parts.Note, fmt.Sprintf("%s is split evenly among %d hospitals.", f.Tables[0], len(tables))))
	}
	return tables, nil
}

// scheme returns the scheme that the flag or the study names.
func (f Playground) scheme() (string, error) {
	known := []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier}
	if f.Scheme != "" && !slices.Contains(known, f.Scheme) {
		return "", input.Choice("scheme", f.Scheme, known)
	}
	if f.Study == "" {
		return f.Scheme, nil
	}

	s, err := study.Read(f.Study)
	switch {
	case err != nil:
		return "", err
	case f.Scheme != "" && f.Scheme != s.Scheme:
		return "", fmt.Errorf("--scheme %s: the scheme of %s is %s; write scheme = %[1]q into that file, or leave out --scheme",
			f.Scheme, f.Study, s.Scheme)
	case f.Hybrid && !s.Hybrid:
		return "", fmt.Errorf(`--hybrid: %s lacks that key; write scheme = "paillier" and hybrid = true into it, or leave out --hybrid`, f.Study)
	case !slices.Contains(known, s.Scheme): // it needs nothing of the roster
		return "", nil
	}
	return s.Scheme, nil
}

// check reports what is wrong with the settings of a new testnet, before any file is written.
func (f Playground) check() error {
	if f.Model != "" && f.Model != "mlp" {
		return input.Choice("model", f.Model, []string{"mlp"})
	}
	if f.Model != "" && (f.Study != "" || len(f.Tables) > 0) {
		return errors.New("--model trains on invented patients: for your own tables, add --outcome COLUMN")
	}

	if err := cohort.CheckSplit(f.Split, len(f.Tables)); err != nil {
		return err
	}
	if f.Hospitals < 0 {
		return fmt.Errorf("--hospitals %d: a federation has at least 2 hospitals", f.Hospitals)
	}
	if c := f.Settings.Dropouts; c != nil && *c < 0 {
		return fmt.Errorf("--tolerate-dropouts %d: the number cannot be negative", *c)
	}
	// Only the number of hospitals is checked, as for a real federation. The names are placeholders.
	if err := invitation.Founders("testnet", "first", make([]string, f.hospitals()-1)); err != nil {
		return err
	}
	if f.Study != "" {
		if _, err := service.ReadStudy(f.Study); err != nil {
			return err
		}
	}
	if entries, _ := os.ReadDir(f.Dir); len(entries) > 0 { // in the repository's root, the default holds Go code
		return fmt.Errorf("%s is not empty: name another folder with --dir", f.Dir)
	}
	return FreshDir(f.Dir)
}

func emptyDir(dir string) error {
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
	}
	return err
}

// Propose proposes the study in a file at the first hospital. [Federation.Approve] completes that hospital's approval.
func (f *Federation) Propose(ctx context.Context, file string) (name string, err error) {
	files, err := service.ReadStudy(file)
	if err != nil {
		return "", &input.Error{Cause: err}
	}

	first := f.members[0]
	if _, err := first.Client().SendDocuments(ctx, file); err != nil {
		return "", err
	}

	request := wanted(files)
	if s, err := study.Read(file); err == nil && s.ExternalReads().IsFolder() { // else the node says what is wrong
		request.Folder = f.opener.folderOf(first.Name, s.ExternalReads().Path)
	}
	shown, err := first.propose(ctx, request)
	if err != nil {
		return "", err
	}

	for _, line := range shown.Lines {
		// A testnet is meant to have a test key, which its command mentions itself.
		if line.Title == "Warning" && f.opener.Tell != nil && line.Text != shown.TestKey {
			f.opener.Tell("Warning: " + line.Text)
		}
	}
	return shown.Name, noteProposed(f.Dir, files, f.opener.Settings.GeneratedName)
}

// FreshDir makes a folder, and refuses one that is not empty.
func FreshDir(dir string) error {
	if entries, err := os.ReadDir(dir); err == nil && len(entries) > 0 {
		return fmt.Errorf("%s is not empty: name another folder", dir)
	}
	return os.MkdirAll(dir, 0o700)
}
