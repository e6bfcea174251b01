package study

import (
	"reflect"
	"slices"
	"strconv"

	"consilium/model/analysis"
	"consilium/model/formula"
)

// Repeats returns what a study asks that an earlier one asked too: the same questions about the same population with the same
// definitions, or the model of the same task. Blanks, brackets and the spelling of numbers make no difference.
func (s *Study) Repeats(earlier *Study) (same []string) {
	if s.task != nil && reflect.DeepEqual(s.task, earlier.task) {
		return []string{"a model of " + s.task.Name}
	}
	if !s.Asks() || !earlier.Asks() {
		return nil
	}

	for _, q := range s.Questions() {
		if slices.ContainsFunc(earlier.Questions(), func(other *analysis.Question) bool {
			return CanonicalQuestion(other.Text) == CanonicalQuestion(q.Text) && slices.Equal(s.definitionsOf(q), earlier.definitionsOf(other))
		}) {
			same = append(same, q.Text)
		}
	}
	return same
}

// definitionsOf lists the population's condition and the definitions on which a question depends.
func (s *Study) definitionsOf(q *analysis.Question) (lines []string) {
	d := s.Variables()
	for _, p := range d.Populations {
		if p.Name == s.Population {
			lines = append(lines, withPlainNumbers(p.Condition).String())
		}
	}
	for _, v := range d.Only(append(slices.Clone(q.Variables()), s.populationNames(d)...)).Variables {
		// A label is only wording, and must not make two definitions differ.
		v.Label = ""
		if v.Value != nil {
			v.Value = new(withPlainNumbers(*v.Value))
		}
		lines = append(lines, definition(&v))
	}
	return lines
}

// CanonicalQuestion returns a text that all spellings of a question share. It omits the options of nnet that the same command or file has
// got from one release and not from another.
func CanonicalQuestion(text string) string {
	call, err := analysis.Parse(text)
	if err != nil { // it needs its dictionary
		return text
	}

	call = withPlainNumbers(call)
	call.Args = slices.DeleteFunc(call.Args, func(argument formula.Expr) bool {
		return argument.Kind == formula.Operator && argument.Text == "=" && call.Text == "nnet" &&
			slices.Contains([]string{"revision", "split", "redraw", "fullest"}, argument.Args[0].Text)
	})
	return call.String()
}

// withPlainNumbers returns a copy of an expression in which equal numbers have equal texts.
func withPlainNumbers(e formula.Expr) formula.Expr {
	return e.Replace(func(part formula.Expr) formula.Expr {
		if x, err := strconv.ParseFloat(part.Text, 64); err == nil && part.Kind == formula.Number {
			part.Text = strconv.FormatFloat(x, 'g', -1, 64)
		}
		return part
	})
}
