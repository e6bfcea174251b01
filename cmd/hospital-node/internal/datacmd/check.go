package datacmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/account"
	"consilium/internal/base/words"
	"consilium/model/table"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/roster"
	"consilium/node/tables"
	"consilium/node/tables/mappings"
)

// CheckFlags are the flags of `data check`. Other commands use them to find a table's mapping.
type CheckFlags struct {
	Home       string
	Table      string
	dictionary string
	study      string
	Data       string
	encoding   string
	show       bool
}

func newDataCheck(a *cli.App) *cobra.Command {
	f := &CheckFlags{}
	cmd := &cobra.Command{
		Use:   "check",
		Short: "Check a hospital's table against the dictionary",
		Args:  cli.NoArgs,
		Long: "Reads the table as table.toml describes it, and reports how it was parsed, what needs a decision and\n" +
			"what is missing. In a federation it also reports why the study cannot run here. The exit code is 0\n" +
			"if the table is usable, and 1 if a decision is needed or the study cannot run. Nothing leaves this\n" +
			"machine, and a cell's text is printed only if 5 patients share it, or with --show.",
		Example: "  hospital-node data check --home north --study study.toml\n  hospital-node data check --data export.csv",
		RunE:    a.Reports(func(cmd *cobra.Command, _ []string) (any, error) { return runDataCheck(cmd.Context(), a, f) }),
	}
	flags := cmd.Flags()
	cli.OptionalHomeFlag(cmd, &f.Home)
	flags.StringVar(&f.Table, "table", "", "the table.toml to use (default: the one in the home or the current directory)")
	flags.StringVar(&f.dictionary, "dictionary", "", "the study's dictionary (default: dictionary.toml beside table.toml, or here)")
	flags.StringVar(&f.study, "study", "",
		"a proposed study or a study file: check that it can run here, and which rows it uses")
	flags.StringVar(&f.Data, "data", "", "a CSV file or a folder of images, instead of what table.toml names")
	cli.EncodingFlag(cmd, &f.encoding)
	flags.BoolVar(&f.show, "show", false, "also print values that fewer than 5 patients have")
	return cmd
}

func runDataCheck(ctx context.Context, a *cli.App, f *CheckFlags) (*table.Report, error) {
	r, err := checkData(ctx, a, f)
	if r != nil {
		a.Printf("%s", r.Text(f.show))
		undecided := r.Undecided()
		if err == nil && undecided > 0 {
			err = fmt.Errorf("%s: %s before this table can be used", r.Source,
				words.Count(undecided, "thing is to be decided", "things are to be decided"))
		}
		if r.HidesAdvice() && !f.show {
			err = cli.WithHint(err, f.adviseShow())
		} else if undecided > 0 {
			err = cli.WithHint(err, "add the suggested lines to table.toml, then: "+f.repeatCommand())
		}
	}
	if err == nil {
		a.Printf("The table fits the dictionary.\n")
		if next := f.nextAfterCheck(); next != "" {
			a.Printf("Next: %s\n", next)
		}
	}
	return r, err
}

// checkData returns how the table was read. An error without a report is about the arguments. An error with one says why the
// study cannot run here.
func checkData(ctx context.Context, a *cli.App, f *CheckFlags) (r *table.Report, err error) {
	if f.study != "" {
		r, err = checkForStudy(ctx, a, f)
	} else if m, wrong := chooseMapping(ctx, a, f); wrong != nil {
		err = wrong
	} else if d, wrong := findDictionary(f.dictionary, m.Folder); wrong != nil {
		err = wrong
	} else {
		m.Inspect = true
		m.Options.AsksDoubts = true
		_, r, err = table.Open(ctx, m, d)
	}
	if err != nil && r == nil && ctx.Err() == nil {
		err = cli.BadInput(err)
	}
	return r, err
}

// checkForStudy answers as `study approve` does, for the table as it is now. Outside a federation it checks only the table.
func checkForStudy(ctx context.Context, a *cli.App, f *CheckFlags) (*table.Report, error) {
	if f.dictionary != "" {
		return nil, errors.New("--study already specifies the dictionary: leave --dictionary out")
	}
	m, missing := chooseMapping(ctx, a, f)
	if missing != nil && !cli.As[*noTableError](missing) {
		return nil, missing
	}
	// missing is nil, or says that no source of a table is configured. That is no error yet: a member may have only a snapshot, or no
	// patients. Inspect also opens the files that rows name.
	if missing == nil {
		m.Inspect = true
	}

	s, err := findStudy(ctx, a, f.Home, f.study)
	if err != nil {
		return nil, err
	}

	federation := filepath.Join(f.Home, node.RosterFile)
	if f.Home == "" || !cli.Exists(federation) {
		if missing != nil {
			return nil, missing
		}
		_, fit, err := job.Read(ctx, m, s)
		return fit, err
	}

	r, err := roster.Read(federation)
	if err != nil {
		return nil, err
	}
	place, err := job.PlaceOf(f.Home, r)
	if err != nil {
		return nil, err
	}
	// Settle chooses the scheme as the nodes will, and fails if this federation cannot run the study.
	if _, err := s.Settle(r.Thresholds()); err != nil {
		return nil, err
	}

	var j *job.Job
	if missing != nil { // no source is configured, but `data add` may have left a snapshot
		j, err = job.New(ctx, place, s, "")
	} else {
		j, err = job.Check(ctx, place, s, m)
	}
	if err == nil && missing == nil && j.Helps() && s.Asks() {
		return job.ReadAsHelper(ctx, m, s)
	}
	// The study can run, but has read no table, as when a task generates its rows. There is then no report, and the command succeeds
	// unless no source is configured either: missing is then the advice to describe one.
	if err == nil && j.Fit == nil {
		return nil, missing
	}
	return j.Fit, job.NameInAdvice(place.Refuse(s.Name, err), f.study)
}

// noTableError says that no table is named.
type noTableError struct{ error }

// FindMapping returns the table.toml that is named, or that of the home, or the one in this folder. --data replaces its file. A
// home without a table.toml names its table in config.toml.
func FindMapping(f *CheckFlags) (*table.Mapping, error) {
	path := cmp.Or(f.Table, filepath.Join(f.Home, table.MappingFile))
	m, err := table.ReadMapping(path)
	if errors.Is(err, fs.ErrNotExist) && f.Table == "" {
		m, err = withoutMapping(f)
	}
	if err != nil || f.Data == "" {
		return m, err
	}
	m.Command = nil
	m.File, err = filepath.Abs(f.Data)
	return m, err
}

// FindChoice is [FindMapping] with the mapping's name and text. [mappings.Last.Choose] has to complete it.
func FindChoice(f *CheckFlags) (c mappings.Choice, err error) {
	if c.Mapping, err = FindMapping(f); err != nil {
		return c, err
	}

	path := cmp.Or(f.Table, filepath.Join(f.Home, table.MappingFile))
	if f.Table == "" && !cli.Exists(path) {
		return c, nil
	}
	c.Name = mappings.NameOf(f.Home, path)
	if c.Name == mappings.Own {
		c.Text, err = account.ReadFile(path)
	}
	return c, err
}

// chooseMapping returns the mapping by which `data add` would read the table, and says so if that is not evident.
func chooseMapping(ctx context.Context, a *cli.App, f *CheckFlags) (*table.Mapping, error) {
	found, err := FindChoice(f)
	if err != nil {
		return nil, err
	}

	last := tables.LastImport(f.Home)
	export := mappings.Export{Found: found, Encoding: f.encoding}
	switch isRegular := len(found.Mapping.Command) == 0 && cli.IsRegularFile(found.Mapping.Path()); {
	case last.Mapping != nil && isRegular:
		if export.Rows, err = found.Mapping.Load(ctx); err != nil {
			return nil, err
		}
	case found.Name == "": // a pipe can be read only once, so it inherits no mapping
		last = mappings.Last{}
	}
	export.Usual = tables.EncodingFor(f.Home, export.Rows)

	choice, err := last.Choose(export)
	if err == nil && (choice.Reused || choice.Warning != "") {
		printMapping(a, choice)
	}
	if err == nil && last.Mapping != nil {
		choice.Mapping.Options.RoundsPatients = last.Mapping.Options.RoundsPatients
		choice.Mapping.Options.GuessedPatient = last.Mapping.Options.GuessedPatient
	}
	return choice.Mapping, err
}

// withoutMapping returns the default mapping for a table that has no table.toml: that of --data, or else the one in config.toml.
func withoutMapping(f *CheckFlags) (*table.Mapping, error) {
	if f.Data != "" {
		return &table.Mapping{Folder: f.Home}, nil
	}
	out := ""
	if f.Home != "" {
		settings, err := node.ReadSettings(f.Home)
		if err != nil || settings.Data != "" {
			return &table.Mapping{File: settings.Data}, err
		}
		out = " --out " + words.Shell(f.Home)
	}
	return nil, &noTableError{fmt.Errorf("%s is missing: `hospital-node data describe FILE%s` drafts it; a member without patients needs "+
		"none", filepath.Join(f.Home, table.MappingFile), out)}
}

func findDictionary(path, folder string) (*table.Dictionary, error) {
	if path = dictionaryFile(path, folder); path != "" {
		return table.ReadDictionary(path)
	}
	return nil, errors.New("name a study with --study NAME, or its dictionary with --dictionary FILE; " +
		"without either, `hospital-node data describe FILE` drafts it")
}

// dictionaryFile returns the dictionary that is named, or the one in the folder of table.toml, or the one here. It returns "" if there
// is none.
func dictionaryFile(named, folder string) string {
	if named != "" {
		return named
	}
	for _, path := range []string{filepath.Join(folder, table.DictionaryFile), table.DictionaryFile} {
		if cli.Exists(path) {
			return path
		}
	}
	return ""
}
