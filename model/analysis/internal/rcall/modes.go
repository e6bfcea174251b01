package rcall

import (
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/formula"
)

// Not every question can be answered under every kind of protection. Each [Kind] therefore lists the modes that it supports, and for
// each mode the options. [Kinds.CheckMode] finds the options in a question's text and refuses any combination that is not listed.

// Modes are the ways in which hospitals compute an answer. Their names are the keys of [Kind.Modes].
const (
	ModeSums         = "sums"          // secure aggregation reveals each sum
	ModeNoise        = "noise"         // the sums are differentially private
	ModeCoefficients = "coefficients"  // reveal = "coefficients": Newton steps are solved on secret shares
	ModeAnswer       = "answer"        // reveal = "answer": the whole fit is computed on secret shares
	ModePair         = "two hospitals" // as ModeCoefficients, and no question may reveal sums
)

// Options are what a question can add to a plain formula. Their names are the values of [Kind.Modes].
const (
	OptionHospitalStrata = "strata(hospital)"
	OptionStrata         = "strata(x)"
	OptionInteraction    = "a*b"
	optionSpline         = "ns(x, df)"
	optionGivenKnots     = "ns(x, knots)"
	OptionOffset         = "offset()"
	OptionNoIntercept    = "- 1"
	OptionPoisson        = "poisson"
	OptionRobust         = "robust"
	OptionCluster        = "cluster"
	OptionWeights        = "weights"
	OptionConfType       = "conf.type"
	optionPropensity     = "ps()"
)

// Sets of options that several kinds have in common.
var (
	FixedTerms      = []string{OptionInteraction, optionGivenKnots}
	AllTerms        = Plus(FixedTerms, optionSpline)
	WeightOptions   = []string{OptionWeights, optionPropensity}
	SandwichOptions = Plus(WeightOptions, OptionRobust, OptionCluster)
	TermsOnShares   = Plus(FixedTerms, OptionHospitalStrata, OptionOffset)
)

// Plus returns a new list of the options followed by more.
func Plus(options []string, more ...string) []string { return slices.Concat(options, more) }

// Modes is the type of [Kind.Modes].
type Modes = map[string][]string

// ModeNames are the modes as users choose them, for refusals.
var ModeNames = map[string]string{
	ModeNoise:        "with noise ([privacy])",
	ModeCoefficients: `with reveal = "coefficients"`,
	ModeAnswer:       `with reveal = "answer"`,
	ModePair:         "between two hospitals",
}

// optionAdvice says what comes nearest to an option that a kind or a mode lacks.
var optionAdvice = map[string]string{
	optionSpline: "say where the knots are, as in ns(age, knots = c(58, 70), Boundary.knots = c(40, 85))",
	OptionStrata: "add the variable to the formula instead",
}

// omissibleIf has the options without which an answer is biased or its standard errors are wrong, unless a condition holds.
var omissibleIf = map[string]string{
	OptionHospitalStrata: "the hospital is not a confounder",
	OptionStrata:         "that variable is not a confounder",
	OptionOffset:         "it is the same for all patients",
	OptionRobust:         "the model's variance is right",
	OptionCluster:        "the rows are independent",
	OptionWeights:        "all rows count equally",
	optionPropensity:     "the formula has all its confounders",
}

// Mode returns the mode that is known when a question is read. Noise and the number of hospitals are checked later.
func (c Context) Mode() string {
	switch {
	case !c.Coefficients:
		return ModeSums
	case c.Closed:
		return ModeAnswer
	}

	return ModeCoefficients
}

// CheckMode refuses a question unless its kind, and the kind of each question inside it, states the mode and all its options.
func (all Kinds) CheckMode(e formula.Expr, mode string) error {
	if e.Text == "confint" && len(e.Args) > 0 && e.Args[0].Text == "lm" {
		e = e.Args[0] // the intervals of a linear model are exact as they are
	}

	if kind, ok := all.LookUp(e.Text); ok && e.Kind == formula.Call {
		if err := all.check(kind, e, mode); err != nil {
			return err
		}
	}

	for _, inner := range e.Args {
		if inner.Kind != formula.Call || !IsCall(e, "confint", "pool", "with") {
			continue
		}
		if err := all.CheckMode(inner, mode); err != nil {
			return err
		}
	}

	return nil
}

// check is CheckMode for one call, without the questions inside it.
func (all Kinds) check(k Kind, e formula.Expr, mode string) error {
	allowed, stated := k.Modes[mode]
	if !stated {
		return e.Errorf("%s is not supported %s, which is only for %s: ask it in a "+
			"study of its own", k.Name, ModeNames[mode], all.Stating(mode))
	}

	for _, used := range all.optionsOf(e) {
		if slices.Contains(allowed, used.name) {
			continue
		}

		advice := "leave it out"
		if condition, ok := omissibleIf[used.name]; ok {
			advice += " only if " + condition
		}
		// That advice presupposes a regression's formula, and is given only where the kind takes splines with given knots.
		if text, ok := optionAdvice[used.name]; ok && slices.Contains(allowed, optionGivenKnots) {
			advice = text
		}
		// An option that plain sums do not take is not offered at all. Any other is lacking only in this mode.
		if !slices.Contains(k.Modes[ModeSums], used.name) {
			return used.at.Errorf("%s does not take %s: %s", k.Name, used.name, advice)
		}

		if used.name == OptionPoisson {
			return used.at.Errorf("glm(…, poisson) is not supported %s: ask it in a study of its own", ModeNames[mode])
		}
		return used.at.Errorf("%s in %s is not supported %s: %s, or ask it in a "+
			"study of its own", used.name, k.Name, ModeNames[mode], advice)
	}

	return nil
}

// Stating lists the kinds that state a mode.
func (all Kinds) Stating(mode string) string {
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
func (all Kinds) optionsOf(e formula.Expr) (used []usedOption) {
	for _, name := range optionNames(e) {
		used = append(used, usedOption{name, e})
	}

	// Choose where to search further: on the right side of a formula, and in no argument's value but the family's. Inside other
	// functions, conditions and tables, an operator such as * is arithmetic and no interaction.
	parts := e.Args
	_, isKind := all.LookUp(e.Text)
	switch {
	case isFormula(e):
		parts = parts[1:]
	case isArgument(e) && e.Args[0].Text != "family", e.Kind == formula.Call && !isKind && e.Text != "with":
		return used
	case e.Kind == formula.Operator && slices.Contains(engine.Conditions, e.Text), e.Text == "table", e.Text == "table1":
		parts = slices.DeleteFunc(slices.Clone(parts), func(a formula.Expr) bool { return !isArgument(a) && !IsCall(a, "strata") })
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
		return []string{OptionInteraction}
	case e.Kind == formula.Operator && e.Text == "=":
		return argumentOption(e.Args[0].Text, e.Args[1])
	case DropsIntercept(e):
		return []string{OptionNoIntercept}
	case e.Text == "poisson":
		return []string{OptionPoisson}
	case e.Kind != formula.Call:
		return nil
	case e.Text == "offset":
		return []string{OptionOffset}
	case IsSpline(e) && hasAllKnots(e):
		return []string{optionGivenKnots}
	case IsSpline(e):
		return []string{optionSpline}
	case e.Text != "strata":
		return nil
	}

	for _, a := range e.Args {
		if a.Text == "hospital" {
			names = append(names, OptionHospitalStrata)
		} else {
			names = append(names, OptionStrata)
		}
	}

	return names
}

// argumentOption returns the option that name = value stands for. R's defaults, robust = FALSE and conf.type = "log", are no options.
func argumentOption(name string, value formula.Expr) []string {
	switch {
	case name == "weights" && value.Kind == formula.Call && value.Text == "ps":
		return []string{optionPropensity}
	case name == OptionRobust && strings.HasPrefix(strings.ToUpper(value.Text), "F"):
		return nil
	case name == OptionRobust, name == OptionCluster, name == OptionWeights, name == OptionConfType && value.Text != "log":
		return []string{name}
	}

	return nil
}

// hasAllKnots reports whether ns(…) leaves no knot to be estimated from the patients.
func hasAllKnots(e formula.Expr) bool {
	given := map[string]bool{}
	df := "1"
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

// IsSpline reports whether an expression is a call of ns.
func IsSpline(e formula.Expr) bool { return e.Kind == formula.Call && e.Text == "ns" }

// DropsIntercept reports whether a part of a formula is 0 or ends in - 1.
func DropsIntercept(e formula.Expr) bool {
	if e.Kind == formula.Operator && e.Text == "-" {
		last := e.Args[len(e.Args)-1]
		return last.Kind == formula.Number && last.Text == "1"
	}

	return e.Kind == formula.Number && e.Text == "0"
}
