package datacmd

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/proposal"
)

// This file has what `data describe` and `data check` need for --study, and the next command that each of them suggests.

// findStudy reads a study by its file, or by the name under which a hospital has proposed it.
func findStudy(ctx context.Context, a *cli.App, home, name string) (s *study.Study, err error) {
	if home == "" || isFile(name) || strings.EqualFold(filepath.Ext(name), ".toml") {
		s, err = account.Access(name, study.Read)
	} else {
		var hash string
		if hash, err = a.FindCurrent(ctx, home, name); err != nil {
			return nil, err
		}
		var files map[string][]byte
		if files, err = service.NewClient(home).Files(ctx, hash); err != nil {
			return nil, err
		}
		s, err = study.Parse(files[proposal.StudyFile], func(file string) ([]byte, error) {
			if text, ok := files[file]; ok {
				return text, nil
			}
			return nil, fmt.Errorf("study %s has no file %s", name, file)
		})
	}
	if err != nil {
		return nil, err
	}
	if d, _ := s.Reads(); d == nil {
		return nil, fmt.Errorf("study %s has no dictionary: its program locates its own data", name)
	}
	return s, nil
}

// isFile reports whether a name is that of a file. The folder of a draft has the name of its study.
func isFile(name string) bool {
	info, err := os.Stat(name)
	return err == nil && !info.IsDir()
}

// describeForStudy drafts how the hospital's table is read for a study. It keeps what table.toml says already.
func describeForStudy(ctx context.Context, a *cli.App, f *dataDescribeFlags) (*dataDescribeReport, error) {
	s, err := findStudy(ctx, a, f.home, f.study)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	// Only the variables that this study reads are drafted, including those in the condition of its population.
	all, used := s.Reads()
	population := slices.DeleteFunc(slices.Clone(all.Populations), func(p table.Population) bool { return p.Name != s.Population })
	for _, p := range population {
		used = append(slices.Clone(used), p.Condition.Names()...)
	}
	d := all.Only(used)
	d.Populations = population

	m, err := chooseMapping(ctx, a, &CheckFlags{Home: f.home, Data: f.file, encoding: f.encoding})
	if err != nil {
		return nil, cli.BadInput(err)
	}
	if err := m.In(f.out); err != nil {
		return nil, err
	}
	if task := s.ModelTask(); task != nil {
		m = task.Mapping(m)
	}
	outcome.SetQuestions(&m.Options, study.QuestionsInOrder(s.Analysis), used)
	m.Options.AsksDoubts = true
	draft, err := table.Describe(ctx, m, d)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	file := filepath.Join(f.out, table.MappingFile)
	if before, err := os.ReadFile(file); err == nil && string(before) != draft.Table {
		if err := durable.WriteFile(file+".old", before, 0o600); err != nil {
			return nil, err
		}
		a.Progressf("The previous %s is kept in %s.old.", file, file)
	}
	if err := os.MkdirAll(f.out, 0o700); err != nil {
		return nil, cli.BadInput(err)
	}
	return &dataDescribeReport{Files: []string{file}, Draft: draft}, durable.WriteFile(file, []byte(draft.Table), 0o600)
}

// nextAfterCheck returns the command to type when a table fits, or "" if there is none.
func (f *CheckFlags) nextAfterCheck() string {
	if f.Home != "" {
		next := "hospital-node data add --home " + words.Shell(f.Home)
		if file := cmp.Or(f.Data, f.Table); file != "" {
			next += " " + words.Shell(file)
		}
		if f.study != "" && !isFile(f.study) {
			next += fmt.Sprintf(" && hospital-node study approve %s --home %s", words.Shell(f.study), words.Shell(f.Home))
		}
		return next
	}

	m, err := FindMapping(f)
	if err != nil {
		return ""
	}
	if f.study != "" {
		return f.rehearsalCommand(m)
	}

	file := dictionaryFile(f.dictionary, m.Folder)
	d, err := table.ReadDictionary(file)
	if err != nil {
		return ""
	}
	// The suggested question needs a variable that can be summarised, which neither a file nor an identifier can.
	at := slices.IndexFunc(d.Variables, func(v table.Variable) bool { return v.File == nil && !v.Identifier })
	if at < 0 {
		return ""
	}
	return fmt.Sprintf("hospital-node demo %s --dictionary %s --ask %s", words.Shell(f.source()), words.Shell(file),
		words.Shell("table1("+d.Variables[at].Name+")"))
}

// rehearsalCommand returns the command that tries a study's file on this machine, or "". A task names its own tables, which have to lie beside
// the one that was checked.
func (f *CheckFlags) rehearsalCommand(m *table.Mapping) string {
	s, err := study.Read(f.study)
	switch {
	case err != nil:
		return ""
	case s.Asks():
		return fmt.Sprintf("hospital-node demo %s --study %s", words.Shell(f.source()), words.Shell(f.study))
	case s.ModelTask() == nil || len(m.Command) > 0:
		return ""
	}

	folder := filepath.Dir(cmp.Or(f.Data, m.Path()))
	task := s.Task
	// The command is suggested only if the task finds its files there, for its default number of hospitals (0), and invents no rows.
	if _, err := s.ModelTask().Load(folder, 0, s.Seed); err != nil || s.ModelTask().Generator != nil {
		return ""
	}
	if strings.EqualFold(filepath.Ext(task), ".toml") {
		task = filepath.Join(s.Folder(), task)
	}
	return fmt.Sprintf("hospital-node demo --task %s --data %s", words.Shell(task), words.Shell(folder))
}

// source returns the table as an argument of demo.
func (f *CheckFlags) source() string {
	if f.Data != "" && f.Table == "" && !cli.Exists(table.MappingFile) {
		return f.Data
	}
	return cmp.Or(f.Table, table.MappingFile)
}

// repeatCommand returns the command that repeats the check.
func (f *CheckFlags) repeatCommand() string {
	text := "hospital-node data check"
	for _, flag := range [][2]string{{"home", f.Home}, {"table", f.Table}, {"dictionary", f.dictionary}, {"study", f.study},
		{"data", f.Data}, {"encoding", f.encoding}} {
		if flag[1] != "" {
			text += " --" + flag[0] + " " + words.Shell(flag[1])
		}
	}
	return text
}

// adviseShow names the check that suggests lines for texts that few patients share.
func (f *CheckFlags) adviseShow() string {
	return "see the rare texts, and the lines to add for them: " + f.repeatCommand() + " --show"
}
