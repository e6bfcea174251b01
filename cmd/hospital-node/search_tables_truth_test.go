package main

import (
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"consilium/internal/test/drawn"
	"consilium/model/nnetcall"
	"consilium/model/outcome"
	"consilium/model/outofrange"
	"consilium/model/table"
)

// This file compares what was read with an episode's true values. Each departure that the manual allows is an excuse, and is counted.

var withoutBrackets = strings.NewReplacer("(", "", ")", "", "[", "", "]", "", " ", "", "\n", "")

// columnOf returns the column from whose header a variable was drafted, or nil.
func (e *episode) columnOf(v *table.Variable) (found *drawn.Column) {
	drafted := withoutBrackets.Replace(v.Label + v.Unit)
	for _, c := range e.Columns {
		if header := withoutBrackets.Replace(c.Header); header == drafted {
			return c
		} else if strings.EqualFold(header, drafted) {
			found = c
		}
	}
	return found
}

// namesColumn reports whether a message has a column's header or the name of its variable.
func namesColumn(message string, c *drawn.Column) bool {
	label, _, _ := strings.Cut(c.Header, "(")
	return strings.Contains(" "+table.PlainName(message, " ")+" ", " "+table.PlainName(label, " ")+" ")
}

// checkVariables checks that a model has each column in its true role.
func (e *episode) checkVariables(m *outcome.Model) error {
	roles := map[*drawn.Column]drawn.Role{}
	for role, names := range map[drawn.Role][]string{drawn.Input: m.Inputs(), drawn.Outcome: m.Outcome.Names()} {
		for _, name := range names {
			roles[e.columnOf(m.Dictionary.Find(name))] = role
		}
	}

	for _, c := range e.Columns {
		switch role, isUsed := roles[c]; {
		case isUsed && e.has("--privacy") && isOutOfScale(c):
			return fmt.Errorf("a private model cannot learn from %q", c.Header)
		case isUsed && role == c.Role, !isUsed && c.Role == drawn.Other:
		case isUsed && m.IsGiven && c.Role == drawn.Other && !e.has(c.Header):
			e.excuse("a given dictionary keeps its dates")
		case isUsed:
			return fmt.Errorf("%q has another role in %s", c.Header, m.Call.Text)
		case c.Doubt != "" && namesColumn(fmt.Sprint(m.AllLeftOut()), c):
			e.excuse("left out: %s", c.Doubt)
		case e.has("--privacy") && (len(c.Levels) > 6 || isOutOfScale(c)) && namesColumn(fmt.Sprint(m.LeftOut), c):
			e.excuse("left out: too many levels or out of scale for a private draft")
		default:
			return fmt.Errorf("the model lacks %q: %v", c.Header, m.AllLeftOut())
		}
	}
	return e.checkOrders(m)
}

// checkOrders checks that a tolerant call lists each ordered input's levels in their true order, by which a rare one finds its neighbour.
func (e *episode) checkOrders(m *outcome.Model) error {
	for _, name := range m.Inputs() {
		v := m.Dictionary.Find(name)
		c := e.columnOf(v)
		if !c.IsOrdered || !m.Call.IsTolerant() {
			continue
		}

		call, _ := nnetcall.Read(m.Call.Text)
		for _, other := range call.Lists()[nnetcall.MergedBy][name] {
			if len(m.Dictionary.Find(other).Levels) == 2 && !isKnownWithout(m.Tables, other, name) {
				return fmt.Errorf("in %s only the flag %s tells some levels of %s apart", m.Call.Text, other, name)
			}
		}

		ranked := c.Levels[:min(len(v.Levels), len(c.Levels)-c.Unranked)] // the last may be too rare to be drafted
		want := `c("` + strings.Join(ranked, `", "`) + `")`
		if !strings.Contains(strings.ToLower(m.Call.Text), strings.ToLower(want)) {
			return fmt.Errorf("%s lacks the order %s", m.Call.Text, want)
		}
	}
	return nil
}

// isKnownWithout reports whether any patient has a flag, but no stage.
func isKnownWithout(tables []*table.Table, flag, stage string) bool {
	return slices.ContainsFunc(tables, func(t *table.Table) bool {
		return t.CountPatients(func(row int) bool { return !math.IsNaN(t.Columns[flag][row]) && math.IsNaN(t.Columns[stage][row]) }) > 0
	})
}

func isOutOfScale(c *drawn.Column) bool {
	return 3*table.CountValues(c.Values, func(x float64) bool { return x > 0 && x < 1e-6 || x > table.NoRange[1] }) > len(c.Values)
}

// compare checks that a table has some patients' true values.
func (e *episode) compare(t *table.Table, patients []int) error {
	if t.Rows != len(patients) {
		return fmt.Errorf("%d patients are read as %d", len(patients), t.Rows)
	}

	for _, v := range t.Dictionary.Variables {
		c := e.columnOf(&v)
		if c != nil && v.Date {
			if err := compareDates(t, v.Name, c, patients); err != nil {
				return err
			}
		}
		if c == nil || c.Role == drawn.Other {
			continue
		}

		if err := e.compareColumn(t, &v, c, patients); err != nil {
			return err
		}
	}
	return nil
}

// compareDates checks the dates that lie in their variable's range.
func compareDates(t *table.Table, name string, c *drawn.Column, patients []int) error {
	for row, patient := range patients {
		days := t.Columns[name][row]
		isReplaced := math.IsNaN(days) || t.Replaced[name] != nil && t.Replaced[name][row] != table.Valid
		got := time.Unix(int64(days)*24*60*60, 0).UTC().Format(time.DateOnly)
		if want := c.Levels[int(c.Values[patient])]; !isReplaced && got != want {
			return fmt.Errorf("%s of %q is read as %s", want, c.Header, got)
		}
	}
	return nil
}

func (e *episode) compareColumn(t *table.Table, v *table.Variable, c *drawn.Column, patients []int) error {
	if len(c.Levels) > 2 && v.Levels == nil {
		if e.has("--privacy") && e.hasRareLevel(c) && c.Header != "stroke" { // a flag does without its rare 9
			e.excuse("codes that are too rare for a private draft stay numbers")
			return nil
		}
		return fmt.Errorf("the category %q is read as a quantity", c.Header)
	}

	isSuspect := outofrange.Suspects(t, []string{v.Name}) != nil
	for row, patient := range patients {
		got := cellOf(t.Columns[v.Name][row], v.Levels)
		want := cellOf(c.Values[patient], c.Levels)
		fate := table.Valid
		if fates := t.Replaced[v.Name]; fates != nil {
			fate = fates[row]
		}

		isCompared := c.Role == drawn.Outcome && e.IsEvent != nil
		isListed := slices.ContainsFunc(v.Levels, func(level string) bool { return cellOf(0, []string{level}).equals(want) })
		isCode := slices.Contains([]float64{0, 8888}, got.number) || slices.Contains(table.MissingCodes, got.number)
		isBeyond := want.number < v.Range[0] || want.number > v.Range[1]
		switch {
		case got.equals(want):
		case isCompared && !got.isGap() && !want.isGap() && e.IsEvent(got.number) == e.IsEvent(want.number):
		case fate == table.Nearest && isBeyond && !isCompared && (!isSuspect || c.Doubt != ""):
			e.excuse("a number beyond the range is replaced")
		case fate == table.Unknown && v.Levels != nil && !isListed && e.has("--privacy"):
			e.excuse("the private method finds the unlisted levels itself")
		case fate == table.Unknown && v.Levels != nil && !isListed && !isSuspect:
			e.excuse("a rare unlisted level is a gap")
		case got.isGap() && isBeyond && slices.Contains(table.MissingCodes, want.number):
			e.excuse("a number beyond the range is taken for a missing code")
		case want.isGap() && e.has("--privacy") && c.Role != drawn.Outcome && isCode:
			e.excuse("a code is left to the private model")
		case got.isGap() && e.has("--privacy") && c.Role == drawn.Input && e.WritesNothing(c, patient):
			e.excuse("a level that is written as nothing is left to the private model's indicator of gaps")
		default:
			return fmt.Errorf("%s of %q is read as %s in %s, row %d", want, c.Header, got, v.Name, row+1)
		}
	}
	return nil
}

// hasRareLevel reports whether fewer than 20 of the proposer's patients have one of a column's levels.
func (e *episode) hasRareLevel(c *drawn.Column) bool {
	counts := make([]int, len(c.Levels))
	for _, row := range e.Rows(0) {
		if x := c.Values[row]; !math.IsNaN(x) {
			counts[int(x)]++
		}
	}
	return slices.Min(counts) < 20
}

// cellValue is a number, a text or a gap.
type cellValue struct {
	number float64 // NaN unless it is one
	text   string
}

func cellOf(x float64, levels []string) cellValue {
	if math.IsNaN(x) || levels == nil {
		return cellValue{number: x}
	}
	if number, err := strconv.ParseFloat(strings.Replace(levels[int(x)], ",", ".", 1), 64); err == nil {
		return cellValue{number: number}
	}
	return cellValue{math.NaN(), levels[int(x)]}
}

func (c cellValue) isGap() bool { return math.IsNaN(c.number) && c.text == "" }

func (c cellValue) equals(other cellValue) bool {
	if math.IsNaN(c.number) {
		return math.IsNaN(other.number) && strings.EqualFold(c.text, other.text)
	}
	return math.Abs(c.number-other.number) <= 1e-12*math.Abs(other.number)
}

func (c cellValue) String() string {
	if c.text != "" {
		return strconv.Quote(c.text)
	}
	return fmt.Sprint(c.number)
}
