package plain

import (
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/formula"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

// Question says what a question of a study asks: "How strongly are age and sex related to readmission?" One that this
// version does not know stands as it was written.
func Question(text string, d *table.Dictionary) string {
	a := Read(text, d)
	if a.subset != "" {
		return a.question(text) + " Only patients with " + a.subset + " count."
	}

	return a.question(text)
}

// question fills in the sentence of the question's kind. table1 and survfit have several, depending on their groups.
func (a Asked) question(text string) string {
	kind, known := analysis.KindNamed(a.Kind)
	each := "combination"
	if len(a.Of) == 1 {
		each = "value"
	}
	switch {
	case !known || len(a.Of) == 0 && a.Kind != "survfit":
		return text
	case a.Kind == "table1" && a.By == "":
		return a.fill("What are typical values of {of}?")
	case a.Kind == "table1" && a.HaveIt:
		return a.fill("How do patients with and without {by} differ in {of}?")
	case a.Kind == "table1":
		return a.fill("How do the groups of {by} differ in {of}?")
	case a.Kind == "survfit" && len(a.Of) == 0:
		return a.fill("How many patients are still without {outcome} after some time?")
	case a.Kind == "survfit":
		return a.fill("How many patients are still without {outcome} after some time, for each " + each + " of {of}?")
	case a.regression != "":
		return a.fill("How well can " + a.regression + " predict {outcome} from {of}?")
	}
	return a.fill(kind.Asks)
}

// Title is a heading for the answer to a question: "What readmission is related to".
func Title(text string, d *table.Dictionary) string {
	a := Read(text, d)
	kind, known := analysis.KindNamed(a.Kind)
	switch {
	case !known:
		return words.Capital(text)
	case a.Kind == "table1" && a.HaveIt:
		return a.fill("Patients with and without {by}")
	case a.Kind == "table1" && a.By != "":
		return a.fill("Patients by {by}")
	case a.Kind == "table1":
		return "All patients"
	case a.regression != "":
		return a.fill(words.Capital(a.regression) + " that predicts {outcome}")
	}
	return a.fill(kind.Title)
}

// fill puts the parts of a question into a sentence.
func (a Asked) fill(sentence string) string {
	are := "are"
	if len(a.Of) == 1 {
		are = "is"
	}
	return strings.NewReplacer("{of}", words.And(a.Of), "{are}", are, "{outcome}", a.Outcome, "{by}", a.By).Replace(sentence)
}

// Asked are the parts of a question, by their labels.
type Asked struct {
	Kind    string   // glm, table1, …
	Of      []string // what is described, or related to the outcome
	Outcome string
	By      string // what divides the patients into groups
	subset  string // the condition for the patients of this question
	HaveIt  bool   // By is something that patients have or do not have

	regression string // the name of the model, if it is an nnet that trains no hidden layer
}

// Read finds the parts of a question. Without a dictionary, or where the text is no question, there are none.
func Read(text string, d *table.Dictionary) (a Asked) {
	e, err := analysis.Parse(text)
	if err != nil || e.Kind != formula.Call || len(e.Args) == 0 || d == nil {
		return a
	}

	// Take off a last argument subset = …, without the outer brackets that String adds.
	if last := e.Args[len(e.Args)-1]; last.Kind == formula.Operator && last.Text == "=" && last.Args[0].Text == "subset" {
		e.Args = e.Args[:len(e.Args)-1]
		a.subset = last.Args[1].String()
		if last.Args[1].Kind == formula.Operator {
			a.subset = a.subset[1 : len(a.subset)-1]
		}
		if len(e.Args) == 0 {
			return Asked{}
		}
	}

	formulas := func(part formula.Expr) bool {
		return part.Kind == formula.Call && len(part.Args) > 0 && part.Args[0].Text == "~"
	}
	if inner := e.Find(formulas); inner != nil { // such as glm(…) in confint(glm(…))
		e = *inner
	}

	e = e.Replace(func(part formula.Expr) formula.Expr {
		if part.Kind == formula.Operator && part.Text == "|" { // drop the grouping of a random intercept, (1 | hospital)
			return part.Args[0]
		}
		return part
	})

	// These tests have the formula of table1, x ~ group, and ask the same.
	if a.Kind = e.Text; a.Kind == "t.test" || a.Kind == "wilcox.test" {
		a.Kind = "table1"
	}
	network, isNetwork := nnetcall.Read(text)
	if isNetwork && network.Model() != nnetcall.NeuralNetwork {
		a.regression = network.Model()
	}

	variables := func(side ...formula.Expr) (names []string) {
		for _, part := range side {
			for _, name := range part.Names() {
				if d.Find(name) != nil && !slices.Contains(names, name) {
					names = append(names, name)
				}
			}
		}
		return names
	}

	// The kind of question decides what the two sides of its formula mean.
	first := e.Args[0]
	switch {
	case a.Kind == "table":
		a.Of = Labels(variables(e.Args...), d)
	case first.Kind != formula.Operator || first.Text != "~" || len(first.Args) != 2:
		a.Of = Labels(variables(first), d)
	case a.Kind == "table1":
		a.Of = Labels(variables(first.Args[0]), d)
		if by := variables(first.Args[1]); len(by) > 0 {
			a.By = words.And(Labels(by, d))
			a.HaveIt = len(by) == 1 && YesNo(d.Find(by[0]))
		}
	default:
		outcome := first.Args[0]
		if outcome.Kind == formula.Call && outcome.Text == "Surv" && len(outcome.Args) > 0 {
			outcome = outcome.Args[len(outcome.Args)-1] // the event; before it stands the time
		}
		a.Outcome = words.And(Labels(variables(outcome), d))
		a.Of = Labels(variables(first.Args[1]), d)
		if slices.Contains(first.Args[1].Names(), ".") { // as in R: all other variables
			var others []string
			excluded := slices.Concat(first.Args[0].Names(), subtractedFromDot(first.Args[1]))
			for _, v := range d.Variables {
				if v.File == nil && !v.Identifier && !slices.Contains(excluded, v.Name) {
					others = append(others, v.Name)
				}
			}
			a.Of = Labels(others, d)
		}
		a.Outcome += describeComparison(outcome)
	}
	return a
}

// comparisons has the words between an outcome's label and the constant with which it is compared.
var comparisons = map[string]string{
	"==": ": ", "!=": " other than ", ">": " above ", ">=": " of at least ", "<": " below ", "<=": " of at most ",
}

// describeComparison returns the end of "first event: relapse" or "stay above 7", or "" if an outcome is no such comparison.
func describeComparison(e formula.Expr) string {
	if e.Kind == formula.Call && e.Text == "I" && len(e.Args) == 1 {
		e = e.Args[0]
	}
	relation, compares := comparisons[e.Text]
	if e.Kind != formula.Operator || !compares || len(e.Args[1].Names()) > 0 {
		return ""
	}

	if e.Args[1].Kind == formula.Text {
		return relation + e.Args[1].Text
	}
	if e.Args[0].Kind != formula.Name { // the labels of its variables do not say what is compared
		return ""
	}
	return relation + e.Args[1].String()
}

// subtractedFromDot returns a and b of the right side . - a - b. It returns nil for any other, whose terms may still use them.
func subtractedFromDot(right formula.Expr) (names []string) {
	for right.Kind == formula.Operator && right.Text == "-" && len(right.Args) == 2 && right.Args[1].Kind == formula.Name {
		names = append(names, right.Args[1].Text)
		right = right.Args[0]
	}

	if right.Kind != formula.Name || right.Text != "." {
		return nil
	}
	return names
}

// YesNo reports whether a variable is binary with levels such as no/yes, so that one can speak of patients with and without it.
func YesNo(v *table.Variable) bool {
	if v == nil || len(v.Levels) != 2 {
		return false
	}
	switch strings.ToLower(v.Levels[0] + "/" + v.Levels[1]) {
	case "no/yes", "0/1", "false/true", "n/y":
		return true
	}
	return false
}
