// Package validation scores the predictions of an nnet or a coxph against the outcomes in the same file, as a hospital does to validate
// a model on new patients.
package validation

import (
	"errors"
	"fmt"
	"math"

	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/nnetcall"
	"consilium/model/table"
)

const caution = "Patients on whom the model was trained flatter these figures."

// Score is the field score of predict --json. It has either a reason, or the figures of one kind of outcome.
type Score struct {
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"` // why there are no figures
	Rows    int    `json:"rows,omitempty"`   // with both an outcome and a prediction
	Stray   int    `json:"stray,omitempty"`  // rows that are left out, since their cell is no value of the outcome
	*Calibration
	*Binary
	*Survival
	*Numeric
	Caution string `json:"caution,omitempty"`

	headers []string // of its columns, if they differ from its names
}

// Calibration says whether the risks of a binary or a survival outcome are right.
type Calibration struct {
	Event    string        `json:"event"` // the value that counts as the event
	NonEvent string        `json:"non_event"`
	Observed int           `json:"observed"`
	Expected float64       `json:"expected,omitzero"` // 0 for a survival model without a baseline hazard
	Slope    result.Number `json:"calibration_slope"` // NaN if the risks are all equal, or separate the outcomes
}

// Binary has the discrimination of predicted risks.
type Binary struct {
	AUC      float64   `json:"auc"`
	Interval []float64 `json:"auc.conf.int,omitempty"` // at 95 %; nil if a patient has several rows
}

// Numeric has the errors of predicted numbers.
type Numeric struct {
	MSE      result.Number `json:"mse"`
	RMSE     result.Number `json:"rmse"`
	RSquared result.Number `json:"r.squared"` // against the mean of these rows; not finite if they are all equal
}

// Covers reports whether a model can be scored: an nnet of a binary, numeric or survival outcome, or a coxph.
func Covers(m *fitted.Model) bool {
	if m.Scale == fitted.Hazard {
		return survivalFormula(m) != nil
	}
	return m.Network != nil && (m.Scale == fitted.Probability || m.Scale == fitted.Value)
}

// MayCover reports whether a question is of a kind whose models [Covers] may accept.
func MayCover(question string) bool {
	call, _ := analysis.Parse(question)
	_, isNetwork := nnetcall.Read(question)
	return isNetwork || call.Text == "coxph"
}

// NameOutcome returns the outcome of a model that [Covers] accepts, such as died or Surv(days, died).
func NameOutcome(m *fitted.Model) string {
	if m.Scale == fitted.Hazard {
		return describeSurv(survivalFormula(m).Args[0])
	}
	return m.Outcome.Variable
}

// Of scores the results of [fitted.Model.Predict] for the rows of a file, whose columns in unused the model has not read. With a time, it
// also scores a survival model's risks up to then. It returns nil if the file has no outcomes, or unless it [Covers] the model.
func Of(m *fitted.Model, layout *table.Layout, unused []string, mapping table.Mapping, predictions []float64, time *float64) *Score {
	if !Covers(m) {
		return nil
	}

	f := file{outcome: OutcomeOf(m), unit: m.Outcome.Unit, isBinary: m.Scale != fitted.Value, model: m, layout: layout, unused: unused,
		mapping: mapping}
	s := &Score{Outcome: NameOutcome(m)}
	read := f.findAndRead
	if m.Scale == fitted.Hazard {
		read = f.readSurvival
	}

	found, headers, err := read()
	if errors.Is(err, errAbsent) {
		return nil
	}
	s.headers = headers
	if err == nil {
		err = s.compute(found, predictions, m, time)
	}
	if err != nil {
		s.Reason = err.Error()
	}
	return s
}

func (s *Score) compute(found outcomes, predictions []float64, m *fitted.Model, time *float64) error {
	if len(found.values) != len(predictions) {
		return errOtherRows
	}

	countPatients := func(y float64) int {
		return found.read.CountPatients(func(row int) bool { return found.values[row] == y && !math.IsNaN(predictions[row]) })
	}
	with, without := countPatients(1), countPatients(0)
	repeats := found.read.CountPatients(nil) < found.read.Rows

	observed, times, predicted := found.values[:0], found.times[:0], make([]float64, 0, len(predictions))
	for row, y := range found.values {
		if math.IsNaN(y + predictions[row]) {
			continue
		}
		observed = append(observed, y)
		predicted = append(predicted, predictions[row])
		if found.times != nil {
			times = append(times, found.times[row])
		}
	}

	// The minimum also keeps a text that describes a single patient from being named as a class.
	switch {
	case len(observed) < result.MinCount:
		return fmt.Errorf("fewer than %d rows have both an outcome and a prediction", result.MinCount)
	case found.event == "":
		s.Numeric = measureErrors(observed, predicted)
	case with == 0:
		return fmt.Errorf("no row has the event (%s); if the file spells it otherwise, recode it in a table.toml", m.Outcome)
	case min(with, without) < result.MinCount:
		return fmt.Errorf("it needs %d patients with the event, and as many without", result.MinCount)
	case times != nil:
		calibration, survival := newCohort(times, observed, predicted).score(m.Baseline, time)
		if math.IsNaN(survival.Concordance) {
			return errors.New("no patient was followed beyond another's event")
		}
		if s.Calibration, s.Survival = calibration, survival; repeats {
			s.ConcordanceInterval = nil
		}
	default:
		s.Calibration = &Calibration{Observed: int(sum(observed)), Expected: sum(predicted)}
		s.Slope = result.Number(calibrationSlope(observed, predicted))
		s.Binary = &Binary{}
		if s.AUC, s.Interval = deLong(observed, predicted); repeats {
			s.Interval = nil
		}
	}

	if s.Calibration != nil {
		s.Event, s.NonEvent = found.event, found.nonEvent
	}
	s.Rows = len(observed)
	s.Stray = found.stray
	s.Caution = caution
	return nil
}

// Text returns the score for a terminal.
func (s *Score) Text() string {
	outcome := words.Printable(s.Outcome)
	for _, header := range s.headers {
		outcome += fmt.Sprintf(" (column %q)", header)
	}
	if s.Reason != "" {
		return fmt.Sprintf("The predictions are not scored against %s: %s.", outcome, words.Printable(s.Reason))
	}

	head := fmt.Sprintf("Scored against %s in %s", outcome, words.Count(s.Rows, "row"))
	if s.Stray > 0 {
		head += fmt.Sprintf(" (without %s with another value)", words.Count(s.Stray, "row"))
	}
	if s.Numeric != nil {
		return fmt.Sprintf("%s: root mean squared error %s, R² %s.\n%s", head, words.Significant(float64(s.RMSE), 3), twoDecimals(s.RSquared), s.Caution)
	}

	head += fmt.Sprintf(", where %q counts as the event and %q as none:", s.Event, s.NonEvent)
	events := words.Count(s.Observed, "event") + " observed"
	if s.Expected > 0 {
		events += fmt.Sprintf(" and %.1f expected", s.Expected)
	}
	slope := "calibration slope " + twoDecimals(s.Slope) + explainSlope(float64(s.Slope))
	if s.Survival != nil {
		return fmt.Sprintf("%s\n%s\n%s", head, s.describe(events, slope), s.Caution)
	}
	return fmt.Sprintf("%s\nAUC %.2f (%s), %s, %s.\n%s", head, s.AUC, describeInterval(s.Interval), events, slope, s.Caution)
}

func describeInterval(interval []float64) string {
	if interval == nil {
		return "no interval, since some patients have several rows"
	}
	return fmt.Sprintf("95 %% interval %.2f to %.2f", interval[0], interval[1])
}

// explainSlope says what a calibration slope means if it is far from 1, and returns "" otherwise.
func explainSlope(slope float64) string {
	switch {
	case slope > 1.25:
		return " (the risks are too moderate)"
	case slope <= 0:
		return " (higher risks do not have more events)"
	case slope < 0.8:
		return " (the risks are too extreme)"
	}
	return ""
}

func twoDecimals(x result.Number) string {
	if math.IsNaN(float64(x)) || math.IsInf(float64(x), 0) {
		return "undefined"
	}
	return fmt.Sprintf("%.2f", float64(x))
}
