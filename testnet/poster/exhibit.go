package poster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"text/tabwriter"

	"consilium/internal/base/durable"
	"consilium/internal/base/figure"
	"consilium/internal/base/strict"
	"consilium/testnet/input"
)

// Exhibit is an experiment that has run. `hospital-node reproduce --json` prints its JSON, which is a contract.
type Exhibit interface {
	// Section describes the result, for a terminal and for the page of all experiments.
	Section() Section
	// Figure returns the drawing, or nil.
	Figure() *figure.Figure
}

// Options say how to run an experiment. Zero values stand for the experiment's own settings.
type Options struct {
	Data        string  // folder with the experiment's table, or the folder above it
	Out         string  // folder for reports, tables and figures; empty keeps nothing
	Bits        int     // of the Paillier key
	Eta         float64 // step length, for one column of a table
	Iterations  int
	Seed        uint64
	AsPublished bool // count hospital 1 twice, as the authors' code did
	Quick       bool // short keys and trainings
	Logger      *slog.Logger
	Tell        func(format string, args ...any) // receives progress, from several goroutines

	onShares []ExplosionRun // of another figure with the same options
}

// experiment is one entry in the list of all.
type experiment struct {
	name string
	// takes lists the options that change the experiment, as flags.
	takes []string
	run   func(context.Context, Options) (Exhibit, error)
	// aside keeps the experiment off the page of all, since it is not the poster's.
	aside bool
	// report and text name its files when it runs alone. If they are empty, the names are NAME.json and NAME.txt.
	report, text string
}

// experiments lists all, in the order of the page.
var experiments = []experiment{
	{
		name:   "table1",
		takes:  []string{"data", "bits", "eta", "as-published", "iterations"},
		run:    tableRunner("table1"),
		report: "report.json",
		text:   "table.txt",
	},
	{
		name:   "table2",
		takes:  []string{"data", "bits", "eta", "as-published", "iterations"},
		run:    tableRunner("table2"),
		report: "report.json",
		text:   "table.txt",
	},
	{name: "xor", takes: []string{"bits", "iterations", "seed"}, run: runXOR},
	{name: "figure2", takes: []string{"data", "iterations", "seed"}, run: figureRunner("figure2")},
	{name: "figure3", takes: []string{"data", "iterations", "seed"}, run: figureRunner("figure3")},
	{name: "garbled", takes: []string{"data"}, run: runGarbled},
	{name: "reference1", takes: []string{"seed"}, run: runReference},
	{name: "noise", takes: []string{"data"}, run: runNoise, aside: true},
}

// everything is the name under which all experiments run one after the other.
const everything = "all"

// Names lists the names that Run accepts.
func Names() (names []string) {
	for _, e := range experiments {
		names = append(names, e.name)
	}
	return append(names, everything)
}

// Takes reports whether an option, named by its flag, changes an experiment.
func Takes(name, flag string) bool {
	i := slices.IndexFunc(experiments, func(e experiment) bool { return e.name == name })
	return i < 0 || slices.Contains(experiments[i].takes, flag)
}

// Run runs the experiment of that name, or all, and writes the results to opt.Out. report is for JSON, and text for people. Both
// may exist even with an error.
func Run(ctx context.Context, name string, opt Options) (report any, text string, err error) {
	if !slices.Contains(Names(), name) {
		message := fmt.Sprintf("unknown experiment %q; the experiments are %s", name, strings.Join(Names(), ", "))
		if nearest := strict.Nearest(name, Names()); nearest != "" {
			message += fmt.Sprintf("; did you mean %s?", nearest)
		}
		return nil, "", &input.Error{Cause: errors.New(message)}
	}
	if opt.Out != "" { // before a computation that may take an hour
		if err := os.MkdirAll(opt.Out, 0o755); err != nil {
			return nil, "", &input.Error{Cause: err}
		}
	}
	if name == everything {
		return runAll(ctx, opt)
	}
	one := experiments[slices.IndexFunc(experiments, func(e experiment) bool { return e.name == name })]
	e, err := one.run(ctx, opt)
	switch {
	case e == nil:
		return nil, "", err
	case err != nil:
		return e, "", err
	}
	text = e.Section().text()
	return e, text, keep(e, opt.Out, name, cmp.Or(one.report, name+".json"), cmp.Or(one.text, name+".txt"))
}

// drawn lists the files of an exhibit's figure.
type drawn struct {
	Files []string `json:"files"`
}

func (d *drawn) keepFiles(files []string) { d.Files = files }

// keep writes an exhibit's report, its text, and the figure as NAME.svg and NAME.png.
func keep(e Exhibit, dir, name, report, text string) error {
	if dir == "" {
		return nil
	}
	if err := durable.WriteFile(filepath.Join(dir, text), []byte(e.Section().text()), 0o644); err != nil {
		return err
	}
	if drawing := e.Figure(); drawing != nil {
		files, err := drawing.Write(dir, name)
		if err != nil {
			return err
		}
		e.(interface{ keepFiles([]string) }).keepFiles(files)
	}
	return durable.WriteJSON(filepath.Join(dir, report), e)
}

// Section describes an exhibit in words.
type Section struct {
	Title  string
	Answer string // what came out, in a sentence
	Poster string // what the poster says; empty for what it does not show
	Facts  []string
	Head   []string
	Rows   [][]string
	Long   int      // columns at the end that only a page has room for
	Slips  []string // of the poster
	Learnt []string
	// Fails says that the poster's result was not reproduced, or that its problem is still unsolved.
	Fails bool
}

// text writes a section for a terminal.
func (s Section) text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s\n\n%s\n\n", s.Answer, strings.Join(s.Facts, "\n"))
	w := tabwriter.NewWriter(&b, 0, 0, 3, ' ', 0)
	for _, row := range append([][]string{s.Head}, s.Rows...) {
		fmt.Fprintln(w, strings.Join(row[:len(row)-s.Long], "\t"))
	}
	w.Flush()
	for _, list := range []struct {
		title string
		lines []string
	}{{"Where the poster slipped:", s.Slips}, {"What was learnt:", s.Learnt}} {
		if len(list.lines) > 0 {
			fmt.Fprintf(&b, "\n%s\n- %s\n", list.title, strings.Join(list.lines, "\n- "))
		}
	}
	return b.String()
}

// again returns the command that repeats an experiment.
func again(name string, opt Options) string {
	command := "hospital-node reproduce " + name
	add := func(flag string, given bool, value string) {
		if given && Takes(name, flag) {
			command += " --" + flag + value
		}
	}
	add("data", true, " DIR")
	add("as-published", opt.AsPublished, "")
	if opt.Quick {
		command += " --quick"
	}
	add("bits", opt.Bits != 0, fmt.Sprintf(" %d", opt.Bits))
	add("seed", opt.Seed != 1, fmt.Sprintf(" %d", opt.Seed))
	return command
}
