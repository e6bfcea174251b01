package result

// TermTest asks whether all coefficients of a term are 0. A category or an interaction has one p.
type TermTest struct {
	Term      string `json:"term"`
	DF        int    `json:"df"`
	Statistic Number `json:"statistic"` // χ², or F in a linear model
	PValue    Number `json:"p.value"`
	Test      string `json:"test"`
}

// SubgroupEffect is the simple effect of a term at given levels of the variables that it interacts with.
type SubgroupEffect struct {
	Term
	Where string // smoker = current
}

// MarshalJSON writes it as a term, with what it is about.
func (e SubgroupEffect) MarshalJSON() ([]byte, error) {
	fields := e.fields()
	fields["where"] = e.Where
	return inOrder(fields)
}

// Spline is the effect of a variable, which need not be a straight line, as a curve.
type Spline struct {
	Term      string   `json:"term"`
	Knots     []Number `json:"knots"`
	Boundary  []Number `json:"boundary"`
	Reference Number   `json:"reference"` // the value that the others are compared with
	Curve     []Effect `json:"curve,omitempty"`
	Whole     *Test    `json:"lr,omitempty"`           // is there any effect?
	Bend      *Test    `json:"lr.nonlinear,omitempty"` // the test of non-linearity
}

// Effect is the contrast of a value with the reference value, with its 95 % confidence interval.
type Effect struct {
	At       Number `json:"at"`
	Estimate Number `json:"estimate"`
	StdError Number `json:"std.error"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
}

// Errors names the kind of standard errors that are not the model's own.
type Errors struct {
	Type string `json:"type"` // robust or clustered
	// Clusters is their number. Below 20 the standard errors are biased downwards.
	Clusters int `json:"clusters,omitempty"`
}

// Weights summarises the patients' weights.
type Weights struct {
	Sum     Number `json:"sum.weights"`
	Largest Number `json:"largest.weight"` // among hospitals it is at most so large, and at least 0.7 times that
	// Effective is how many patients without weights would give the same precision (Kish 1965, Survey Sampling, 11.7), in each
	// of Groups.
	Effective []Number `json:"effective.n"`
	// Treatment is the variable that weights follow from. Groups are its values, and Propensity is the model of the probability
	// of the second one.
	Treatment  string   `json:"treatment,omitempty"`
	Groups     []string `json:"groups,omitempty"`
	Propensity []Term   `json:"propensity,omitempty"`
}

// Imputation counts the values that were imputed.
type Imputation struct {
	M        int              `json:"m"`        // tables
	Complete Count            `json:"complete"` // patients who lacked nothing
	Filled   map[string]Count `json:"filled"`   // by the variable's name
}

// Bin is a group of patients with similar probabilities by a model.
type Bin struct {
	N         Count  `json:"n"`
	Event     Count  `json:"n.event"`
	Predicted Number `json:"predicted"` // mean probability
	Observed  Number `json:"observed"`  // share with the event
}

// Network is a fitted network, or a regression if it has no hidden layers. Its inputs are columns minus their mean, divided by
// their SD. Its output is the log-odds of a binary outcome, a numeric outcome itself, or the log hazard ratio. With Levels it has
// one output for each, whose softmax are the probabilities.
type Network struct {
	Outcome    string    `json:"outcome"`
	Levels     []string  `json:"levels,omitempty"` // of an outcome that has more than two
	Columns    []string  `json:"columns"`          // named as in R: a category has one for each level but the first
	Mean       []float64 `json:"mean"`
	SD         []float64 `json:"sd"`         // 1 where a column is the same in all patients
	Hidden     []int     `json:"hidden"`     // units of each hidden layer
	Activation string    `json:"activation"` // of hidden units: "tanh", or "relu" if they were chosen
	Weights    []float64 `json:"weights"`    // layer by layer, unit by unit, the bias of each first
}
