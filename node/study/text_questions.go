package study

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// TitledQuestions returns the table [analysis] of some questions, with titles such as "Question 1". They have equally many digits, because
// the file lists them by the alphabet.
func TitledQuestions(questions []string) map[string]string {
	analysis := map[string]string{}
	for i, question := range questions {
		analysis[fmt.Sprintf("Question %0*d", len(strconv.Itoa(len(questions))), i+1)] = question
	}
	return analysis
}

// QuestionsInOrder is the inverse of [TitledQuestions].
func QuestionsInOrder(analysis map[string]string) (questions []string) {
	byNumber := func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) }
	for _, title := range slices.SortedFunc(maps.Keys(analysis), byNumber) {
		questions = append(questions, analysis[title])
	}
	return questions
}

// AllComplete is the value of a bare --complete, which stands for the variables of all questions.
const AllComplete = "true"

// CompleteKey returns the key complete for the values of that flag.
func CompleteKey(variables []string) any {
	switch {
	case variables == nil:
		return nil
	case len(variables) == 0, slices.Equal(variables, []string{AllComplete}):
		return true
	}

	var names []any // as TOML decodes a list
	for _, name := range variables {
		names = append(names, name)
	}
	return names
}

// Operands returns each occurrence of a name in a question, other than the names of functions and arguments.
func Operands(question string) (names []formula.Expr) {
	e, err := formula.Parse(question)
	if err != nil { // the study reports it
		return nil
	}

	var visit func(e formula.Expr)
	visit = func(e formula.Expr) {
		switch {
		case e.Kind == formula.Name:
			names = append(names, e)
		case e.Kind == formula.Operator && e.Text == "=": // on the left is the name of an argument
			visit(e.Args[1])
		default:
			for _, argument := range e.Args {
				visit(argument)
			}
		}
	}
	visit(e)
	return names
}

// Respell replaces the columns' names in a question, such as Age, by those of the dictionary's variables. The rest stays as it was typed.
func Respell(question string, d *table.Dictionary) string {
	return respell(question, d, func(name string) bool { return name != "hospital" }) // of strata(hospital)
}

// RespellOutcome is Respell for the left side of a formula, where hospital can only be a column.
func RespellOutcome(term string, d *table.Dictionary) string {
	return respell(term, d, func(string) bool { return true })
}

func respell(question string, d *table.Dictionary, selects func(name string) bool) string {
	names := Operands(question)

	// From the end, so that the positions of the remaining names hold.
	slices.SortFunc(names, func(a, b formula.Expr) int { return b.At - a.At })
	for _, name := range names {
		v := d.Called(name.Text)
		if v == nil || name.Text == "." || !selects(name.Text) {
			continue
		}

		before := string([]rune(question)[:name.At-1])
		for _, typed := range []string{name.Text, "`" + name.Text + "`"} {
			if after, found := strings.CutPrefix(question, before+typed); found {
				question = before + FormulaName(v.Name) + after
				break
			}
		}
	}
	return question
}

// IsVariableName reports whether a dictionary's file can give a variable that name.
func IsVariableName(name string) bool {
	_, err := table.ParseDictionary(fmt.Appendf(nil, "[variable.%q]\nrange = [0, 1]\n", name))
	return err == nil
}
