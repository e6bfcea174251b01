package study

import (
	"fmt"
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/plain"
	"consilium/model/privacy"
	"consilium/model/table"
	"consilium/protocol"
)

// Synopsis is the part of a [Brief] that an approver sees first.
type Synopsis struct {
	Items      []string // the variables that the questions do not name
	Protection []string
	Seen       []string
	Facts      []Fact     // what is special to the study; such risks come first, under the name "Caution"
	Risks      [][]string // at most three general ones, the gravest first, each with its remedies
}

const exactQuestion = "Exact question"

// Synopsis describes the study to the people of m.Self in one screen.
func (s *Study) Synopsis(m Members) Synopsis {
	b := s.outline(m)
	short := Synopsis{
		Items:      slices.DeleteFunc(b.Items, s.isNamedIn(b.Questions)),
		Protection: append(s.describeProtection(m, b), b.condense(beyondNoise)...),
		Seen:       append(b.Seen, published),
		Facts:      []Fact{{"Caution", b.condense(special)}},
	}
	if !s.isAdaptive() || s.Colluders > 0 { // the default training has the default quorum, whose worth is among the risks
		short.Protection = append(short.Protection, s.describeQuorum(m)...)
	}
	for topic := range special {
		if lines := b.condense(topic); lines != nil {
			short.Risks = append(short.Risks, lines)
		}
	}

	call, _ := nnetcall.Only(s.questionTexts())
	if call.IsGenerated() && !s.Kind().OnShares() { // in place of the lines on the results and on the totals
		short.Seen = append([]string{"Each round's totals, and the model, which may be published."}, b.Seen[2:]...)
	}
	if s.Asks() && len(s.Helpers) > 0 {
		short.Seen = append(short.Seen, s.describePopulation(m))
	}

	for _, f := range b.Exact {
		switch {
		case f.Name == "Items":
			f.Lines = s.defineItems(func(v *table.Variable) bool { return v.Text || v.File != nil || v.Value != nil })
		case f.Name == "Numbers sent": // further lines have the cost between two hospitals
			f = Fact{"Takes", f.Lines[1:]}
		case f.Code() && !call.IsGenerated():
			f.Name = exactQuestion
		case f.Code() && call.Outcome.Kind != formula.Name: // the question in words may have only its variables
			f = Fact{"Outcome", []string{call.Outcome.String()}}
		case f.Code(), f.Name == "Privacy", f.Name == "Shown to all" && call.IsGenerated():
			continue
		}
		short.Facts = append(short.Facts, f)
	}
	short.Facts = slices.DeleteFunc(short.Facts, func(f Fact) bool { return len(f.Lines) == 0 })
	return short
}

func (s *Study) questionTexts() (texts []string) {
	if s.Asks() {
		for _, q := range s.Questions() {
			texts = append(texts, q.Text)
		}
	}
	return texts
}

// isNamedIn returns a test of whether the study's questions in words name a variable, by its label.
func (s *Study) isNamedIn(sentences []string) func(label string) bool {
	var named []string
	if s.task != nil {
		outcome, items := outcomeOf(s.task)
		named = append(items, outcome)
	}
	for _, text := range s.questionTexts() {
		asked := plain.Read(text, s.Variables())
		named = append(append(named, asked.Of...), asked.Outcome, asked.By)
		if call, _ := nnetcall.Read(text); len(call.Outcome.Names()) == 1 { // the outcome in words may be a comparison
			named = append(named, plain.Labels(call.Outcome.Names(), s.Variables())...)
		}
	}

	all := strings.Join(sentences, " ")
	return func(label string) bool { return slices.Contains(named, label) && strings.Contains(all, label) }
}

// describeProtection says in which form a hospital's numbers leave it, and what is revealed of them.
func (s *Study) describeProtection(m Members, b Brief) []string {
	if s.Kind().OnShares() || s.isHelper(m) {
		return []string{b.Leaves}
	}

	form := "as secret shares"
	switch {
	case s.Scheme == protocol.SchemeMasked:
		form = "under random masks, which cancel out in the total"
	case s.Scheme == protocol.SchemePaillier && m.TestKey:
		form = "encrypted with a test key"
	case s.Hybrid:
		form = "encrypted (Paillier and lattice encryption)"
	case s.Scheme == protocol.SchemePaillier:
		form = "encrypted (Paillier)"
	}

	lines := []string{fmt.Sprintf("%s's numbers leave it only %s. Only totals over %s are opened.", m.Self, form, s.describeCoverage(m))}
	if b.Remark != "" && !s.isAdaptive() {
		lines = append(lines, b.Remark)
	}
	if p := s.Privacy; p != nil {
		guarantee := fmt.Sprint("epsilon = ", p.Epsilon)
		if p.Delta != 0 && p.Delta != DefaultDelta {
			guarantee += fmt.Sprint(", delta = ", p.Delta)
		}
		meaning := fmt.Sprintf("Noise limits what they reveal about one %s (differential privacy, %s).", s.unit(), guarantee)
		if c := s.Charge(); c.Steps == 0 && c.Rho > 0 && !s.ProtectsExamples() { // sampled steps have no such bound
			meaning = fmt.Sprintf("With noise (differential privacy, %s), nobody can tell who took part in more than %.0f of 100 cases. "+
				"Guessing gets 50.", guarantee, privacy.Recognised(c.Rho))
		}
		lines = append(lines, meaning)
	}
	return lines
}
