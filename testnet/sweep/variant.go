package sweep

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/figure"
	"consilium/internal/base/words"
)

// Variant is one of the experiments that a sweep compares. All of them have the same absences at the same rate and seed.
type Variant struct {
	Experiment
	Choice
}

// Choice has the values by which a variant differs from the others. A field is set only if the sweep lists several values for it, so a
// sweep of a single variant has the zero Choice, which adds nothing to its files.
type Choice struct {
	Scheme   string
	Dropouts *int // that the federation tolerates
}

// columns returns the choice's columns in the CSV files, and its cells.
func (c Choice) columns() (names []string, cells []any) {
	if c.Scheme != "" {
		names = append(names, "scheme")
		cells = append(cells, c.Scheme)
	}
	if c.Dropouts != nil {
		names = append(names, "tolerate_dropouts")
		cells = append(cells, *c.Dropouts)
	}
	return names, cells
}

// filePrefix returns the beginning of the names of a variant's saved runs.
func (c Choice) filePrefix() (prefix string) {
	if c.Scheme != "" {
		prefix = c.Scheme + "-"
	}
	if c.Dropouts != nil {
		prefix += "tolerate-" + strconv.Itoa(*c.Dropouts) + "-"
	}
	return prefix
}

// String names the choice in a legend or a sentence: "shamir, tolerating 2". It is empty for the zero Choice.
func (c Choice) String() string {
	var parts []string
	if c.Scheme != "" {
		parts = append(parts, c.Scheme)
	}
	if c.Dropouts != nil {
		parts = append(parts, fmt.Sprint("tolerating ", *c.Dropouts))
	}
	return strings.Join(parts, ", ")
}

// qualify appends the choice, if there is one, to the name of a rate.
func (c Choice) qualify(name string) string {
	if c == (Choice{}) {
		return name
	}
	return name + " (" + c.String() + ")"
}

// choices returns those of the runs, in the order of the sweep.
func (r *Report) choices() (all []Choice) {
	for _, run := range r.runs {
		if !slices.Contains(all, run.choice) {
			all = append(all, run.choice)
		}
	}
	return all
}

// anyChoice returns the choice of the first run, whose fields are set if and only if those of all runs are.
func (r *Report) anyChoice() Choice {
	if len(r.runs) == 0 {
		return Choice{}
	}
	return r.runs[0].choice
}

// compares reports whether the sweep has several variants.
func (r *Report) compares() bool { return r.anyChoice() != Choice{} }

// comparesSchemes reports whether it has several schemes, and so estimates their processor time.
func (r *Report) comparesSchemes() bool { return r.anyChoice().Scheme != "" }

// of returns the part of the report that has the runs of one variant.
func (r *Report) of(c Choice) *Report {
	return &Report{runs: slices.DeleteFunc(slices.Clone(r.runs), func(run *Run) bool { return run.choice != c })}
}

// lineStyles tell apart variants whose lines coincide, as the quality under two schemes often does.
var lineStyles = []figure.Style{figure.Solid, figure.Dashed, figure.Dotted, figure.DashDotted}

// lineEach returns a line for each variant, which draw makes from the variant's part of the report. A variant has the same colour and
// style in all figures, and no band, since several would hide the lines. Without variants the only line stays as draw has made it.
func (r *Report) lineEach(draw func(*Report) figure.Curve) (lines []figure.Curve) {
	if !r.compares() {
		return []figure.Curve{draw(r)}
	}

	for i, c := range r.choices() {
		line := draw(r.of(c))
		line.Name = c.String()
		line.Style = lineStyles[i%len(lineStyles)]
		line.Low, line.High = nil, nil
		lines = append(lines, line)
	}
	return lines
}

// settings returns the Setting of each variant.
func (r *Report) settings() (all []Setting) {
	for _, c := range r.choices() {
		all = append(all, r.of(c).runs[0].Setting)
	}
	return all
}

// describeVariants returns the report's first sentence, on the schemes and the tolerated dropouts.
func (r *Report) describeVariants() string {
	var schemes, tolerated []string
	needsAll := false
	for _, setting := range r.settings() {
		schemes = words.Add(schemes, setting.Scheme)
		tolerated = words.Add(tolerated, strconv.Itoa(setting.Tolerated))
		needsAll = needsAll || setting.NeedsAll && setting.Tolerated > 0
	}

	offline := fmt.Sprintf("of which %s may be offline", words.Or(tolerated))
	if slices.Equal(tolerated, []string{"0"}) {
		offline = "all of which are needed in every round"
	} else if needsAll {
		offline += ", although some rounds need all"
	}

	all := r.runs[0].Hospitals
	hospitals := len(slices.DeleteFunc(slices.Clone(all), func(a Attendance) bool { return a.Helps }))
	members := fmt.Sprintf("%d hospitals", hospitals)
	if hospitals < len(all) {
		members += " and " + words.Count(len(all)-hospitals, "helper")
	}
	return fmt.Sprintf("%s under scheme %s, %s.", members, words.Or(schemes), offline)
}
