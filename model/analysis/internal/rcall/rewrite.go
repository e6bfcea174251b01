package rcall

import (
	"cmp"
	"slices"
	"strings"

	"consilium/model/formula"
	"consilium/model/table"
)

// Parse reads a question, and rewrites R's variants of a call into the one form that the kinds read: see analysis.Parse. The
// dictionary distinguishes variables from the name of a data frame.
func (all Kinds) Parse(text string, d *table.Dictionary) (formula.Expr, error) {
	e, err := formula.Parse(text)
	if err != nil {
		return e, err
	}
	if e.Kind != formula.Call {
		return e, e.Errorf("a question must be a function call, as in glm(readmitted ~ age + sex, binomial)")
	}

	r := rewriter{kinds: all, dictionary: d}
	e = r.call(e)
	if r.subset != nil {
		e.Args = append(e.Args, Argument("subset", *r.subset))
	}

	if r.err != nil {
		return e, r.err
	}
	return e, checkIdentifiers(e, d)
}

// rewriter collects what the calls of one question contribute to all of it.
type rewriter struct {
	kinds      Kinds
	dictionary *table.Dictionary
	subset     *formula.Expr
	err        error // the first
}

// aliases are functions of R whose result is part of another answer.
var aliases = map[string]string{
	"survdiff": "survfit", "kruskal.test": "table1", "oneway.test": "table1", "chisq.test": "table", "fisher.test": "table",
}

// neutralArguments are arguments of R that change no estimate, and are dropped so that a call can be pasted from a script. A key is the
// argument's name, or function/name. Its list has the values that are accepted; nil accepts any.
var neutralArguments = map[string][]string{
	"na.action": {"na.omit", "na.exclude"},
	"x":         logicals, "y": logicals, "model": logicals, "trace": logicals, "Hess": logicals,
	"polr/method": {"logistic"}, "glm.nb/link": {"log"}, "multinom/maxit": nil,
	"survfit/se.fit": logicals, "survfit/se": logicals,
	"survfit/conf.int": {"0.95", ".95"}, "survfit/type": {"kaplan-meier"}, "survfit/rho": {"0"},
	"t.test/alternative": {"two.sided"}, "t.test/paired": {"FALSE", "F"},
	"wilcox.test/alternative": {"two.sided"}, "wilcox.test/paired": {"FALSE", "F"}, "wilcox.test/exact": {"FALSE", "F"},
	"lmer/verbose": nil, "glmer/verbose": nil, "glmer/nAGQ": {"25", "9", "10", "15", "20", "50", "100", "1"}, // the answer says so
	"mice/printFlag": logicals, "mice/print": logicals, "mice/method": {"norm"},
	"lmer/control": nil, "glmer/control": nil, // of R's optimiser
	"mice/maxit": nil, // the number of sweeps follows from the share of missing values
}

var (
	logicals  = []string{"TRUE", "FALSE", "T", "F"}
	RFamilies = []string{"binomial", "poisson", "gaussian", "quasibinomial", "quasipoisson", "Gamma", "inverse.gaussian"}
)

func isArgument(e formula.Expr) bool {
	return e.Kind == formula.Operator && e.Text == "=" && e.Args[0].Kind == formula.Name
}

func isFormula(e formula.Expr) bool { return e.Kind == formula.Operator && e.Text == "~" }

// IsCall reports whether an expression calls one of the named functions.
func IsCall(e formula.Expr, names ...string) bool {
	return e.Kind == formula.Call && slices.Contains(names, e.Text)
}

// Operator returns the expression of an operator with its operands.
func Operator(text string, args ...formula.Expr) formula.Expr {
	return formula.Expr{Kind: formula.Operator, Text: text, At: args[0].At, Args: args}
}

// Argument returns the expression name = value.
func Argument(name string, value formula.Expr) formula.Expr {
	return Operator("=", formula.Expr{Kind: formula.Name, Text: name, At: value.At}, value)
}

// fail records an error at e, unless there is an earlier one.
func (r *rewriter) fail(e formula.Expr, format string, args ...any) {
	r.err = cmp.Or(r.err, e.Errorf(format, args...))
}

// call rewrites one call. It unwraps summary(…), with(data, …) and the like, descends into confint, pool and with(mice(…), …), and
// resolves aliases.
func (r *rewriter) call(e formula.Expr) formula.Expr {
	e.Args = slices.Clone(e.Args)
	if IsCall(e, "with") {
		if bound, err := BindArguments(e, "data", "expr"); err == nil && len(bound) == 2 {
			e.Args = []formula.Expr{bound["data"], bound["expr"]}
		}
	}
	wraps := len(e.Args) > 0 && e.Args[len(e.Args)-1].Kind == formula.Call

	switch {
	case IsCall(e, "summary") && len(e.Args) == 2 && IsCall(e.Args[0], "survfit") && isArgument(e.Args[1]):
		inner := e.Args[0]
		inner.Args = append(slices.Clone(inner.Args), e.Args[1])
		return r.call(inner)
	case wraps && len(e.Args) == 1 && IsCall(e, "summary", "print", "tidy"):
		return r.call(e.Args[0])
	case wraps && len(e.Args) == 1 && IsCall(e, "chisq.test", "fisher.test"):
		return r.call(e.Args[0])
	case wraps && len(e.Args) == 2 && IsCall(e, "with") && !IsCall(e.Args[0], "mice"):
		r.data(e.Args[0])
		return r.call(e.Args[1])
	case wraps && IsCall(e, "confint", "pool", "with"):
		for i, a := range e.Args {
			if a.Kind == formula.Call {
				e.Args[i] = r.call(a)
			}
		}
		return e
	}

	e.Text = cmp.Or(aliases[e.Text], e.Text)
	if _, known := r.kinds.LookUp(e.Text); known || e.Text == "mice" {
		e = r.arguments(e)
	}

	return e
}

// arguments puts the formula first, and takes out those that are no options of the question.
func (r *rewriter) arguments(e formula.Expr) formula.Expr {
	for i, a := range e.Args {
		if isArgument(a) {
			e.Args[i].Args = []formula.Expr{completeName(a.Args[0], commonParameters), a.Args[1]}
		}
	}
	for i, a := range e.Args {
		if isArgument(a) && slices.Contains([]string{"formula", "x"}, a.Args[0].Text) && isFormula(a.Args[1]) {
			e.Args = slices.Insert(slices.Delete(e.Args, i, i+1), 0, a.Args[1])
			break
		}
	}

	// As in R, the first unnamed argument after the formula is the data frame, which is dropped.
	hasFormula := len(e.Args) > 0 && isFormula(e.Args[0])
	dataNext := (hasFormula || e.Text == "mice") && (e.Text != "glm" || hasArgument(e, "family")) // the family of glm comes first
	var kept []formula.Expr
	for _, a := range e.Args {
		switch {
		case isArgument(a):
			kept = r.named(e.Text, a, kept)
		case slices.Contains(RFamilies, a.Text):
			kept = append(kept, a)
			dataNext = hasFormula
		case dataNext && !hasArgument(e, "data") && r.isData(a):
			r.data(a)
			dataNext = false
		default:
			kept = append(kept, a)
		}
	}

	e.Args = kept
	if hasFormula {
		e = r.withTrials(withoutClusterTerm(gaussianAsLinear(e)))
	}

	return e
}

// commonParameters are those of R's model functions whose names people shorten, as in fam = binomial.
var commonParameters = []string{"formula", "family", "data", "subset", "weights", "na.action"}

// completeName applies R's partial matching to the name of an argument, from three letters on.
func completeName(name formula.Expr, parameters []string) formula.Expr {
	if len(name.Text) < 3 || slices.Contains(parameters, name.Text) {
		return name
	}

	matches := slices.DeleteFunc(slices.Clone(parameters), func(p string) bool { return !strings.HasPrefix(p, name.Text) })
	if len(matches) == 1 {
		name.Text = matches[0]
	}

	return name
}

// optionWords are names of arguments that someone may write without a value. They must not be dropped as the name of a data frame.
var optionWords = Plus(SandwichArguments, "ties", "times", "failcode", "alpha", "lambda", "hidden", "rounds", "rate", "epochs", "seed", "m")

// isData reports whether an argument without a name can be a data frame.
func (r *rewriter) isData(e formula.Expr) bool {
	return IsCall(e, "subset") || e.Kind == formula.Name && !slices.Contains(optionWords, e.Text) && r.dictionary.Find(e.Text) == nil
}

func hasArgument(e formula.Expr, name string) bool {
	return slices.ContainsFunc(e.Args, func(a formula.Expr) bool { return isArgument(a) && a.Args[0].Text == name })
}

// named handles one named argument of a function, and returns the arguments that are kept.
func (r *rewriter) named(function string, a formula.Expr, kept []formula.Expr) []formula.Expr {
	name := a.Args[0].Text
	value := a.Args[1]
	values, neutral := neutralArguments[name]
	if !neutral {
		values, neutral = neutralArguments[function+"/"+name]
	}

	switch {
	case name == "data":
		r.data(value)
	case name == "subset":
		r.restrict(value)
	case name == "offset" && len(kept) > 0 && isFormula(kept[0]):
		term := formula.Expr{Kind: formula.Call, Text: "offset", At: a.Args[0].At, Args: []formula.Expr{value}}
		kept[0] = Operator("~", kept[0].Args[0], Operator("+", kept[0].Args[1], term))
	case name == "method" && function == "coxph":
		return append(kept, Argument("ties", value))
	case !neutral:
		// A neutral argument is dropped. With a value that is not listed for it, it could change the result, and is refused.
		return append(kept, a)
	case values != nil && (value.Args != nil || !slices.Contains(values, value.Text)):
		r.fail(a.Args[0], "%s = %s is not offered: only %[1]s = %[3]s is", name, Deparse(value), values[0])
	}

	return kept
}

// data accepts the name of a data frame, which stands for the hospitals' tables.
func (r *rewriter) data(e formula.Expr) {
	switch {
	case IsCall(e, "subset") && len(e.Args) == 2 && e.Args[0].Kind == formula.Name:
		r.restrict(e.Args[1])
	case e.Kind != formula.Name:
		r.fail(e, "data = %s is not offered: the data are the hospitals' tables, of which subset = chooses patients", Deparse(e))
	}
}

// restrict adds a condition to the question's subset.
func (r *rewriter) restrict(condition formula.Expr) {
	if r.subset != nil {
		condition = Operator("and", *r.subset, condition)
	}
	r.subset = &condition
}

// gaussianAsLinear turns a glm with the Gaussian family and the identity link, which is R's default, into lm.
func gaussianAsLinear(e formula.Expr) formula.Expr {
	if e.Text != "glm" {
		return e
	}

	for i, a := range e.Args[1:] {
		if isArgument(a) && a.Args[0].Text != "family" {
			continue
		}
		if isArgument(a) {
			a = a.Args[1]
		}

		otherLink := a.Find(func(part formula.Expr) bool {
			return !slices.Contains([]string{"gaussian", "=", "link", "identity"}, part.Text)
		})
		if otherLink != nil {
			return e
		}
		e.Args = slices.Delete(e.Args, 1+i, 2+i)
		break
	}

	e.Text = "lm"
	return e
}

// withoutClusterTerm turns the term + cluster(id) into the argument cluster = id.
func withoutClusterTerm(e formula.Expr) formula.Expr {
	right := e.Args[0].Args[1].Replace(func(term formula.Expr) formula.Expr {
		if !IsCall(term, "cluster") || len(term.Args) != 1 {
			return term
		}
		e.Args = append(e.Args, Argument("cluster", term.Args[0]))
		return formula.Expr{Kind: formula.Number, Text: "1", At: term.At}
	})
	e.Args[0].Args = []formula.Expr{e.Args[0].Args[0], right}

	return e
}

// BindArguments matches the arguments of a call with the names of its parameters, by name and then by position, as R does.
func BindArguments(e formula.Expr, parameters ...string) (map[string]formula.Expr, error) {
	bound := map[string]formula.Expr{}
	var positional []formula.Expr
	for _, a := range e.Args {
		if !isArgument(a) {
			positional = append(positional, a)
			continue
		}

		name := completeName(a.Args[0], parameters)
		if !slices.Contains(parameters, name.Text) {
			return nil, name.Unknown("argument of "+e.Text, parameters)
		}
		bound[name.Text] = a.Args[1]
	}

	for _, name := range parameters {
		if _, named := bound[name]; !named && len(positional) > 0 {
			bound[name] = positional[0]
			positional = positional[1:]
		}
	}

	if len(positional) > 0 {
		return nil, positional[0].Errorf("%s is one argument too many for %s(…): leave it out", Deparse(positional[0]), e.Text)
	}
	if _, ok := bound[parameters[0]]; !ok {
		return nil, e.Errorf("%s(…) needs a variable", e.Text)
	}

	return bound, nil
}

// SandwichArguments are the arguments of a regression that lead to robust standard errors.
var SandwichArguments = []string{"robust", "cluster", "weights"}

// checkIdentifiers refuses an identifier anywhere but in cluster = id and (1 | id). Its serial numbers mean nothing, and a condition on
// them would single out a patient.
func checkIdentifiers(e formula.Expr, d *table.Dictionary) error {
	if e.Kind == formula.Name {
		if v := d.Find(e.Text); v != nil && v.Identifier {
			return e.Errorf("%s is an identifier, which only groups rows: write cluster = %[1]s or (1 | %[1]s), or leave it out", v.Name)
		}
		return nil
	}

	arguments := e.Args
	if e.Kind == formula.Operator && len(arguments) == 2 {
		left, right := arguments[0], arguments[1]
		groups := e.Text == "=" && left.Text == OptionCluster || e.Text == "|" && left.Kind == formula.Number
		switch {
		case groups && right.Kind == formula.Name:
			return nil
		case e.Text == "=": // the name of an argument is no variable
			arguments = arguments[1:]
		}
	}

	for _, argument := range arguments {
		if err := checkIdentifiers(argument, d); err != nil {
			return err
		}
	}
	return nil
}
