package rcall

import (
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/analysis/internal/engine"
	"consilium/model/formula"
	"consilium/model/table"
)

// Call is what the reader of a kind of question works with: the parsed call, such as glm(died ~ age, binomial), with the study's
// dictionary and settings. Its methods resolve the call's terms to variables, and their errors point at a column of the text.
type Call struct {
	formula.Expr
	Context
	Kinds          Kinds
	*Scope              // shared with calls inside
	LikelihoodOnly bool // the model is fitted only to be compared with another
	Indicators     bool // every category has treatment contrasts, whatever R would take
	DropsNegative  bool // the method leaves out a row with a negative survival time, so that no range has to
	FindsLevels    bool // the method adds levels of its own and selects among the columns, as adaptive = TRUE does
}

// Scope is what the calls of one question have in common.
type Scope struct {
	derived   []*Derivation // variables that the question defines itself, such as outcome == 'relapse'
	subset    *formula.Expr
	Coded     []*table.Variable // categories that have columns in a design
	GroupedBy *table.Variable   // of a Table 1
	Empty     map[string][]int  // their levels without patients, by their names

	Positive   []string // variables whose logarithm is taken: a value that is not positive counts as missing
	EventLabel string   // the event of a binary outcome, such as "status = recurred"
}

// Inside returns a call within this one, such as ps(arm ~ age) in weights = ps(arm ~ age).
func (c Call) Inside(e formula.Expr) Call {
	c.Expr = e
	return c
}

// Formula returns the two sides of the first argument. Only the named options may follow it.
func (c Call) Formula(example string, options ...string) (left, right formula.Expr, err error) {
	if len(c.Args) == 0 || c.Args[0].Text != "~" || c.Args[0].Kind != formula.Operator {
		return left, right, c.Errorf("%s expects a formula, as in %s", c.Text, example)
	}

	for _, a := range c.Args[1:] {
		if a.Kind == formula.Operator && a.Text == "=" && a.Args[0].Kind == formula.Name {
			a = a.Args[0]
		}
		if !slices.Contains(options, a.Text) {
			return left, right, a.Errorf("%s does not belong here; an example is %s", a, example)
		}
	}

	return c.Args[0].Args[0], c.Args[0].Args[1], nil
}

// Variable finds a name in the dictionary, or derives a variable from another term.
func (c Call) Variable(e formula.Expr) (*table.Variable, error) {
	if e.Kind != formula.Name {
		return c.derive(e)
	}
	if v := c.Dictionary.Find(e.Text); v != nil && v.File != nil {
		return nil, e.Errorf("%s names files or is free text, which only a program can read: see [program] in docs/training.md", v.Name)
	} else if v != nil && len(v.Levels) == 1 && !c.FindsLevels {
		return nil, e.Errorf("%s has a single level, which only the default training can use: list all its levels in the dictionary", v.Name)
	} else if v != nil {
		return v, nil
	}

	if e.Text == "hospital" {
		return nil, e.Errorf("hospital cannot be used as a variable, because that would reveal the figures of single hospitals; " +
			"strata(hospital) adjusts for it")
	}

	names := make([]string, len(c.Dictionary.Variables))
	for i, v := range c.Dictionary.Variables {
		names[i] = v.Name
	}
	return nil, e.Unknown("variable", names)
}

// Category finds a variable that has levels. A number with few values is taken as factor(…).
func (c Call) Category(e formula.Expr) (*table.Variable, error) {
	v, err := c.Variable(e)
	if err == nil && v.Levels == nil {
		return c.asFactor(formula.Expr{Kind: formula.Call, Text: "factor", At: e.At, Args: []formula.Expr{e}})
	}

	return v, err
}

// Binary finds a variable that is 0 or 1, or makes one of a condition such as outcome == "relapse".
func (c Call) Binary(e formula.Expr) (*table.Variable, error) {
	if e.Kind == formula.Operator && slices.Contains(engine.Conditions, e.Text) {
		return c.condition(e)
	}

	v, err := c.Variable(e)
	switch {
	case err != nil:
		return nil, err
	case len(v.Levels) == 2 || v.Levels == nil && v.Range == [2]float64{0, 1} && v.Step == 1:
		return v, nil
	case v.Levels != nil:
		return nil, e.Errorf("%s has %d levels, but a binary variable is needed here, such as %[1]s == %[3]q",
			v.Name, len(v.Levels), v.Levels[1])
	}

	return nil, e.Errorf("%s is a number, but a binary variable is needed here, such as %[1]s == 1", v.Name)
}

// Event reads a binary outcome, whose second level is the event, and notes its name for the answer.
func (c Call) Event(e formula.Expr) (*table.Variable, error) {
	v, err := c.Binary(e)
	if err != nil {
		return nil, err
	}
	if c.isGuessed(v) {
		return nil, e.Errorf("say which value of %s is the event, as in %[1]s == %s or %[1]s == %[3]s: its levels are only in "+
			"alphabetical order",
			e.Names()[0], words.Literal(v.Levels[0]), words.Literal(v.Levels[1]))
	}

	if c.EventLabel == "" && v.Levels == nil {
		c.EventLabel = v.Name + " = 1"
	} else if c.EventLabel == "" {
		c.EventLabel = engine.Level{Variable: v, Index: 1}.String()
	}

	return v, nil
}

// CheckOrder refuses a category whose order decides the answer, and is a guess. needed says what the order is for.
func (c Call) CheckOrder(e formula.Expr, v *table.Variable, needed string) error {
	if !c.isGuessed(v) {
		return nil
	}

	return e.Errorf("the levels of %s are only in alphabetical order, and %s: list them in their natural order, in a dictionary or "+
		`as in factor(%[1]s, levels = c("%[3]s"))`, e.Names()[0], needed, strings.Join(v.Levels, `", "`))
}

// Numeric finds a variable that is a number.
func (c Call) Numeric(e formula.Expr) (*table.Variable, error) {
	v, err := c.Variable(e)
	// A drafted dictionary has made a category of a column with two numbers. These numbers are used, as in R.
	if err == nil && v.AsNumber {
		return c.computed(formula.Expr{Kind: formula.Call, Text: "as.numeric", At: e.At, Args: []formula.Expr{e}})
	}
	if err == nil && v.Levels != nil {
		return nil, e.Errorf("%s is a category, but a number is needed here", v.Name)
	}
	return v, err
}

// Context is what a question needs to know besides its text.
type Context struct {
	Dictionary *table.Dictionary
	// Population is the condition that chooses patients. Nil chooses all.
	Population *formula.Expr
	// Coefficients asks for regressions that show only their coefficients. They are computed on shares: see analysis.Equations.
	Coefficients bool
	// Closed, with Coefficients, keeps the iterates of these regressions secret, too: see analysis.Patients.
	Closed bool
	// Best and Patience are the study's defaults for these arguments of nnet.
	Best     string
	Patience int
	// Private says that the study has differential privacy, under which a network is trained by analysis.PrivateNetwork.
	Private bool
	// Fullest lets nnet prefer the best model that the largest set of hospitals has tested to the one that votes have chosen.
	Fullest bool
	// StopForAll lets nnet stop early only once its patience has run out at every hospital.
	StopForAll bool
	// Carry keeps an absent hospital's last gradient in the steps of the networks that Together.CanCarry describes. Their sums then
	// depend on which hospital adds a part, so run them by rounds.Questions. With Together.Take, nothing is carried.
	Carry bool
}

// Strata reads strata(hospital), strata(sex) or strata(hospital, sex). found reports whether the hospital is among them.
func (c Call) Strata(e formula.Expr) (found bool, within []*table.Variable, err error) {
	if e.Kind != formula.Call || e.Text != "strata" {
		return false, nil, nil
	}
	if len(e.Args) == 0 {
		return false, nil, e.Errorf("say what the strata are, as in strata(hospital)")
	}

	for _, a := range e.Args {
		if a.Text == "hospital" {
			found = true
			continue
		}
		v, err := c.Category(a)
		if err != nil {
			return false, nil, err
		}
		within = append(within, v)
	}

	return found, within, nil
}

// TakeSubset removes subset = … from the call, and returns its condition, or nil. A subset is a population of one question: all
// that the question counts and sums, its check for small groups included, is about these patients.
func (c *Call) TakeSubset() (*Derivation, error) {
	last := len(c.Args) - 1
	if last < 0 || !isArgument(c.Args[last]) || c.Args[last].Args[0].Text != "subset" {
		return nil, nil
	}

	condition := c.Args[last].Args[1]
	c.Args = c.Args[:last]
	if condition.Names() == nil {
		return nil, condition.Errorf("row numbers have no meaning across hospitals: a subset must be a condition, as in subset = age " +
			">= 18; to choose rows, mark them in a column")
	}
	// A name alone, as in subset = adult, means that this logical variable is true.
	if condition.Kind == formula.Name {
		condition = Operator("==", condition, formula.Expr{Kind: formula.Text, Text: formula.Truth[1], At: condition.At})
	}

	v, err := c.condition(condition)
	if err != nil {
		return nil, err
	}

	c.subset = &condition
	return c.FindDerived(v.Name), nil
}

// Summands splits a + b + c into its terms.
func Summands(e formula.Expr) []formula.Expr { return split(e, "+") }
