package curve

import (
	"encoding/json"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/privacy"
)

// Report is all that a hospital knows about one training. Its JSON form is a contract of the command line.
type Report struct {
	Title    string `json:"title,omitempty"`    // of the question, for nnet
	Question int    `json:"question,omitempty"` // its number in the study, from 1; 0 for a program

	Curve
	Chosen int    `json:"chosen"` // the round whose model is the result
	End    End    `json:"end"`
	Why    string `json:"why,omitempty"` // it was stopped
	// MaySettle is set if the training finishes as soon as its loss has settled, so that Rounds is only a limit.
	MaySettle bool `json:"may_settle,omitempty"`
	// Caution says that other hospitals have, or may have, a later model of a stopped training.
	Caution string `json:"caution,omitempty"`
	// Privacy was approved for a private training of a table.
	Privacy *privacy.Guarantee `json:"privacy,omitempty"`
	// LastKept is set if the result is the last model in spite of the rule, because too few hospitals were left to evaluate it.
	LastKept bool `json:"last_kept,omitempty"`
	// Votes and Unequal count the comparisons of two models with different test sets: see [Search].
	Votes   int `json:"votes,omitempty"`
	Unequal int `json:"unequal_comparisons,omitempty"`
	Choice

	Hospitals []string  `json:"hospitals"`
	Absences  []Absence `json:"absences"`
	Untested  []string  `json:"untested,omitempty"` // hospitals that were missing from the final evaluation

	// Unlearned has the hospitals whose carried gradients had faded too far when the training ended. The shared state has only their
	// numbers in the roster: see [Report.NameUnlearned].
	Unlearned        []string `json:"unlearned,omitempty"`
	UnlearnedNumbers []int    `json:"-"`

	// Uncovered has, for each joint metric of the result, the hospitals that took part but had no value for it.
	Uncovered map[string][]string `json:"uncovered,omitempty"`

	// Estimated names the metrics of a training without test examples. Its last point gets them at the end, as noisy estimates from the
	// training examples. Metrics is then empty.
	Estimated []string `json:"estimated,omitempty"`
	// Final holds joint metrics that were measured for the chosen model only, such as the AUC of a network.
	Final map[string]float64 `json:"final,omitempty"`
	// Calibration and Confusion describe the chosen model of a program that reports scores, of two classes or of more.
	Calibration []Group    `json:"calibration,omitempty"`
	Confusion   *Confusion `json:"confusion,omitempty"`
	// ScoreGroups counts the groups of scores of a binary outcome, and Cutoffs has the figures at the borders between them.
	ScoreGroups int      `json:"score_groups,omitempty"`
	Cutoffs     []Cutoff `json:"cutoffs,omitempty"`
	// AUC has the limits of each joint AUC.
	AUC []AUC `json:"auc,omitempty"`

	// JointNorms is set if the model's BatchNorm layers could normalise by the statistics of all hospitals.
	JointNorms *JointNorms `json:"joint_norms,omitempty"`

	// Warnings are sentences on why the model may be worse than it should be.
	Warnings []string `json:"warnings,omitempty"`
	// Flaws are the gravest of these warnings, which a sweep repeats. Unjudged is the one that says that none could be looked for.
	Flaws    []Flaw   `json:"-"`
	Unjudged []string `json:"-"`

	// Clipped says how often this hospital's update was clipped, if ever. In a demonstration it covers all hospitals.
	Clipped []Clipping `json:"clipped_here,omitempty"`
	// LeftOut counts the examples that this hospital does not use, if any. In a demonstration it covers all hospitals.
	LeftOut []LeftOut `json:"left_out_here,omitempty"`
	// Remarks are the warnings about the program at this hospital, likewise.
	Remarks []Remark `json:"warnings_here,omitempty"`
	// Scheme and Pooled are set in a demonstration. Pooled is the curve of the same training on one table with all rows.
	Scheme string  `json:"scheme,omitempty"`
	Pooled []Point `json:"pooled,omitempty"`

	// Own holds the curve on this hospital's test examples. In a demonstration it holds those of all hospitals.
	Own []Own `json:"here"`
	// AwaitsAlone says that this hospital has yet to train the model on its own patients, for Own.Alone.
	AwaitsAlone bool `json:"awaits_alone,omitempty"`
	// Causes says why hospitals were missing, for the rounds in which this hospital could tell. Reasons has the hospitals that were
	// missing for the same cause in every one of their rounds.
	Causes  []Cause           `json:"causes,omitempty"`
	Reasons map[string]string `json:"reasons,omitempty"`

	belowAnswer bool // see BelowAnswer
	onTerminal  bool // see forTerminal
	isBrief     bool // see Brief
}

// End says how a training ended.
type End string

// The ways in which a training ends.
const (
	Running  End = ""
	Finished End = "finished" // after all planned rounds, or once the loss has settled
	Early    End = "early"    // by early stopping
	Stopped  End = "stopped"  // by a person, or by a failure
)

// MayEndEarly reports whether the training can end by itself before its planned rounds.
func (r Report) MayEndEarly() bool { return r.MaySettle || r.Rule.Patience > 0 }

// Absence is a run of training rounds whose sums lack one hospital's update.
type Absence struct {
	Hospital string `json:"hospital"`
	From     int    `json:"from"`
	To       int    `json:"to"` // inclusive
}

// Cause says why a hospital was missing from a run of training rounds.
type Cause struct {
	Hospital string `json:"hospital"`
	From     int    `json:"from"`
	To       int    `json:"to"` // inclusive
	Reason   string `json:"reason"`
}

// Own is the joint model's curve on one hospital's test examples. It lacks the rounds in which the hospital was offline.
type Own struct {
	Hospital string  `json:"hospital"`
	Points   []Point `json:"points"`

	// Alone holds the metrics, on the same examples, of a model that has learned from this hospital's patients only.
	Alone map[string]float64 `json:"alone,omitempty"`
	// Comparison is set for a finished network of a binary outcome.
	Comparison *Comparison `json:"comparison,omitempty"`
	// Events is set for a finished private model of a survival time.
	Events *Events `json:"events,omitempty"`
}

// MarshalJSON adds the report's Underserved and its Text, so that clients show it in the same words.
func (r Report) MarshalJSON() ([]byte, error) {
	// This type lacks the method, which would otherwise call itself.
	type fields Report
	return json.Marshal(struct {
		fields
		Underserved []string `json:"underserved,omitempty"`
		Text        string   `json:"text"`
	}{fields(r), r.Underserved(), r.Text()})
}

// Joint returns the report without anything that depends on one hospital's patients.
func (r Report) Joint() Report {
	r.Own = []Own{}
	r.AwaitsAlone = false
	r.Causes = nil
	r.Reasons = nil
	r.Clipped = nil
	r.LeftOut = nil
	r.Remarks = nil
	return r
}

// Since returns the report without the points before a round.
func (r Report) Since(round int) Report {
	r.Points = from(r.Points, round)
	r.Own = slices.Clone(r.Own)
	for i := range r.Own {
		r.Own[i].Points = from(r.Own[i].Points, round)
	}
	return r
}

// AddAbsence notes a run of rounds without a hospital. first and last are the rounds of training among them, or 0 if there are
// none. toEnd says that the run includes the latest round of the study, which in a complete training is the test.
func (r *Report) AddAbsence(hospital string, first, last int, toEnd bool) {
	if last = min(last, r.Round()); first > 0 && first <= last {
		r.Absences = append(r.Absences, Absence{Hospital: hospital, From: first, To: last})
	}
	if toEnd && len(r.Metrics)+len(r.Estimated) > 0 && (r.End == Finished || r.End == Early) {
		r.Untested = append(r.Untested, hospital)
	}
}

// Explain sets Causes and Reasons from what a hospital has observed, as far as that falls within the report's absences.
func (r *Report) Explain(observed []Cause) {
	unexplained := map[string]int{} // by hospital
	reasons := map[string][]string{}
	for _, a := range r.absences() {
		unexplained[a.Hospital] += a.To - a.From + 1
		for _, c := range observed {
			if c.From, c.To = max(c.From, a.From), min(c.To, a.To); c.Hospital == a.Hospital && c.From <= c.To {
				r.Causes = append(r.Causes, c)
				reasons[c.Hospital] = words.Add(reasons[c.Hospital], c.Reason)
				unexplained[c.Hospital] -= c.To - c.From + 1
			}
		}
	}

	for hospital, all := range reasons {
		if len(all) == 1 && unexplained[hospital] == 0 {
			if r.Reasons == nil {
				r.Reasons = map[string]string{}
			}
			r.Reasons[hospital] = all[0]
		}
	}
}

// Missing returns the hospitals whose updates the sum of a round lacks.
func (r Report) Missing(round int) (hospitals []string) {
	for _, a := range r.absences() {
		if a.From <= round && round <= a.To {
			hospitals = append(hospitals, a.Hospital)
		}
	}
	return hospitals
}

// absences returns the absences within this training's rounds. Those of a study with several networks may reach further.
func (r Report) absences() (all []Absence) {
	for _, a := range r.Absences {
		if a.To = min(a.To, r.Round()); a.From <= a.To {
			all = append(all, a)
		}
	}
	return all
}

// shown returns the point whose figures describe the result: that of the chosen round or, if the training stopped before that
// model was evaluated, the latest one with test metrics.
func (r Report) shown() (Point, bool) {
	for _, p := range slices.Backward(r.Points) {
		if p.Round <= r.Chosen && (len(p.Metrics) > 0 || r.Estimated != nil && r.End == Finished) {
			return p, true
		}
	}
	return Point{}, false
}

// from returns the points from a round on.
func from(points []Point, round int) []Point {
	at, _ := slices.BinarySearchFunc(points, round, func(p Point, round int) int { return p.Round - round })
	return points[at:]
}

// At returns the point of a round, or a point without metrics.
func At(points []Point, round int) Point {
	if rest := from(points, round); len(rest) > 0 && rest[0].Round == round {
		return rest[0]
	}
	return Point{Round: round}
}
