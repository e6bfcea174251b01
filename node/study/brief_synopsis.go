package study

import (
	"fmt"
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/plain"
	"consilium/protocol"
)

// Synopsis returns the part of [Study.Brief] that an approver sees first. proposer is a name as in m. The fields differ so:
//
//   - Items has only the variables that Questions does not name.
//   - Leaves says what protects the patients, in lines.
//   - Possible has at most three general risks, the gravest first, each with its remedy on a further line.
//   - Exact has only what is special to the study. Its risks come first, under the name "Caution".
func (s *Study) Synopsis(m Members, proposer string) Brief {
	b := s.Brief(m)
	b.Items = slices.DeleteFunc(b.Items, s.isNamedIn(b.Questions))
	protection := s.describeProtection(m, b.Leaves)

	b.Seen = slices.DeleteFunc(b.Seen, func(line string) bool { // the protection says both
		return line == noiseSeen || strings.HasPrefix(line, "All of this over") && strings.HasSuffix(line, " hospitals together.")
	})
	for i := range b.Seen {
		b.Seen[i] = strings.TrimSuffix(b.Seen[i], " "+smallCountsSeen)
	}

	call, _ := nnetcall.Only(s.questionTexts())
	if call.IsGenerated() && !s.Kind().OnShares() { // in place of the lines on the results and on the totals
		b.Seen = slices.Replace(b.Seen, 0, 2, "The totals of each round, the model, and how well it predicts.")
	}

	var cautions []string
	b.Possible, cautions = s.condenseRisks(m, proposer, b.Possible)
	facts := []Fact{{"Caution", cautions}}
	for _, f := range b.Exact {
		switch f.Name {
		case "Privacy": // its first line has ε and δ
			protection = append(protection, f.Lines[0])
		case "Items":
			facts = append(facts, Fact{f.Name, slices.DeleteFunc(f.Lines, isOrdinaryItem)})
		case "Questions", "Shown to all":
			if !call.IsGenerated() {
				facts = append(facts, f)
			} else if f.Code() && call.Outcome.Kind != formula.Name { // the question in words may have only its variables
				facts = append(facts, Fact{"Outcome", []string{call.Outcome.String()}})
			}
		case "Numbers sent": // further lines have the cost between two hospitals
			facts = append(facts, Fact{"Takes", f.Lines[1:]})
		case "Protection":
		default:
			facts = append(facts, f)
		}
	}

	b.Leaves = strings.Join(append(protection, s.describeQuorum(m)...), "\n")
	b.Exact = slices.DeleteFunc(facts, func(f Fact) bool { return len(f.Lines) == 0 })
	return b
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

// isOrdinaryItem reports whether a variable's definition has no more than its range or its levels.
func isOrdinaryItem(definition string) bool {
	return !slices.ContainsFunc([]string{freeTextMark, fileMark, calculatedMark}, func(mark string) bool { return strings.Contains(definition, mark) })
}

// describeProtection says in which form a hospital's numbers leave it, and what is revealed of them. leaves is Brief.Leaves.
func (s *Study) describeProtection(m Members, leaves string) []string {
	if s.Kind().OnShares() || s.isHelper(m) {
		return []string{leaves}
	}

	form := "as secret shares, which mean nothing alone"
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
	if _, further, has := strings.Cut(leaves, ". "); has { // its first sentence is about those totals
		lines = append(lines, further)
	}
	if s.Privacy != nil {
		lines = append(lines, "The totals contain noise (differential privacy). It limits what anybody can learn about one patient.")
	}
	return lines
}
