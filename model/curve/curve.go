package curve

// Point describes the joint model after a number of rounds. Round 0 is the untrained model.
type Point struct {
	Round int `json:"round"`

	// Metrics were measured on Tested test examples. A metric that is undefined or was not revealed is absent, never NaN.
	Metrics map[string]float64 `json:"metrics"`
	Tested  int                `json:"tested"`

	// Scarcer counts the test examples that limit the precision of an AUC or a concordance: the rarer class, or the events among survival
	// times. Only an evaluation of pooled tables sets it.
	Scarcer int `json:"-"`

	// Weights has the denominator, per test example, of each metric that is a mean over something else, such as lesions. Only a
	// hospital's evaluation of a kept model sets it.
	Weights map[string]float64 `json:"-"`

	// AUC describes each binary outcome, in a point of one hospital's own curve.
	AUC []OwnAUC `json:"auc,omitempty"`

	// Examples, Hospitals and Shortened describe the sum that led to this model: its training examples, the hospitals that
	// contributed, and how many of their updates were clipped. They are 0 in round 0.
	Examples  int `json:"examples"`
	Hospitals int `json:"hospitals"`
	Shortened int `json:"shortened"`
}

// Curve is a learning curve with the rule that its training follows.
type Curve struct {
	Metrics []string `json:"metrics"` // names, in the order of the columns
	Points  []Point  `json:"points"`  // by ascending round; the last is that of the latest model, evaluated or not
	Rounds  int      `json:"rounds"`  // planned
	Rule    Rule     `json:"rule"`
}

// Round returns the number of finished rounds.
func (c Curve) Round() int {
	if len(c.Points) == 0 {
		return 0
	}
	return c.Points[len(c.Points)-1].Round
}
