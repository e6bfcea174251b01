package outcome

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/disclosure"
	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/screening"
	"consilium/model/table"
)

// This file finds what may be wrong with a model, for the command to print.

// DescribeCodes returns a remark on the inputs that a draft has made numbers, although they may be numbered categories, or "".
func (m *Model) DescribeCodes() string {
	codes := slices.DeleteFunc(m.Inputs(), func(name string) bool { return !screening.MayBeCodes(m.Dictionary.Find(name), m.Tables) })
	if m.IsGiven || len(codes) == 0 {
		return ""
	}
	return fmt.Sprintf("%s %s few whole values, which the model takes for quantities. If they are codes, a dictionary should list them as "+
		"levels.", words.And(codes), words.Plural(len(codes), "has", "have"))
}

// DescribeEvent names the level of a binary outcome whose probability the model predicts. It returns "" if the person has named it.
func (m *Model) DescribeEvent() string {
	v, other := m.WithEvent(0)
	if v == nil {
		return ""
	}
	return fmt.Sprintf("The event is %s = %s; --outcome %s takes the other.", v.Name, v.Levels[1], words.Shell(other))
}

// DescribeMergedStages returns a remark on each ordered input of a call whose stages only other inputs tell apart.
func DescribeMergedStages(text string) (remarks []string) {
	call, _ := nnetcall.Read(text)
	lists := call.Lists()
	for _, input := range slices.Sorted(maps.Keys(lists[nnetcall.MergedBy])) {
		stages := slices.DeleteFunc(slices.Clone(lists[nnetcall.Ordered][input]), func(level string) bool {
			return !slices.Contains(lists[nnetcall.Merged][input], level)
		})
		if by := lists[nnetcall.MergedBy][input]; len(stages) > 1 {
			remarks = append(remarks, fmt.Sprintf("The model tells %s = %s apart only by %s, as this table allows. If that is a local habit, "+
				"the model is wrong for other hospitals; --without %s keeps the levels apart.",
				input, words.And(stages), words.And(by), words.Shell(strings.Join(by, ","))))
		}
	}
	return remarks
}

// HasUnlistedStage reports whether an ordered input has an unknown text in the tables at hand. A draft lists no text of fewer than five
// patients, and the highest stage is often that rare.
func (m *Model) HasUnlistedStage(input string) bool {
	return m.Call.IsTolerant() && screening.Order(m.Dictionary.Find(input)) != nil && m.hasUnlisted(input)
}

// DescribePaddedCodes returns a remark on an input that leading zeros have made a category, if that leaves values unlisted, or "". The
// private method gives unlisted values a weight of their own.
func (m *Model) DescribePaddedCodes(input string) string {
	levels := m.Dictionary.Find(input).Levels
	padded := slices.IndexFunc(levels, func(level string) bool {
		return len(level) > 1 && level[0] == '0' && strings.Trim(level, "0123456789") == ""
	})
	if m.IsGiven || m.Call.Method == Adaptive || padded < 0 || !m.hasUnlisted(input) {
		return ""
	}

	fate := "count as missing"
	if m.Call.IsTolerant() {
		fate = "count as its commonest level"
	}
	return fmt.Sprintf("%s is taken for a category, because it has leading zeros, as in %s. Its rare values are not listed, and %s. If "+
		"it is a number, give it range = [LOW, HIGH] instead of levels in the dictionary.", input, levels[padded], fate)
}

func (m *Model) hasUnlisted(input string) bool {
	return slices.ContainsFunc(m.Tables, func(t *table.Table) bool {
		return slices.Contains(t.Replaced[input], table.Unknown) || slices.ContainsFunc(t.Columns[input], table.IsInvalid)
	})
}

// patientsPerWeight is the number of training patients that the disclosure rules ask for each weight of a network.
const patientsPerWeight = 3

// DescribeNeed says how many patients the inputs need, or returns "" if this hospital alone has them. It does not know the others' numbers.
func (m *Model) DescribeNeed() string {
	q, err := m.Ask(m.Call.Text)
	if err != nil { // the proposal gives the reason
		return ""
	}
	own := 0
	for _, rows := range m.Tables {
		own += q.Uses(rows).Rows
	}

	weights := m.fewestWeights()
	needed := float64(patientsPerWeight * weights)
	if (analysis.Together{q}).HoldsOut() {
		needed = math.Ceil(needed / (1 - disclosure.TestShare))
	}
	if float64(own) >= needed {
		return ""
	}
	return fmt.Sprintf("With %s, the model has at least %d weights, and needs about %d patients at all hospitals together; this one has %d. "+
		"With fewer, the study is refused after all have approved. --without leaves inputs out.",
		words.Count(len(m.Inputs()), "input"), weights, int(needed), own)
}

// fewestWeights counts the weights of the regression on the inputs, which remains if a network gives up its hidden units.
func (m *Model) fewestWeights() int {
	columns := 0
	for _, name := range m.Inputs() {
		columns += max(1, len(m.Dictionary.Find(name).Levels)-1)
	}

	outcome := m.Outcome
	if outcome.Kind == formula.Call && outcome.Text == "factor" && len(outcome.Args) > 0 {
		outcome = outcome.Args[0]
	}
	if v := m.Dictionary.Find(outcome.Text); outcome.Kind == formula.Name && v != nil && len(v.Levels) > 2 {
		return len(v.Levels) * (1 + columns)
	}
	return 1 + columns
}
