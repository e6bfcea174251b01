package cohort

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/mozillazg/go-unidecode"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/formula"
	"consilium/model/outcome"
	"consilium/model/table"
	"consilium/testnet/input"
)

// Asked says what the questions refer to, so that mistakes in other columns can be ignored.
type Asked struct {
	Variables  []string // as they are called in the questions; nil: all
	Questions  []string // as they are written, for the variables that group rows
	Levels     []string // as for [Cohort.SetLevels]: the draft keeps the rare levels of these variables
	Population string
	Complete   any // the study's key of that name

	Rho float64 // as in [table.Options]

	// Rules are zero for a new study. With any others the tables raise no doubts: the run was saved, or its nodes ask for themselves.
	Rules table.Rules

	Encoding string // of the tables, if the command names one
	Answers  Answers

	Split string // of a single table: COLUMN by its values, COLUMN:ALPHA by a Dirichlet distribution over them; empty: evenly
	Seed  uint64 // of the split
}

// draftOptions returns what a draft needs to know about the questions. An outcome whose levels the user lists is left to
// [Cohort.SetLevels].
func (a Asked) draftOptions() table.Options {
	options := outcome.DraftOptions(a.Questions)
	options.Outcomes = slices.DeleteFunc(options.Outcomes, func(o table.Outcome) bool {
		return slices.ContainsFunc(a.Levels, func(entry string) bool { return strings.HasPrefix(entry, o.Name+"=") })
	})
	return options
}

// NamesIn returns the names in some questions, without that of a data frame, which may resemble a column's.
func NamesIn(questions []string) (all []string) {
	for _, text := range questions {
		e, err := analysis.Parse(text)
		if err != nil {
			e, err = formula.Parse(text)
		}
		if err == nil { // else the question says what is wrong
			all = append(all, e.Names()...)
		}
	}

	return all
}

// clustersOf returns the variables by which questions group rows, in cluster = id, cluster(id) and (1 | id). only has those that they
// use nowhere else.
func clustersOf(questions []string) (all, only []string) {
	var elsewhere []string
	var visit func(e formula.Expr)
	visit = func(e formula.Expr) {
		last := len(e.Args) - 1
		// The three forms are (1 | id), cluster = id and cluster(id). In each the last argument is the grouping variable.
		groups := last == 1 && (e.Text == "|" && e.Args[0].Kind == formula.Number || e.Text == "=" && e.Args[0].Text == "cluster") ||
			last == 0 && e.Kind == formula.Call && e.Text == "cluster"
		switch {
		case groups && e.Args[last].Kind == formula.Name:
			all = words.Add(all, e.Args[last].Text)
		case groups && e.Args[last].Text == ":" && e.Args[last].Names() != nil: // the groups of a:b lie within those of b
			names := e.Args[last].Names()
			all = words.Add(all, names[len(names)-1])
			elsewhere = append(elsewhere, names...)
		case e.Kind == formula.Name:
			elsewhere = append(elsewhere, e.Text)
		default:
			for _, argument := range e.Args {
				visit(argument)
			}
		}
	}

	for _, text := range questions {
		if e, err := formula.Parse(text); err == nil { // else the question says what is wrong
			visit(e)
		}
	}
	return all, slices.DeleteFunc(slices.Clone(all), func(name string) bool { return slices.Contains(elsewhere, name) })
}

// offsetsOf returns the variables that questions use in offsets and nowhere else.
func offsetsOf(questions []string) (only []string) {
	var elsewhere []string
	for _, text := range questions {
		e, err := analysis.Parse(text)
		if err != nil { // the question says what is wrong
			continue
		}

		rest := e.Replace(func(term formula.Expr) formula.Expr {
			if term.Kind != formula.Call || term.Text != "offset" {
				return term
			}
			only = append(only, term.Names()...)
			return formula.Expr{Kind: formula.Number, Text: "1"}
		})
		elsewhere = append(elsewhere, rest.Names()...)
	}

	return slices.DeleteFunc(only, func(name string) bool { return slices.Contains(elsewhere, name) })
}

// Read reads each file, a table or a table.toml, as one hospital's, and refuses what a person has to decide about the variables that are
// asked for. Without a dictionary it drafts one.
func Read(ctx context.Context, dictionary string, files []string, about Asked) (*Cohort, error) {
	if err := CheckSplit(about.Split, len(files)); err != nil {
		return nil, &input.Error{Cause: err}
	}
	c, _, reports, err := readUndecided(ctx, dictionary, files, about)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}

	for _, r := range reports {
		if about.Variables != nil {
			r.About(c.Dictionary, about.Variables, about.Population)
		}
	}
	if err := cmp.Or(Undecided(files, reports), CheckNames(c.Names)); err != nil {
		return nil, &input.Error{Cause: err}
	}

	c.Notes, c.Routine = DescribeReading(reports, c.Tables, about, dictionary == "")
	if dictionary == "" && namesColumn(about.Split) {
		c.DropSite(about.Split, about.Variables)
	}
	return c, nil
}

// CheckNames refuses hospitals that would have the same name.
func CheckNames(names []string) error {
	for i, name := range names {
		if slices.Contains(names[:i], name) {
			return fmt.Errorf("hospitals are named after their files, and two files would give the name %q: rename one of them", name)
		}
	}
	return nil
}

// CheckSplit checks Asked.Split for a number of tables, before any of them is read.
func CheckSplit(text string, tables int) error {
	if text == "" {
		return nil
	}
	if _, err := parseSplit(text, 0); err != nil && !namesColumn(text) {
		return err
	}
	if tables != 1 {
		return fmt.Errorf("split partitions a single table, but %d were given: give one table, or leave out split", tables)
	}
	return nil
}

// Headers returns the headers of a table and the names in its table.toml. It leaves the bytes of a pipe or a command in the mapping, and any
// error to the reading of the cells.
func Headers(ctx context.Context, m *table.Mapping) []string {
	data, err := m.Load(ctx)
	if err != nil {
		return nil
	}
	if !isPlainFile(m) && !m.IsListing() {
		m.Options.Loaded = data
	}

	_, report, err := table.Read(data, m, &table.Dictionary{})
	if err != nil {
		return nil
	}
	return slices.AppendSeq(report.Unused, maps.Keys(m.Column))
}

// Draft reads each file as one hospital's table, and drafts a dictionary that covers them all. It leaves all decisions to their nodes.
func Draft(ctx context.Context, files []string, about Asked) (*Cohort, []table.LeftOut, error) {
	c, left, _, err := readUndecided(ctx, "", files, about)
	if err != nil {
		return nil, nil, &input.Error{Cause: err}
	}
	if namesColumn(about.Split) {
		left = append(left, c.DropSite(about.Split, about.Variables)...)
	}
	return c, left, nil
}

// readUndecided reads each file as one hospital's table. It also returns the columns that are no variables, and the reports.
func readUndecided(ctx context.Context, dictionary string, files []string, asked Asked) (*Cohort, []table.LeftOut, []*table.Report, error) {
	var d *table.Dictionary
	var mappings []*table.Mapping
	var err error
	if dictionary != "" {
		if d, err = table.ReadDictionary(dictionary); err != nil {
			return nil, nil, nil, err
		}
	}

	c := &Cohort{}
	options := asked.draftOptions()
	options.Tolerance = outcome.ToleranceOf(asked.Questions, outcome.Selection{Population: asked.Population, Complete: asked.Complete})
	options.Rho = asked.Rho
	options.Rules = asked.Rules
	options.AsksDoubts = asked.Rules == 0
	_, clusters := clustersOf(asked.Questions)
	for _, file := range files {
		m, err := asked.MappingOf(file)
		if err != nil {
			return nil, nil, nil, err
		}
		m.Asked = asked.Variables
		m.Options = options
		m.Clusters = clusters
		m.Offsets = offsetsOf(asked.Questions)
		m.Inspect = asked.Variables == nil // no question reads a file
		for _, entry := range asked.Levels {
			name, _, _ := strings.Cut(entry, "=")
			m.Categories = append(m.Categories, name)
		}
		mappings = append(mappings, m)
		c.Names = append(c.Names, HospitalName(file))
	}

	var reports []*table.Report
	var left []table.LeftOut
	if c.Dictionary, c.Tables, reports, left, err = table.Together(ctx, mappings, d); err != nil {
		return nil, nil, nil, err
	}
	if d == nil {
		c.Drafted = Describe(c.Dictionary)
		if err := c.checkAsked(asked, left); err != nil {
			return nil, nil, nil, err
		}
	} else {
		left = UnusedColumns(reports...)
	}
	return c, left, reports, nil
}

// DescribeReading says how the tables were read. It gives each note once, with all hospitals to which it applies. routine has
// those of the lines that only count rows.
func DescribeReading(reports []*table.Report, tables []*table.Table, asked Asked, isDrafted bool) (lines, routine []string) {
	of := map[string][]string{}
	isRoutine := map[string]bool{}
	for _, r := range reports {
		account := []string{r.Account.String()}
		if r.Folder != nil {
			account = append([]string{r.Folder.Reading()}, r.Folder.Lines()...)
		} else {
			isRoutine[account[0]] = r.Account.IsRoutine()
		}
		for _, note := range slices.Concat(account, r.Notes(asked.Variables)) {
			if of[note] == nil {
				lines = append(lines, note)
			}
			of[note] = append(of[note], r.Source)
		}
	}

	for i, note := range lines {
		lines[i] = strings.Join(of[note], ", ") + ": " + note
		if isRoutine[note] {
			routine = append(routine, lines[i])
		}
	}
	if warnings := outcome.Warnings(asked.draftOptions().Outcomes, tables, isDrafted); warnings != nil {
		lines = append(lines, strings.Join(warnings, " "))
	}
	return lines, routine
}

// checkAsked refuses a name that means several columns of a draft, or a column that is no variable. The error gives the reason.
func (c *Cohort) checkAsked(asked Asked, left []table.LeftOut) error {
	if err := CheckTwins(c.Dictionary, left, asked.Variables); err != nil {
		return err
	}

	for _, name := range asked.Variables {
		if name == "hospital" || name == "." || c.Dictionary.Called(name) != nil { // of strata(hospital) and y ~ .
			continue
		}
		if err := CheckUsable(left, name); err != nil {
			return err
		}
	}
	return nil
}

// maxNameLength limits a derived name of a hospital to what a roster allows.
const maxNameLength = 60

// HospitalName derives a hospital's name from the name of its file.
func HospitalName(file string) string {
	name := filepath.Base(file)
	for _, ending := range []string{".gz", ".zip"} {
		name = strings.TrimSuffix(name, ending)
	}

	name = latinName(strings.TrimSuffix(name, filepath.Ext(name)))
	if name == "table" || name == "" { // as every home has one
		name = latinName(filepath.Base(filepath.Dir(file)))
	}
	if name == "" {
		return "hospital"
	}
	return name[:min(len(name), maxNameLength)]
}

// latinName transliterates a name to the letters that a roster allows: koeln for Köln, athena for Αθήνα.
func latinName(text string) string {
	return table.PlainName(unidecode.Unidecode(table.PlainName(text, "-")), "-")
}

// Describe lists the variables in a line.
func Describe(d *table.Dictionary) string {
	var list []string
	for _, v := range d.Variables {
		switch {
		case v.Identifier:
			list = append(list, v.Name+" (identifier)")
		case v.Text:
			list = append(list, v.Name+" (free text)")
		case v.File != nil:
			list = append(list, v.Name+" (files: "+strings.Join(v.File, ", ")+")")
		case v.Levels != nil:
			list = append(list, v.Name+" ("+strings.Join(v.Levels, ", ")+")")
		case v.Range == table.NoRange:
			list = append(list, v.Name+" (a number)")
		case v.Date:
			day := func(n float64) string { return time.Unix(int64(n)*24*60*60, 0).UTC().Format(time.DateOnly) }
			list = append(list, fmt.Sprintf("%s (%s to %s)", v.Name, day(v.Range[0]), day(v.Range[1])))
		default:
			list = append(list, fmt.Sprintf("%s (%v to %v)", v.Name, v.Range[0], v.Range[1]))
		}
	}
	return strings.Join(list, ", ")
}
