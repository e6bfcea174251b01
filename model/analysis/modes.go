package analysis

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/words"
	"consilium/model/formula"
)

// Modes are the ways in which hospitals compute an answer. Their names are the keys of [Kind.Modes].
const (
	modeSums         = "sums"          // secure aggregation reveals each sum
	modeNoise        = "noise"         // the sums are differentially private
	modeCoefficients = "coefficients"  // reveal = "coefficients": Newton steps are solved on secret shares
	modeAnswer       = "answer"        // reveal = "answer": the whole fit is computed on secret shares
	modePair         = "two hospitals" // as modeCoefficients, and no question may reveal sums
)

// Options are what a question can add to a plain formula. Their names are the values of [Kind.Modes].
const (
	optionHospitalStrata = "strata(hospital)"
	optionStrata         = "strata(x)"
	optionInteraction    = "a*b"
	optionSpline         = "ns(x, df)"
	optionGivenKnots     = "ns(x, knots)"
	optionOffset         = "offset()"
	optionNoIntercept    = "- 1"
	optionPoisson        = "poisson"
	optionRobust         = "robust"
	optionCluster        = "cluster"
	optionWeights        = "weights"
	optionPropensity     = "ps()"
)

// Sets of options that several kinds have in common.
var (
	fixedTerms      = []string{optionInteraction, optionGivenKnots}
	allTerms        = plus(fixedTerms, optionSpline)
	weightOptions   = []string{optionWeights, optionPropensity}
	sandwichOptions = plus(weightOptions, optionRobust, optionCluster)
	termsOnShares   = plus(fixedTerms, optionHospitalStrata, optionOffset)
)

func plus(options []string, more ...string) []string { return slices.Concat(options, more) }

// modes is the type of [Kind.Modes].
type modes = map[string][]string

// modeNames are the modes as users choose them, for refusals.
var modeNames = map[string]string{
	modeNoise:        "with noise ([privacy])",
	modeCoefficients: `with reveal = "coefficients"`,
	modeAnswer:       `with reveal = "answer"`,
	modePair:         "between two hospitals",
}

// optionAdvice says what comes nearest to an option that a kind or a mode lacks.
var optionAdvice = map[string]string{
	optionSpline: "say where the knots are, as in ns(age, knots = c(58, 70), Boundary.knots = c(40, 85))",
	optionStrata: "add the variable to the formula instead",
}

// mode returns the mode that is known when a question is read. Noise and the number of hospitals are checked later.
func (c settings) mode() string {
	switch {
	case !c.Coefficients:
		return modeSums
	case c.Closed:
		return modeAnswer
	}

	return modeCoefficients
}

// checkMode refuses a question unless its kind, and the kind of each question inside it, states the mode and all its options.
func (all kindList) checkMode(e formula.Expr, mode string) error {
	if e.Text == "confint" && len(e.Args) > 0 && e.Args[0].Text == "lm" {
		e = e.Args[0] // the intervals of a linear model are exact as they are
	}

	if kind, ok := all.lookUp(e.Text); ok && e.Kind == formula.Call {
		if err := all.check(kind, e, mode); err != nil {
			return err
		}
	}

	for _, inner := range e.Args {
		if inner.Kind != formula.Call || !isCall(e, "confint", "pool", "with") {
			continue
		}
		if err := all.checkMode(inner, mode); err != nil {
			return err
		}
	}

	return nil
}

func (all kindList) check(k kindSpec, e formula.Expr, mode string) error {
	allowed, stated := k.Modes[mode]
	if !stated {
		return e.Errorf("%s has no answer %s, which is for %s: ask it in a study of its own", k.Name, modeNames[mode], all.stating(mode))
	}

	for _, used := range all.optionsOf(e) {
		if slices.Contains(allowed, used.name) {
			continue
		}

		advice := "leave it out"
		if text, ok := optionAdvice[used.name]; ok && slices.Contains(allowed, optionGivenKnots) {
			advice = text
		}
		if !slices.Contains(k.Modes[modeSums], used.name) {
			return used.at.Errorf("%s does not take %s: %s", k.Name, used.name, advice)
		}

		if used.name == optionPoisson {
			return used.at.Errorf("glm(…, poisson) has no answer %s: ask it in a study of its own", modeNames[mode])
		}
		return used.at.Errorf("%s in %s has no answer %s: %s, or ask it in a study of its own", used.name, k.Name, modeNames[mode], advice)
	}

	return nil
}

// stating lists the kinds that state a mode.
func (all kindList) stating(mode string) string {
	var names []string
	for _, k := range all {
		if _, stated := k.Modes[mode]; stated {
			names = append(names, k.Name)
		}
	}

	return words.And(names)
}

// usedOption is an option and its place in a question.
type usedOption struct {
	name string
	at   formula.Expr
}

// optionsOf finds the options of a question in its text. The formula of a propensity model is not searched: its terms do not
// enter the question's own model.
func (all kindList) optionsOf(e formula.Expr) (used []usedOption) {
	for _, name := range optionNames(e) {
		used = append(used, usedOption{name, e})
	}

	parts := e.Args
	_, isKind := all.lookUp(e.Text)
	switch {
	case isFormula(e):
		parts = parts[1:]
	case isArgument(e) && e.Args[0].Text != "family", e.Kind == formula.Call && !isKind && e.Text != "with":
		return used
	case e.Kind == formula.Operator && slices.Contains(conditions, e.Text), e.Text == "table", e.Text == "table1":
		parts = slices.DeleteFunc(slices.Clone(parts), func(a formula.Expr) bool { return !isArgument(a) && !isCall(a, "strata") })
	}

	for _, a := range parts {
		used = append(used, all.optionsOf(a)...)
	}

	return used
}

// optionNames returns the options that one node of a question stands for.
func optionNames(e formula.Expr) (names []string) {
	switch {
	case e.Kind == formula.Operator && slices.Contains([]string{"*", ":", "/", "^"}, e.Text):
		return []string{optionInteraction}
	case e.Kind == formula.Operator && e.Text == "=":
		return argumentOption(e.Args[0].Text, e.Args[1])
	case dropsIntercept(e):
		return []string{optionNoIntercept}
	case e.Text == "poisson":
		return []string{optionPoisson}
	case e.Kind != formula.Call:
		return nil
	case e.Text == "offset":
		return []string{optionOffset}
	case isSpline(e) && hasAllKnots(e):
		return []string{optionGivenKnots}
	case isSpline(e):
		return []string{optionSpline}
	case e.Text != "strata":
		return nil
	}

	for _, a := range e.Args {
		if a.Text == "hospital" {
			names = append(names, optionHospitalStrata)
		} else {
			names = append(names, optionStrata)
		}
	}

	return names
}

func argumentOption(name string, value formula.Expr) []string {
	switch {
	case name == "weights" && value.Kind == formula.Call && value.Text == "ps":
		return []string{optionPropensity}
	case name == optionRobust && strings.HasPrefix(strings.ToUpper(value.Text), "F"):
		return nil
	case name == optionRobust, name == optionCluster, name == optionWeights:
		return []string{name}
	}

	return nil
}

// hasAllKnots reports whether ns(…) leaves no knot to be estimated from the patients.
func hasAllKnots(e formula.Expr) bool {
	given, df := map[string]bool{}, "1"
	for _, a := range e.Args[min(1, len(e.Args)):] {
		switch {
		case a.Kind != formula.Operator || a.Text != "=":
			df = a.Text
		case a.Args[0].Text == "df":
			df = a.Args[1].Text
		default:
			given[a.Args[0].Text] = true
		}
	}

	return given["Boundary.knots"] && (given["knots"] || df == "1")
}

// checkMode is for the modes that are chosen after a question has been read.
func (q *Question) checkMode(mode string) error {
	if err, ok := registry.checkMode(q.parsed, mode).(*formula.Error); ok { //nolint:errorlint // it is not wrapped
		return fmt.Errorf("%s: %w", q.Text, err.Err)
	}

	return nil
}
