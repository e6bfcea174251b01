package effects

import (
	"math"
	"slices"
	"strconv"
	"time"

	"consilium/internal/base/words"
	"consilium/model/table"
)

// maxNamed is the number of inputs that a terminal names.
const maxNamed = 5

// Strongest returns a line that names the strongest inputs, or "" if no input changes the prediction.
func (e *Effects) Strongest() string {
	var names []string
	for _, in := range e.Inputs[:min(len(e.Inputs), maxNamed)] {
		switch {
		case in.Size > 2*in.sizeOfValues: // a missing value lies further from the others than they do from each other
			names = append(names, "whether "+in.Variable.Name+" is missing")
		case in.Size > 0:
			names = append(names, in.Variable.Name)
		}
	}

	if names == nil {
		return ""
	}
	return "Strongest " + words.Plural(len(names), "input") + ": " + words.And(names) + ".\n"
}

// CSV returns a row for each input, value and class. A missing value is empty, and so is a prediction that the model does not give.
func (e *Effects) CSV() string {
	classes := e.model.Network.Levels
	if classes == nil {
		classes = []string{e.model.Outcome.Level}
	}

	rows := [][]string{{"input", "value", "unit", "joined", "class", "prediction"}}
	for _, in := range e.Inputs {
		for _, p := range slices.Concat(in.Points, in.Apart) {
			for i, y := range p.Predictions {
				value := in.formatValue(p.Value)
				rows = append(rows, []string{in.Variable.Name, value, in.Variable.Unit, strconv.FormatBool(p.IsJoined), classes[i], formatCell(y)})
			}
		}
	}
	return words.CSV(rows)
}

// formatValue writes a value as a table has it.
func (in Input) formatValue(x float64) string {
	switch {
	case table.IsUnlisted(x):
		return "any other text"
	case math.IsNaN(x):
		return ""
	case in.Variable.Levels != nil:
		return in.Variable.Levels[int(x)]
	case in.Variable.Date:
		return time.Unix(0, 0).UTC().AddDate(0, 0, int(math.Round(x))).Format(time.DateOnly)
	}
	return formatCell(x)
}

// formatCell drops the last digits, which depend on the processor.
func formatCell(x float64) string {
	switch {
	case math.IsNaN(x):
		return ""
	case x == 0: // of either sign
		return "0"
	}
	return strconv.FormatFloat(x, 'g', 10, 64)
}
