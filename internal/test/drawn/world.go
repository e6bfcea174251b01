// Package drawn invents patients whose true values are known, and spells them as hospitals' exports would.
//
// An episode is a seed and a few named traits, such as an odd header, a decimal comma or a kind of outcome. [Draw] chooses the traits, and
// [Build] makes their [World]. Each trait has its own random stream, so a failure shrinks by leaving traits out. [World.Fit] gives the
// model that a study should find. The package shares no code with the reader or the training that it is there to judge.
//
// A wrong result of a table is mended together with a trait here, or a check in cmd/hospital-node/search_tables_*_test.go, that finds it.
// `go test ./cmd/hospital-node -run DrawnTables -v` shrinks each failure to its traits, and counts the refusals and other excuses.
package drawn

import (
	"fmt"
	"hash/crc32"
	"maps"
	"math"
	"math/rand/v2"
	"regexp"
	"slices"
	"strconv"

	"gonum.org/v1/gonum/stat"
)

const (
	// Hospitals is the number of hospitals, which are the sites from 0 on. The first proposes.
	Hospitals = 4
	// New is the site of the patients for whom a model predicts.
	New = Hospitals
)

// Role is what a column is to a model.
type Role int

const (
	Input Role = iota
	Outcome
	Other // it must not enter the model
)

// Kind is a kind of outcome.
type Kind int

const (
	Event Kind = iota
	Classes
	Quantity
	Survival
)

// Column has the true values of all patients.
type Column struct {
	Header    string
	Role      Role
	Values    []float64 // numbers, or indices into Levels; NaN for a gap
	Levels    []string
	IsOrdered bool // the texts of its levels show their order
	Unranked  int  // the number of its last levels that have no place in that order

	// Doubt names the trait for which a reader may refuse the column, or do without it, provided that it says so. No doubt excuses a
	// wrong value.
	Doubt string

	format   string                          // of numbers, for package fmt
	headerAt map[int]string                  // by site, if it differs
	cellAt   [New + 1]func(x float64) string // by site; nil or "" for the usual spelling
	gapAt    [New + 1]string                 // by site; "" for that of its style
	isAbsent [New + 1]bool

	isComplete bool // it gets no gaps, since a site writes a level as nothing
}

// World has the patients of all sites, and the flags of the command that trains on them.
type World struct {
	Columns []*Column
	Styles  [New + 1]Style
	IsLarge bool
	Kind    Kind
	IsEvent func(x float64) bool // for an outcome that is a comparison, and otherwise nil

	Flags         []string
	HasDictionary bool     // the rehearsal gets the first hospital's draft, instead of making its own
	IsApproximate bool     // the manual does not promise the model of [World.Fit]
	RepeatsAt     int      // the partner whose record numbers repeat, or 0
	HasPatientID  bool     // a known header names the patients, whatever other columns repeat
	Secrets       []string // texts that identify people

	sites []int     // by row
	risk  []float64 // the true linear predictor
	term  string    // of --outcome, with a verb for each of the outcome's headers

	trait  string // that is being applied
	random *rand.Rand
}

type trait func(w *World)

// groups has all traits in the order in which they apply, and how many of each group an episode gets at most.
var groups = []struct {
	traits map[string]trait
	count  int
}{{inputTraits, 4}, {outcomeTraits, 1}, {tableTraits, 3}, {flagTraits, 1}}

// Traits returns the names of all traits.
func Traits() (names []string) {
	for _, group := range groups {
		names = append(names, slices.Sorted(maps.Keys(group.traits))...)
	}
	return names
}

// Draw returns the traits of an episode.
func Draw(seed uint64) (names []string) {
	random := rand.New(rand.NewPCG(seed, 1))
	for _, group := range groups {
		all := slices.Sorted(maps.Keys(group.traits))
		for _, at := range random.Perm(len(all))[:group.count] {
			if random.IntN(5) > 0 {
				names = append(names, all[at])
			}
		}
	}
	return names
}

// Large is a trait that is never drawn. It gives enough patients for the noise of a private model not to matter.
const Large = "large"

// Build returns the world of an episode. Without traits it has the inputs age, marker and sex, and the outcome result.
func Build(seed uint64, traits []string) *World {
	w := &World{term: "%s"}
	apply := func(name string, t trait) {
		w.trait = name
		w.random = rand.New(rand.NewPCG(seed, uint64(crc32.ChecksumIEEE([]byte(name)))))
		t(w)
	}

	w.IsLarge = slices.Contains(traits, Large)
	apply("patients", (*World).admit)
	for i, group := range groups {
		for _, name := range traits {
			if t := group.traits[name]; t != nil {
				apply(name, t)
			}
		}
		if i > 0 && w.Having(Outcome) == nil {
			apply("outcome", classes("no|yes", 0.6))
		}
	}
	return w
}

func (w *World) admit() {
	for site := range w.Styles {
		patients := 130 + w.random.IntN(90)
		if w.IsLarge {
			patients *= 10
		}
		w.sites = append(w.sites, slices.Repeat([]int{site}, patients)...)
	}
	w.risk = make([]float64, len(w.sites))

	normal("age", 62, 11, "%.0f")(w)
	normal("marker", 5, 1, "%.2f")(w)
	levels("sex", "female|male")(w)
}

// Having returns the columns with a role.
func (w *World) Having(role Role) (columns []*Column) {
	for _, c := range w.Columns {
		if c.Role == role {
			columns = append(columns, c)
		}
	}
	return columns
}

// Rows returns the patients of a site.
func (w *World) Rows(site int) (rows []int) {
	for row, own := range w.sites {
		if own == site {
			rows = append(rows, row)
		}
	}
	return rows
}

// WritesNothing reports whether a patient's site writes the patient's level as an empty cell.
func (w *World) WritesNothing(c *Column, row int) bool {
	spell := c.cellAt[w.sites[row]]
	return c.isComplete && spell != nil && spell(c.Values[row]) == " "
}

var bareName = regexp.MustCompile(`^\pL[\pL\d_.]*$`)

// Term returns the value of --outcome.
func (w *World) Term() string {
	var names []any
	for _, c := range w.Having(Outcome) {
		if w.term == "%s" || bareName.MatchString(c.Header) {
			names = append(names, c.Header)
		} else {
			names = append(names, "`"+c.Header+"`")
		}
	}
	return fmt.Sprintf(w.term, names...)
}

// addNumbers adds a column of numbers, which are rounded as their format writes them.
func (w *World) addNumbers(header string, role Role, format string, value func(row int) float64) *Column {
	c := &Column{Header: header, Role: role, format: format, headerAt: map[int]string{}}
	for row := range w.sites {
		x, _ := strconv.ParseFloat(fmt.Sprintf(format, value(row)), 64)
		c.Values = append(c.Values, x+0) // which turns −0 into 0
	}
	w.Columns = append(w.Columns, c)
	return c
}

func (w *World) addLevels(header string, role Role, levels []string, level func(row int) int) *Column {
	c := w.addNumbers(header, role, "%.0f", func(row int) float64 { return float64(level(row)) })
	c.Levels = levels
	return c
}

// addEffect lets a column raise or lower the risk.
func (w *World) addEffect(c *Column) *Column {
	effect := pick(w, -0.7, 0.7)
	mean, sd := stat.MeanStdDev(c.Values, nil)
	for row, x := range c.Values {
		if sd > 0 {
			w.risk[row] += effect * min(max((x-mean)/sd, -3), 3)
		}
	}
	return c
}

// doubt lets a reader refuse some columns, or do without them.
func (w *World) doubt(columns ...*Column) {
	for _, c := range columns {
		c.Doubt = w.trait
	}
	w.IsApproximate = true
}

func (w *World) last() *Column { return w.Columns[len(w.Columns)-1] }

func (w *World) partner() int { return 1 + w.random.IntN(Hospitals-1) }

func (w *World) chance(p float64) bool { return w.random.Float64() < p }

func (w *World) gauss(mean, sd float64) float64 { return mean + sd*w.random.NormFloat64() }

func (w *World) logNormal(mean, sd float64) float64 { return math.Exp(w.gauss(mean, sd)) }

func pick[T any](w *World, choices ...T) T { return choices[w.random.IntN(len(choices))] }

func indicator(is bool) int {
	if is {
		return 1
	}
	return 0
}
