package fitted

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"math"
	"slices"
	"strconv"

	"consilium/internal/base/strict"
	"consilium/model/formula"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Model predicts an outcome from a patient's variables. Its JSON is the model file that users keep, so its fields must not change.
type Model struct {
	// Formula and Predicts describe the fields below for people, and are made from them.
	Formula  string `json:"formula"`
	Predicts string `json:"predicts"`

	Study      string `json:"study,omitempty"`
	Title      string `json:"title,omitempty"`
	Question   string `json:"question"`
	Date       string `json:"date,omitempty"`       // when the file was written; only up to release 0.18.0
	Population string `json:"population,omitempty"` // the condition for patients to be in the study
	Hospitals  int    `json:"hospitals"`
	Patients   int    `json:"patients"`

	Privacy *privacy.Guarantee `json:"privacy,omitempty"` // nil for a model without noise, and up to release 0.17.0

	Scale        Scale         `json:"scale"`
	Outcome      Outcome       `json:"outcome"`
	Coefficients []Coefficient `json:"coefficients,omitempty"`
	Offset       *Factor       `json:"offset,omitempty"`   // is added to the score without a coefficient
	Network      *Network      `json:"network,omitempty"`  // instead of coefficients
	Baseline     *Baseline     `json:"baseline,omitempty"` // of a Cox model that has one for all patients

	// Dictionary has the variables that the model needs, with their units, ranges and levels. The model predicts nothing outside
	// these ranges.
	Dictionary *table.Dictionary `json:"dictionary"`
}

// Scale says what the score means. The score is the sum of coefficients times columns, or a network's output.
type Scale string

const (
	Probability Scale = "probability"  // the score is its log-odds
	Count       Scale = "count"        // the score is the logarithm of the expected one
	Value       Scale = "value"        // the score is the expected value itself
	Hazard      Scale = "hazard ratio" // the score is the logarithm; the average patient has 1
	Class       Scale = "class"        // a network has a score for each level, and their softmax are the probabilities
)

// Outcome is the predicted variable, with its unit, or the level whose probability is predicted.
type Outcome struct {
	Variable string `json:"variable"`
	Level    string `json:"level,omitempty"`
	Unit     string `json:"unit,omitempty"`
}

// Column is a product of factors. Without factors it is 1.
type Column struct {
	Name    string   `json:"name"`
	Factors []Factor `json:"factors,omitempty"`
}

// Factor is a number, a function of a number, or an indicator: 1 for patients with a level and 0 for others. A number's level is a [Heap].
type Factor struct {
	Variable string  `json:"variable"`
	Level    string  `json:"level,omitempty"`
	Function string  `json:"function,omitempty"` // log, sqrt, ns, or for an indicator is.na or unlisted
	Spline   *Spline `json:"spline,omitempty"`   // if the function is ns
}

// Heap returns the indicator of one value of a number. A network that has it gives that value the centre of the number's own column.
func Heap(variable string, value float64) Factor {
	return Factor{Variable: variable, Level: strconv.FormatFloat(value, 'f', -1, 64)}
}

// heap returns the value that a number's factor indicates, and reports whether there is one.
func (f Factor) heap() (float64, bool) {
	value, err := strconv.ParseFloat(f.Level, 64)
	return value, err == nil
}

func (f Factor) indicatesGap() bool { return f.Function == table.ImputeIndicator }

func (f Factor) isIndicator() bool {
	return f.Level != "" || f.indicatesGap() || f.Function == table.UnlistedIndicator
}

// Coefficient is a column's weight. It is null where the study had no patients whose column is not 0, or all of them had the same
// outcome.
type Coefficient struct {
	Column
	Estimate *float64 `json:"estimate"`
}

// functions are those that a factor can apply.
var functions = map[string]func(float64) float64{"log": math.Log, "sqrt": math.Sqrt}

// MaxFile limits the text of a model, in bytes. The largest network has a million weights, of up to 33 bytes each.
const MaxFile = 40_000_000

// Read reads the text of a model. It refuses unknown fields, which could change the prediction.
func Read(data []byte) (*Model, error) {
	m := &Model{}
	decoder := json.NewDecoder(bytes.NewReader(data))
	decoder.DisallowUnknownFields()
	err := decoder.Decode(m)
	if err == nil {
		if _, more := decoder.Token(); !errors.Is(more, io.EOF) {
			err = errors.New("there is more text after the end of its JSON document")
		}
	}
	if err == nil {
		err = m.check()
	}
	if err != nil {
		return nil, fmt.Errorf("not a model that this program can use: %w", err)
	}
	m.Describe()
	return m, nil
}

// Text returns the model's JSON, indented for people.
func (m *Model) Text() ([]byte, error) {
	var b bytes.Buffer
	encoder := json.NewEncoder(&b)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err := encoder.Encode(m)
	return b.Bytes(), err
}

// check refuses a model whose parts do not fit together.
func (m *Model) check() error {
	scales := []string{string(Probability), string(Count), string(Value), string(Hazard), string(Class)}
	switch {
	case !slices.Contains(scales, string(m.Scale)):
		return unknown("scale", string(m.Scale), scales)
	case m.Dictionary == nil:
		return errors.New("its dictionary is missing")
	case (len(m.Coefficients) > 0) == (m.Network != nil):
		return errors.New("it must have either coefficients or a network, but not both")
	case (m.Scale == Class) != (m.Network != nil && len(m.Network.Levels) > 0):
		return fmt.Errorf("the scale %q needs a network with levels, and no other scale may have one", Class)
	}
	if m.Network != nil {
		if err := m.Network.check(m.Dictionary); err != nil {
			return fmt.Errorf("network: %w", err)
		}
	}
	if m.Baseline != nil {
		if err := m.Baseline.check(m.Scale); err != nil {
			return fmt.Errorf("baseline: %w", err)
		}
	}
	if _, err := formula.Parse(m.Population); err != nil && m.Population != "" {
		return fmt.Errorf("population: %w", err)
	}

	for _, f := range m.factors() {
		if err := m.checkFactor(f); err != nil {
			return err
		}
	}
	return nil
}

func (m *Model) checkFactor(f Factor) error {
	v := m.Dictionary.Find(f.Variable)
	value, isNumber := f.heap()
	isOpen := m.Network != nil && m.Offset == nil && m.Network.OpenLevels
	switch {
	case v == nil:
		var names []string
		for _, v := range m.Dictionary.Variables {
			names = append(names, v.Name)
		}
		return unknown("variable", f.Variable, names)
	case m.Network != nil && m.Offset == nil && f == Factor{Variable: f.Variable, Function: table.ImputeIndicator}:
	case isOpen && v.Levels != nil && f == Factor{Variable: f.Variable, Function: table.UnlistedIndicator}:
	case isOpen && v.Levels == nil && isNumber && f == Heap(f.Variable, value):
	case v.Levels != nil && !slices.Contains(v.Levels, f.Level):
		return unknown("level of "+v.Name, f.Level, v.Levels)
	case v.Levels == nil && f.Level != "" || v.Levels != nil && f.Function != "":
		return fmt.Errorf("%s: only a category can have a level, and only a number can have a function", v.Name)
	case (f.Function == "ns") != (f.Spline != nil):
		return fmt.Errorf("%s: the function ns needs a spline, and no other function may have one", v.Name)
	case f.Spline != nil:
		return f.Spline.check()
	case f.Function != "" && functions[f.Function] == nil:
		return unknown("function", f.Function, []string{"log", "sqrt", "ns"})
	}
	return nil
}

func unknown(what, name string, known []string) error {
	return fmt.Errorf("unknown %s %q%s", what, name, strict.DidYouMean(name, known))
}

// columns returns those of the coefficients, or of the network.
func (m *Model) columns() (columns []Column) {
	for _, c := range m.Coefficients {
		columns = append(columns, c.Column)
	}
	if m.Network != nil {
		for _, c := range m.Network.Columns {
			columns = append(columns, c.Column)
		}
	}
	return columns
}

// factors returns all factors of the model.
func (m *Model) factors() (factors []Factor) {
	for _, c := range m.columns() {
		factors = append(factors, c.Factors...)
	}
	if m.Offset != nil {
		factors = append(factors, *m.Offset)
	}
	return factors
}

// Variables returns the names of the variables that a patient needs, in the order of the dictionary.
func (m *Model) Variables() (names []string) {
	factors := m.factors()
	for _, v := range m.Dictionary.Variables {
		if slices.ContainsFunc(factors, func(f Factor) bool { return f.Variable == v.Name }) {
			names = append(names, v.Name)
		}
	}
	return names
}
