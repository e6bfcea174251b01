package draft

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
)

// Folder is a temporary folder with the files of a study.
type Folder struct {
	Path       string
	Dictionary Dictionary
	Data       outcome.Data // that dictionary, with the proposer's patients once [Folder.ReadTable] has read them
	Program    *Program     // which the caller packs into the folder; nil for questions

	// [Folder.Write] sets the rest.
	Keys  study.Study
	Model *outcome.Model // for which the outcome stands, or nil

	// GeneratedName depends on everything that was typed about the study, so that the same command gives the same study, and no
	// other does. It is the study's name unless the keys have one.
	GeneratedName string
	Equivalent    [][]byte // the study files of [outcome.Model.OtherCalls]

	Remarks []string // on what was decided for the person
}

// Program is a packed program.
type Program struct {
	*trainer.Bundle
	Settings      trainer.Settings
	Rounds        int
	Seed          uint64
	IsFrozenLocal bool
}

// ProgramFile is the name of the pack in a folder.
const ProgramFile = "program.toml"

// New returns a folder with a dictionary, unless its text is empty. The caller removes the folder.
func New(d Dictionary) (f *Folder, err error) {
	f = &Folder{Dictionary: d, Data: outcome.Data{IsGiven: d.IsGiven, LeftOut: d.LeftOut}}
	files := map[string][]byte{}
	if len(d.Text) > 0 {
		if f.Data.Dictionary, err = table.ParseDictionary(d.Text); err != nil {
			return nil, cli.BadInput(fmt.Errorf("%s: %w", table.DictionaryFile, err))
		}
		files[table.DictionaryFile] = d.Text
	}

	f.Path, err = WriteTemporary(files)
	return f, err
}

// WriteTemporary writes a study's files into a new folder, which the caller removes.
func WriteTemporary(files map[string][]byte) (folder string, err error) {
	if folder, err = os.MkdirTemp("", "consilium-study-*"); err != nil {
		return "", err
	}
	for name, text := range files {
		if filepath.Base(name) != name {
			err = cli.BadInput(fmt.Errorf("the file name %q has a folder in it: a study's files must be in the same folder as "+
				"the study file", name))
		} else {
			err = os.WriteFile(filepath.Join(folder, name), text, 0o600)
		}
		if err != nil {
			return "", errors.Join(err, os.RemoveAll(folder))
		}
	}
	return folder, nil
}

// Remove does nothing if f is nil.
func (f *Folder) Remove() {
	if f != nil {
		os.RemoveAll(f.Path)
	}
}

// File returns the path of the study's own file.
func (f *Folder) File() string { return filepath.Join(f.Path, proposal.StudyFile) }

// ReadTable reads the proposer's table, by which an outcome's inputs are chosen. It does nothing if own is nil or cannot be read. The
// node reports that, and whatever a person has to decide.
func (f *Folder) ReadTable(ctx context.Context, own *table.Mapping) {
	if own == nil {
		return
	}
	rows, report, err := table.Open(ctx, own, f.Data.Dictionary)
	if err != nil {
		return
	}

	f.Data.Tables = []*table.Table{rows}
	if !f.Dictionary.IsDrafted {
		f.Data.LeftOut = cohort.UnusedColumns(report)
	}
}

// Write adds the study's own file. It refuses a study that no node would accept.
func (f *Folder) Write(r Request) error {
	r.term = f.Dictionary.term
	err := f.write(r)
	if err == nil {
		return nil
	}

	// A name is often unknown because its column was left out, and then the reason helps more.
	for _, name := range r.UnknownNames(f.Data.Dictionary) {
		if why := cohort.CheckUsable(f.Data.LeftOut, name); why != nil {
			return cli.BadInput(why)
		}
	}
	return cli.BadInput(err)
}

func (f *Folder) write(r Request) (err error) {
	if err := r.CheckHospitals(); err != nil {
		return err
	}

	typed := r.Keys.Reveal
	if r.Hospitals == 2 && typed == "" && r.Keys.Privacy == nil && f.Program == nil {
		r.Keys.Reveal = study.RevealCoefficients
		f.Remarks = append(f.Remarks, "Two hospitals see only coefficients: a total would show each the other's numbers. So this "+
			"runs with --reveal coefficients.")
	}

	s := r.Keys
	s.Complete = r.completeKey(f.Data.Dictionary)
	var questions, asTyped []string
	var call outcome.WrittenCall
	switch {
	case f.Program != nil:
		f.addProgramKeys(&s)
	case r.Outcome != "":
		if f.Model, err = r.Resolve(f.Data); err != nil {
			return err
		}
		call = f.Model.Call
		questions = []string{study.Respell(call.Text, f.Data.Dictionary)}
		asTyped = []string{f.Model.TypedCall()}
	default:
		if err := cohort.CheckTwins(f.Data.Dictionary, f.Data.LeftOut, cohort.NamesIn(r.Questions)); err != nil {
			return err
		}
		for _, question := range r.Questions {
			questions = append(questions, study.Respell(question, f.Data.Dictionary))
		}
		asTyped = questions
	}

	named := s
	named.Reveal = typed
	if r.HasOneScheme {
		named.Scheme, named.Hybrid = "", false
	}
	if f.GeneratedName, err = f.generateName(named, asTyped); err != nil {
		return err
	}

	s.Name = cmp.Or(s.Name, f.GeneratedName)
	if f.Data.Dictionary != nil {
		s.Dictionary = table.DictionaryFile
	}
	if questions != nil {
		s.Analysis = study.TitledQuestions(questions)
	}
	f.Keys = s
	return f.encode(r.Label, call.Remark)
}

// encode writes the keys, with a remark after them.
func (f *Folder) encode(label, remark string) error {
	text, err := study.Encode(f.Keys)
	if err != nil {
		return err
	}
	text = append(text, remark...)
	if err := study.CheckText(text, f.Path); err != nil {
		return fmt.Errorf("%s: %w", label, err)
	}

	f.Equivalent = nil
	if f.Model != nil {
		for _, call := range f.Model.OtherCalls {
			s := f.Keys
			s.Analysis = study.TitledQuestions([]string{call.Text})
			other, _ := study.Encode(s) // it has just been encoded with another question
			f.Equivalent = append(f.Equivalent, append(other, call.Remark...))
		}
	}
	return os.WriteFile(f.File(), text, 0o600)
}

func (f *Folder) addProgramKeys(s *study.Study) {
	s.Rounds = f.Program.Rounds
	s.Seed = f.Program.Seed
	s.External = new(f.Program.Settings)
	s.External.File = ProgramFile
	if len(s.External.Settings) == 0 {
		s.External.Settings = nil
	}

	// As in a demo, the program gets all variables. A study has to list them if free text is among them.
	if d := f.Data.Dictionary; d != nil && slices.ContainsFunc(d.Variables, func(v table.Variable) bool { return v.Text }) {
		for _, v := range d.Variables {
			s.External.Variables = append(s.External.Variables, v.Name)
		}
	}
}

// generateName hashes the questions or the program's files, and the other keys of the study s.
func (f *Folder) generateName(s study.Study, questions []string) (string, error) {
	prefix := "ask"
	digest := sha256.New()
	for _, question := range questions {
		fmt.Fprintln(digest, question)
	}
	if p := f.Program; p != nil {
		prefix = "program"
		fmt.Fprintln(digest, p.Run, p.Files, p.Blobs, p.IsFrozenLocal)
		if p.Reads != nil {
			fmt.Fprintln(digest, p.Reads.Path)
		}
	}
	if s.Dictionary != "" { // it counts by its content, wherever it lies
		input.DigestPath(digest, filepath.Join(f.Path, table.DictionaryFile), "")
	}

	s.Dictionary = ""
	keys, err := study.Encode(s)
	digest.Write(keys)
	return fmt.Sprintf("%s-%x", prefix, digest.Sum(nil)[:3]), err
}
