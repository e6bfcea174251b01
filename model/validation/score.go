// Package validation scores an nnet's predictions against the outcomes in the same file, as a hospital does to validate a model on new
// patients.
package validation

import (
	"errors"
	"fmt"
	"math"
	"slices"

	"consilium/internal/base/words"
	"consilium/model/analysis/result"
	"consilium/model/fitted"
	"consilium/model/table"
)

const caution = "Patients on whom the model was trained flatter these figures."

// Score is the field score of predict --json. It has either a reason, or the figures of one kind of outcome.
type Score struct {
	Outcome string `json:"outcome"`
	Reason  string `json:"reason,omitempty"` // why there are no figures
	Rows    int    `json:"rows,omitempty"`   // with both an outcome and a prediction
	Stray   int    `json:"stray,omitempty"`  // rows that are left out, since their cell is no value of the outcome
	*Binary
	*Numeric
	Caution string `json:"caution,omitempty"`

	headers []string // of its columns, if they differ from its names
}

// Binary has the discrimination and the calibration of predicted risks.
type Binary struct {
	Event    string        `json:"event"` // the value that counts as the event
	NonEvent string        `json:"non_event"`
	AUC      float64       `json:"auc"`
	Interval []float64     `json:"auc.conf.int,omitempty"` // at 95 %; nil if a patient has several rows
	Observed int           `json:"observed"`
	Expected float64       `json:"expected"`
	Slope    result.Number `json:"calibration_slope"` // NaN if the risks are all equal, or separate the outcomes
}

// Numeric has the errors of predicted numbers.
type Numeric struct {
	MSE      result.Number `json:"mse"`
	RMSE     result.Number `json:"rmse"`
	RSquared result.Number `json:"r.squared"` // against the mean of these rows; not finite if they are all equal
}

// Of scores the predictions for the rows of a file, whose columns in unused the model has not read. It returns nil if the file has no
// outcomes, or if the model is no nnet of a binary or numeric outcome.
func Of(m *fitted.Model, layout *table.Layout, unused []string, mapping table.Mapping, predictions []float64) *Score {
	if m.Network == nil || m.Scale != fitted.Probability && m.Scale != fitted.Value {
		return nil
	}

	known := &table.Dictionary{Variables: slices.Clone(m.Dictionary.Variables)}
	for _, name := range OutcomeOf(m).Names() {
		known.Variables = append(known.Variables, table.Variable{Name: name})
	}
	f := file{m, layout, unused, *mapping.KeyedBy(known)}
	var found outcomes
	headers, err := f.findColumns()
	if err == nil {
		found, err = f.readOutcomes()
	}
	if errors.Is(err, errAbsent) {
		return nil
	}
	s := &Score{Outcome: m.Outcome.Variable, headers: headers}
	if err == nil {
		err = s.compute(found, predictions, m.Outcome)
	}
	if err != nil {
		s.Reason = err.Error()
	}
	return s
}

func (s *Score) compute(found outcomes, predictions []float64, event fitted.Outcome) error {
	if len(found.values) != len(predictions) {
		return errors.New("its column changes which rows are read as patients")
	}

	observed, predicted := found.values[:0], make([]float64, 0, len(predictions))
	for row, y := range found.values {
		if !math.IsNaN(y + predictions[row]) {
			observed = append(observed, y)
			predicted = append(predicted, predictions[row])
		}
	}

	// The minimum also keeps a text that describes a single patient from being named as a class.
	switch events := int(sum(observed)); {
	case len(observed) < result.MinCount:
		return fmt.Errorf("fewer than %d rows have both an outcome and a prediction", result.MinCount)
	case found.event == "":
		s.Numeric = measureErrors(observed, predicted)
	case events == 0:
		return fmt.Errorf("no row has the event (%s); if the file spells it otherwise, recode it in a table.toml", event)
	case min(events, len(observed)-events) < result.MinCount:
		return fmt.Errorf("it needs %d rows with the event, and as many without", result.MinCount)
	default:
		s.Binary = &Binary{Event: found.event, NonEvent: found.nonEvent, Observed: events, Expected: sum(predicted)}
		s.Slope = result.Number(calibrationSlope(observed, predicted))
		if s.AUC, s.Interval = deLong(observed, predicted); found.repeats {
			s.Interval = nil
		}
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

	interval := "no interval, since some patients have several rows"
	if s.Interval != nil {
		interval = fmt.Sprintf("95 %% interval %.2f to %.2f", s.Interval[0], s.Interval[1])
	}
	return fmt.Sprintf("%s, where %q counts as the event and %q as none:\nAUC %.2f (%s), %s observed and %.1f expected, calibration slope %s%s.\n%s",
		head, s.Event, s.NonEvent, s.AUC, interval, words.Count(s.Observed, "event"), s.Expected, twoDecimals(s.Slope),
		explainSlope(float64(s.Slope)), s.Caution)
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
