package result

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"slices"
	"strings"

	"consilium/model/fitted"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Answer is the result of one question, under R's names. Only the fields that the question gives are set. Homes store it under the Go
// names of its fields and of theirs: see [Store].
type Answer struct {
	Title    string `json:"title,omitempty"`
	Question string `json:"question"`
	Subject
	Rows *Rows `json:"rows,omitempty"`
	// Privacy is the guarantee of a study with differential privacy. Answers up to release 0.17.0 lack it.
	Privacy *privacy.Guarantee `json:"privacy,omitempty"`
	// Refused says why there is no answer. All fields below are empty then.
	Refused string `json:"refused,omitempty"`
	// Note says what is missing from the answer, and why.
	Note string `json:"note,omitempty"`
	// NoteFacts is what this module's commands need to know of Note.
	NoteFacts NoteFacts `json:"-"`

	// Model predicts the outcome of new patients. It is nil if the answer is no formula, and is kept in a file of its own.
	Model *fitted.Model `json:"-"`

	Terms []Term `json:"terms,omitempty"`
	// Reference has the reference level of each category whose first level has no patients.
	Reference map[string]string `json:"reference,omitempty"`
	// Covariance is the covariance matrix of the estimates, as R's vcov gives it.
	Covariance [][]Number `json:"covariance,omitempty"`
	FollowUp
	Glance      map[string]Number `json:"glance,omitempty"`
	*Imputation                   // where missing values were imputed

	// Calibration compares probabilities with what happened.
	Calibration []Bin `json:"calibration,omitempty"`

	Errors  *Errors  `json:"errors,omitempty"` // nil: the model's own
	Weights *Weights `json:"weights,omitempty"`
	Network *Network `json:"network,omitempty"`

	Curve   []Point  `json:"curve,omitempty"`
	Median  []Median `json:"median,omitempty"`
	LogRank *Test    `json:"logrank,omitempty"`
	Survival
	// Intervals says that the curve has a point at the end of each wide interval, and not for each day.
	Intervals bool `json:"-"`

	Table []Cell       `json:"table,omitempty"`
	Tests []Comparison `json:"tests,omitempty"`
	// TwoSample is the test that t.test or wilcox.test asks for.
	TwoSample *TwoSample `json:"two.sample,omitempty"`
	// Balance compares the groups without weights and with them.
	Balance []Balance `json:"balance,omitempty"`

	Levels         [][]string `json:"levels,omitempty"` // of the rows and of the columns of Counts
	Counts         [][]Count  `json:"counts,omitempty"`
	Expected       [][]Number `json:"expected,omitempty"`   // under independence
	OddsRatio      []Number   `json:"odds.ratio,omitempty"` // with its 95 % confidence interval
	Fisher         *OddsRatio `json:"fisher,omitempty"`
	MantelHaenszel *OddsRatio `json:"mantel.haenszel,omitempty"`

	// These are set by [Load], so that [Answer.Protected] shows readers what they saw when the study finished.
	forReaders   *Answer
	isForReaders bool
}

// FollowUp is computed from the terms and their covariance.
type FollowUp struct {
	// TermTests have one p value for each variable and interaction. Effects are the simple effects within interactions.
	TermTests []TermTest       `json:"term.tests,omitempty"`
	Effects   []SubgroupEffect `json:"effects,omitempty"`
	// Splines are the non-linear effects.
	Splines []Spline `json:"splines,omitempty"`
}

// Survival has further figures about lifetimes.
type Survival struct {
	LogRankStrata *Test `json:"logrank.strata.hospital,omitempty"`
	// Groups has the size of each curve. Summary has the curves' values at Times, those that the question asks for.
	Groups  []GroupSize `json:"groups,omitempty"`
	Times   []Number    `json:"-"`
	Summary []Estimate  `json:"summary,omitempty"`
	// Step is that of the times, if the curves have intervals that follow the data.
	Step Number `json:"step,omitzero"`
	// ConfType is the scale of the curves' confidence intervals where the question names one. By default it is "log".
	ConfType string `json:"conf.type,omitempty"`
	// Means has the values by which R centres the columns of a Cox model: their means, and 0 for indicators.
	Means []Number `json:"means,omitempty"`
	// Events counts the events of each cause, and Gray has a test for each.
	Events     map[string]Count `json:"events,omitempty"`
	Gray       []CauseTest      `json:"gray,omitempty"`
	GrayStrata []CauseTest      `json:"gray.strata.hospital,omitempty"`
	// Pairs and ZPH say how well a Cox model ranks patients, and whether its hazards are proportional.
	Pairs *Pairs `json:"pairs,omitempty"`
	ZPH   []ZPH  `json:"zph,omitempty"`
	// Ends are the ends of the intervals of a piecewise baseline hazard, with which all figures are approximate.
	Ends []Number `json:"intervals,omitempty"`
}

// Number is null in JSON when it is not defined.
type Number float64

// MarshalJSON writes the shortest text that is read as the same number.
func (x Number) MarshalJSON() ([]byte, error) {
	if math.IsNaN(float64(x)) || math.IsInf(float64(x), 0) {
		return []byte("null"), nil
	}
	return json.Marshal(float64(x))
}

var undefined = Number(math.NaN())

// Rows counts the rows of an answer. Each is a patient, unless Patients is set.
type Rows struct {
	Used int `json:"used"`
	// Patients counts the patients to whom the rows belong, if some have several. Otherwise it is 0.
	Patients int `json:"patients,omitempty"`
	// LeftOut counts the patients in whom a variable was missing, by its name. One patient can lack several.
	LeftOut map[string]int `json:"left_out"`
	// Flow is nil with noise and on shares.
	Flow *Flow `json:"flow,omitempty"`
	// About says that Used contains noise, so that readers see it rounded.
	About bool `json:"-"`
	// Hides says that readers do not see in how few patients a variable is missing.
	Hides bool `json:"-"`
	// Weight names the variable of the weights if these may be 0. Its entry in LeftOut then includes the patients with that weight.
	Weight string `json:"-"`
}

// MarshalJSON adds the number of patients that readers see.
func (r Rows) MarshalJSON() ([]byte, error) {
	leftOut := map[string]Count{}
	for name := range r.LeftOut {
		leftOut[name] = r.Missing(name)
	}
	return json.Marshal(struct {
		Used     int              `json:"used"`
		Told     int              `json:"told"`
		Patients int              `json:"patients,omitempty"`
		LeftOut  map[string]Count `json:"left_out"`
		Flow     *Flow            `json:"flow,omitempty"`
	}{r.Used, r.Told(), r.Patients, leftOut, r.Flow})
}

// String returns the number of patients, for readers.
func (r Rows) String() string {
	if r.About {
		return fmt.Sprintf("about %d patients", r.Told())
	}
	if r.Patients > 0 {
		return fmt.Sprintf("%d rows of %d patients", r.Used, r.Patients)
	}
	return fmt.Sprintf("%d patients", r.Told())
}

// Told returns the number of patients that readers see. Where About is set it has two digits, and below 100 it is a multiple of
// ten.
func (r Rows) Told() int {
	if !r.About {
		return r.Used
	}
	unit := 10
	for r.Used/100 >= unit {
		unit *= 10
	}
	return (r.Used + unit/2) / unit * unit
}

// Term is a coefficient with its standard error, test and 95 % confidence interval.
type Term struct {
	Term      string
	Estimate  Number
	StdError  Number
	Statistic Number
	PValue    Number
	ConfLow   Number
	ConfHigh  Number
	Ratio     string // what exp(Estimate) is: "odds", "rate", "risk", "hazard"; "" if nothing
	// ModelError is the standard error if the model is right, where StdError is robust. Elsewhere it is 0.
	ModelError Number
	// Factors are what is multiplied in the term's column, as JSON, so that terms can be compared. They are empty for the
	// intercept.
	Factors string
	// Level is the level of a multinomial outcome to which the term belongs.
	Level string
	// More has further figures, by R's names. It is nil for most questions.
	More *Figures
}

// Widening names the figure in [Term.More] that says how many times as wide noise has made the term's confidence interval.
const Widening = "widening"

// Figures are numbers by their names.
type Figures map[string]Number

// MarshalJSON writes R's names, and the ratio under its own.
func (t Term) MarshalJSON() ([]byte, error) { return inOrder(t.fields()) }

// firstFields are a term's fields in the order of R's broom.
var firstFields = []string{"term", "estimate", "std.error", "statistic", "p.value", "conf.low", "conf.high", "ratio", "ratio.low",
	"ratio.high"}

// inOrder writes a term's fields in the order of tables, which a map would lose.
func inOrder(fields map[string]any) ([]byte, error) {
	place := func(name string) int {
		if strings.HasSuffix(name, ".ratio") {
			name = "ratio"
		}
		if at := slices.Index(firstFields, name); at >= 0 {
			return at
		}
		return len(firstFields)
	}

	names := slices.SortedFunc(maps.Keys(fields), func(a, b string) int {
		return cmp.Or(cmp.Compare(place(a), place(b)), cmp.Compare(a, b))
	})
	var b bytes.Buffer

	for i, name := range names {
		value, err := json.Marshal(fields[name])
		if err != nil {
			return nil, err
		}

		// The first field follows the opening brace, and every other a comma.
		fmt.Fprintf(&b, "%c%q:%s", "{,"[min(i, 1)], name, value)
	}
	return append(b.Bytes(), '}'), nil
}

func (t Term) fields() map[string]any {
	fields := map[string]any{"term": t.Term, "estimate": t.Estimate, "std.error": t.StdError, "statistic": t.Statistic,
		"p.value": t.PValue, "conf.low": t.ConfLow, "conf.high": t.ConfHigh}
	if t.Factors != "" {
		fields["factors"] = json.RawMessage(t.Factors)
	}

	if t.Ratio != "" {
		ratio := t.Ratios()
		fields[t.Ratio+".ratio"] = ratio[0]
		fields["ratio.low"] = ratio[1]
		fields["ratio.high"] = ratio[2]
	}
	if t.ModelError != 0 {
		fields["std.error.model"] = t.ModelError
	}
	if t.Level != "" {
		fields["y.level"] = t.Level
	}

	if t.More != nil {
		for name, x := range *t.More {
			fields[name] = x
		}
	}
	return fields
}

// Ratios returns exp of the estimate and of its interval.
func (t Term) Ratios() [3]Number {
	exp := func(x Number) Number { return Number(math.Exp(float64(x))) }
	return [3]Number{exp(t.Estimate), exp(t.ConfLow), exp(t.ConfHigh)}
}

// Test is a test statistic with its degrees of freedom and p value.
type Test struct {
	Statistic Number `json:"statistic"`
	DF        int    `json:"df"`
	PValue    Number `json:"p.value"`
}

// Subject says what a question is about, for programs that read its answer.
type Subject struct {
	Kind      string        `json:"kind,omitempty"`      // R's function: glm
	Family    string        `json:"family,omitempty"`    // of a glm: binomial
	Outcome   string        `json:"outcome,omitempty"`   // a variable
	Event     string        `json:"event,omitempty"`     // what a binary outcome or a survival time counts: status = recurred
	Names     []string      `json:"names,omitempty"`     // of a table: the variables of its rows and of its columns
	Variables []table.Entry `json:"variables,omitempty"` // that the question uses
}

// Flow accounts for the patients who are in the hospitals' tables and not in an answer, as the flow diagram of a paper does:
// Tables = Outside + Incomplete + [Rows.Used].
type Flow struct {
	Tables     Count `json:"in_tables"`
	Outside    Count `json:"outside_population"`
	Incomplete Count `json:"incomplete"` // in the population, and lacking a value that the question needs
	// AtLeast says that Tables and Outside are lower bounds, because a hospital with fewer than 5 patients outside the population
	// does not count them. Otherwise a population that excludes one described patient would show whether that patient exists.
	AtLeast bool `json:"at_least,omitempty"`
}

// protected hides counts below 5, and the total from which they would follow.
func (f *Flow) protected() *Flow {
	if f == nil {
		return nil
	}

	shown := Flow{Tables: f.Tables, Outside: f.Outside.protected(), Incomplete: f.Incomplete.protected(), AtLeast: f.AtLeast}
	if shown.Outside < 0 || shown.Incomplete < 0 {
		shown.Tables = Withheld
	}
	return &shown
}

// Missing returns in how many patients a variable is missing. In a protected answer a count below 5 is hidden.
func (r Rows) Missing(variable string) Count {
	if r.Hides {
		return Count(r.LeftOut[variable]).protected()
	}
	return Count(r.LeftOut[variable])
}
