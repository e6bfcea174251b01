package datacmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node/policy"
	"consilium/node/tables"
	"consilium/node/tables/mappings"
)

type dataDescribeFlags struct {
	file       string
	dictionary string
	study      string
	home       string
	out        string
	encoding   string
}

type dataDescribeReport struct {
	Files []string `json:"files"`
	*table.Draft
}

func newDataDescribe(a *cli.App) *cobra.Command {
	f := &dataDescribeFlags{}
	cmd := &cobra.Command{
		Use:   "describe FILE",
		Short: "Draft a dictionary and a table.toml from a table",
		Long: "Drafts two files for review: dictionary.toml, which all hospitals share, and table.toml, which maps\n" +
			"this table to the dictionary and stays here. With --dictionary it drafts only the second. Ranges are\n" +
			"rounded and a level needs 5 patients, so the drafts contain no single patient's value.\n\n" +
			"With --study it extends the home's table.toml by what that study needs, and lists what a person has\n" +
			"to decide.",
		Example: "  hospital-node data describe export.csv\n" +
			"  hospital-node data describe export.csv --dictionary dictionary.toml --out north\n" +
			"  hospital-node data describe --study readmission-30d --home north",
		Args: func(_ *cobra.Command, args []string) error {
			switch {
			case len(args) > 1 || len(args) == 0 && f.study == "":
				return cli.BadInput(errors.New("name one table: a file, or a table.toml that says how to read one"))
			case f.study != "" && f.dictionary != "":
				return cli.BadInput(errors.New("--study already specifies the dictionary: leave --dictionary out"))
			case f.study != "" && f.home == "" && len(args) == 0:
				return cli.BadInput(errors.New("name a table, or the hospital's home with --home DIR"))
			}
			return nil
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.file = append(args, "")[0]
			if f.home != "" && !cmd.Flags().Changed("out") {
				f.out = f.home
			}
			return runDataDescribe(cmd.Context(), a, f)
		}),
	}
	flags := cmd.Flags()
	flags.StringVar(&f.dictionary, "dictionary", "", "an existing dictionary to map the table to")
	flags.StringVar(&f.study, "study", "", "a proposed study or a study file to map the table to")
	cli.OptionalHomeFlag(cmd, &f.home)
	cli.EncodingFlag(cmd, &f.encoding)
	flags.StringVar(&f.out, "out", ".", "folder for the drafts (default: the home, or here)")
	return cmd
}

func runDataDescribe(ctx context.Context, a *cli.App, f *dataDescribeFlags) (*dataDescribeReport, error) {
	describe := describeData
	if f.study != "" {
		describe = describeForStudy
	}
	r, err := describe(ctx, a, f)
	if err == nil {
		a.Printf("%s", r.Report.Text(false))
		for _, c := range r.LeftOut {
			a.Printf("no variable: %q: %s\n", c.Column, c.Why)
		}
		for _, file := range r.Files {
			a.Printf("%s is drafted: read each line.\n", file)
		}
		check := &CheckFlags{Table: filepath.Join(f.out, table.MappingFile), dictionary: f.dictionary}
		if f.home != "" {
			check = &CheckFlags{Home: f.home, dictionary: f.dictionary, study: f.study}
		}
		if n := r.Report.Undecided(); n > 0 {
			a.Printf("A decision is needed in %s: write it into %s.\n", words.Count(n, "place", "places"),
				words.Or(r.Files))
		}
		if r.Report.HidesAdvice() {
			a.Printf("First %s\n", check.adviseShow())
		}
		a.Printf("Then: %s\n", check.repeatCommand())
	}
	return r, err
}

// describeData drafts table.toml and, without --dictionary, dictionary.toml. It overwrites neither.
func describeData(ctx context.Context, _ *cli.App, f *dataDescribeFlags) (*dataDescribeReport, error) {
	files := []string{filepath.Join(f.out, table.MappingFile)}
	var d *table.Dictionary
	if f.dictionary != "" {
		var err error
		if d, err = table.ReadDictionary(f.dictionary); err != nil {
			return nil, cli.BadInput(err)
		}
	} else {
		files = append(files, filepath.Join(f.out, table.DictionaryFile))
	}

	for _, file := range files {
		if _, err := account.Access(f.out, func(string) (fs.FileInfo, error) { return os.Lstat(file) }); err == nil {
			return nil, cli.BadInput(fmt.Errorf("%s already exists: name another folder with --out or, if it is the study's "+
				"dictionary, pass it with --dictionary", file))
		}
	}

	m, err := table.MappingIn(f.file, f.encoding)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	m.Encoding = cmp.Or(m.Encoding, tables.EncodingFor(f.home, nil))
	if err := m.In(f.out); err != nil {
		return nil, err
	}
	if err := WithholdRefused(m, cmp.Or(f.home, f.out)); err != nil { // people also name their home with --out
		return nil, err
	}

	// The folder has to exist first, because the mapping's paths lead through it. If it is new, a failure removes it again.
	_, missing := account.Access(f.out, os.Stat)
	if err := account.Do(f.out, func() error { return os.MkdirAll(f.out, 0o700) }); err != nil {
		return nil, cli.BadInput(err)
	}
	m.Options.LeavesMargin = true
	m.Options.AsksDoubts = d != nil // a drafted dictionary has its own questions
	draft, err := table.Describe(ctx, m, d)
	if err != nil {
		if missing != nil {
			_ = account.Do(f.out, func() error { return os.Remove(f.out) }) // it is empty
		}
		return nil, cli.BadInput(err)
	}

	// With --dictionary, files has only table.toml, and the draft of a dictionary is left out.
	for i, text := range []string{draft.Table, draft.Dictionary}[:len(files)] {
		if err := account.Do(f.out, func() error { return os.WriteFile(files[i], []byte(text), 0o600) }); err != nil {
			return nil, err
		}
	}
	return &dataDescribeReport{Files: files, Draft: draft}, nil
}

// WithholdRefused keeps the columns that a home's policy.toml refuses out of a table's draft.
func WithholdRefused(m *table.Mapping, home string) error {
	rules, err := policy.Of(home)
	if err != nil {
		return cli.BadInput(err)
	}
	m.Options.Refuses = mappings.Refuses(m, rules.Refuse.Variables)
	return nil
}
