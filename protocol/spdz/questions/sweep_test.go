package questions_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/model/analysis"
)

// The sweep answers kinds × options × modes × awkward tables in one process. Kinds and options come from the registry, so a new
// one is covered, or fails TestStatedModes until it has an edit.

// knownFaults lists cells that fail, as kind/option/mode/table. It may only shrink: a listed cell that passes fails the test.
var knownFaults []string

// Each kind takes exactly the modes and options that it states, and a refusal by mode names the mode.
func TestStatedModes(t *testing.T) {
	long.SkipIfShort(t)

	d := sweptWard(t).dictionary

	for _, k := range analysis.Kinds() {
		for name := range k.Modes {
			if !slices.ContainsFunc(sweptModes, func(m mode) bool { return m.stated == name }) {
				t.Errorf("%s states the mode %q, which the sweep lacks", k.Name, name)
			}
		}

		for _, m := range sweptModes {
			taken := map[string]bool{}
			for _, example := range examplesOf(k, d) {
				for _, e := range edits {
					text := e.apply(example)
					if e.from != "" && text == example {
						continue
					}

					_, err := m.read(text, d)
					if err == nil {
						taken[e.option] = true
						taken["poisson"] = taken["poisson"] || strings.Contains(text, "poisson")
					} else if _, plain := plainSums.read(text, d); plain == nil && !strings.Contains(err.Error(), m.word) {
						t.Errorf("%s, %s: the refusal does not name the mode: %v", text, m.name, err)
					}
				}
			}

			var options []string
			for option, yes := range taken {
				if yes && option != "" {
					options = append(options, option)
				}
			}
			slices.Sort(options)

			want, stated := k.Modes[m.stated]
			if want = slices.Sorted(slices.Values(want)); stated != taken[""] || !slices.Equal(options, want) {
				t.Errorf("%s, %s: it states %v %q, and takes %v %q", k.Name, m.name, stated, want, taken[""], options)
			}
		}
	}
}

// sweep remembers answers, since the oracles compare cells with each other.
type sweep struct {
	seed    uint64
	cohorts map[string]sweptCohort
	answers map[[3]string]analysis.Answer
}

// cell is one question in one mode on one table.
type cell struct {
	text  string
	mode  mode
	table awkwardTable
}

func TestSweep(t *testing.T) {
	long.SkipIfShort(t)

	withDealer(t)
	ward := sweptWard(t)
	s := sweep{long.Seed(t), map[string]sweptCohort{}, map[[3]string]analysis.Answer{}}
	for _, a := range awkwardTables {
		s.cohorts[a.name] = ward.clone()
		a.alter(s.cohorts[a.name])
	}

	random := rand.New(rand.NewPCG(s.seed, 0))
	for _, k := range analysis.Kinds() {
		for _, example := range examplesOf(k, ward.dictionary) {
			for _, e := range edits {
				if e.name != "plain" && e.apply(example) == example {
					continue
				}

				for _, c := range cellsOf(e.apply(example), ward) {
					if random.Float64() < c.share() {
						s.run(t, strings.Join([]string{k.Name, e.name, c.mode.name, c.table.name}, "/"), c)
					}
				}
			}
		}
	}

	t.Logf("%d answers", len(s.answers))
}

// cellsOf returns those of the modes that take a question.
func cellsOf(text string, ward sweptCohort) (cells []cell) {
	for _, m := range sweptModes {
		asked, err := m.read(text, ward.dictionary)
		if err != nil || asked.TrainsPrivately() { // model/analysis tests private networks, which have no exact counterpart
			continue
		}
		for _, a := range awkwardTables {
			cells = append(cells, cell{text, m, a})
		}
	}

	return cells
}

// share is the probability with which a cell is run. A fit on shares costs ten times as much as one by sums.
func (c cell) share() float64 {
	share := 0.007
	switch ordinary := c.table.name == "ordinary"; {
	case long.Run() && !long.IsSampled():
		return 1
	case ordinary && !c.mode.context.Coefficients:
		share = 0.2
	case ordinary && c.mode.members == 0:
		share = 0.03
	case c.mode.context.Coefficients:
		share = 0.001
	}

	if long.IsSampled() {
		return 5 * share
	}
	return share
}

func (s sweep) run(t *testing.T, name string, c cell) {
	t.Run(name, func(t *testing.T) {
		err := s.check(c)
		if known := slices.Contains(knownFaults, name); err != nil && !known {
			t.Errorf("%s: %v", c.text, err)
		} else if err == nil && known {
			t.Errorf("%s passes: take it off the list of known faults", c.text)
		}
	})
}

// answer returns that of a cell. What the table's dictionary makes unreadable is a refusal.
func (s sweep) answer(c cell) (analysis.Answer, error) {
	key := [3]string{c.text, c.mode.name, c.table.name}
	if a, ok := s.answers[key]; ok {
		return a, nil
	}

	patients := s.cohorts[c.table.name]
	asked, err := c.mode.read(c.text, patients.dictionary)
	if err != nil {
		return analysis.Answer{Refused: err.Error()}, nil
	}

	a, err := c.mode.answer(asked, patients, s.seed)
	if err == nil {
		s.answers[key] = a
	}

	return a, err
}

// check asks the oracles, the cheapest first.
func (s sweep) check(c cell) error {
	a, err := s.answer(c)
	if err != nil || a.Question == "" {
		return err
	}

	patients := s.cohorts[c.table.name]
	if err := cmp.Or(checkOutput(a, patients, !c.mode.context.Coefficients), checkTerms(a), checkModel(a, patients)); err != nil {
		return err
	}

	return cmp.Or(s.checkAgainstSums(c, a), s.checkInvariance(c, a))
}

// checkAgainstSums requires that another mode refuses, or agrees with plain sums.
func (s sweep) checkAgainstSums(c cell, a analysis.Answer) error {
	want, err := s.answer(cell{c.text, plainSums, c.table})
	switch {
	case err != nil || a.Refused != "" || want.Refused != "":
		return err
	case c.mode.members > 0 && strings.Contains(c.text, "hospital"): // the strata are others
		return nil
	case c.mode.stated == "noise":
		return nearEstimates(a, want, 5)
	}

	return sameFigures(a, want, 0.01)
}

// checkInvariance requires that a unit, an origin, a range, an empty level or weights that are all equal change nothing.
func (s sweep) checkInvariance(c cell, a analysis.Answer) error {
	other := cell{c.text, c.mode, awkwardTables[0]}
	switch {
	case c.mode.stated == "noise" || strings.HasPrefix(c.text, "pool"): // their draws depend on ranges and on the order of rows
		return nil
	case strings.HasPrefix(c.text, "glmnet") && strings.Contains(c.text, "age*"): // its penalty depends on the origin of age
		return nil
	case strings.Contains(c.text, "weights = ten") && !strings.Contains(c.text, "robust") && len(a.Terms) > 0:
		other = cell{strings.Replace(c.text, "weights = ten", "robust = TRUE", 1), c.mode, c.table}
	case !c.table.equivalent, strings.Contains(c.text, "~ 0 +") && c.table.name != "empty reference": // cell means are intercepts
		return nil
	}

	want, err := s.answer(other)
	switch {
	case err != nil || want.Refused != "":
		return err
	case a.Refused == "":
		return sameStatistics(a, want, 0.02)
	case c.mode.context.Coefficients && strings.Contains(c.table.name, "wide") && strings.Contains(a.Refused, "range"):
		return nil
	case c.mode.context.Closed && c.table.name == "empty reference" && strings.Contains(a.Refused, "sex = unknown"):
		return nil
	case c.mode.context.Coefficients && c.table.name == "empty reference" && strings.Contains(a.Refused, "sex = unknown and"),
		c.mode.members > 0 && c.table.name == "empty reference" && strings.Contains(c.text, "sex*"): // its cells are small groups
		return nil
	}

	return fmt.Errorf("it is refused: %s", a.Refused)
}
