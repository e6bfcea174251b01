package modelcmd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/fitted"
	"consilium/model/localfit"
	"consilium/model/outofrange"
	"consilium/model/table"
	"consilium/model/validation"
	"consilium/node/trainer"
)

type predictFlags struct {
	modelChoice
	patients string
	out      string
	program  string   // the command that trained the model in a demo
	time     *float64 // nil: the hazard ratio, and not a risk
	clip     bool
	mapping  string
	encoding string
	typed    string // the flags, each after a blank

	mappingWarning  string // that the mapping of the last import does not apply
	hasUnclearUnits bool   // the patients may need that mapping all the same
}

// predictReport is the result of predict.
type predictReport struct {
	Predicts    string            `json:"predicts"`
	Formula     string            `json:"formula"`
	Patients    int               `json:"patients"`
	Predicted   int               `json:"predicted"`   // patients who have a prediction
	Missing     []table.Missing   `json:"missing"`     // patients with a variable missing or out of range
	Outside     int               `json:"outside"`     // patients who do not belong to the study's population
	Predictions []analysis.Number `json:"predictions"` // one for each row of the file, in order; null: none
	// Low and High bound each prediction where a risk is interpolated.
	Low      []analysis.Number `json:"bound.low,omitempty"`
	High     []analysis.Number `json:"bound.high,omitempty"`
	Clipped  []bool            `json:"clipped,omitempty"`  // with --clip, for each row: its prediction rests on a clipped value
	Replaced []bool            `json:"replaced,omitempty"` // for each row: its prediction rests on a replaced value, or on an unclear unit
	Warnings []string          `json:"warnings,omitempty"`
	// With more than two classes, a prediction is the index of the most probable of the Levels, from 0.
	Levels        []string            `json:"levels,omitempty"`
	Probabilities [][]analysis.Number `json:"probabilities,omitempty"` // for each level, of each row
	File          string              `json:"file,omitempty"`

	Score *validation.Score `json:"score,omitempty"` // of a network, if the file has its outcome
}

// NewPredict returns the command `predict`.
func NewPredict(a *cli.App) *cobra.Command {
	f := &predictFlags{}
	time := 0.
	cmd := &cobra.Command{
		Use:   "predict FILE",
		Short: "Apply a fitted model to new patients",
		Long: "Writes the rows of FILE with a further column, prediction: a probability, an expected value, a\n" +
			"hazard ratio against the average patient, or a class with the probability of each. The file is read\n" +
			"by the home's mapping, as in `data add`, and needs only the model's variables. A row with a value out\n" +
			"of range, an unknown level or a text such as >10 gets no prediction, and is counted. The same holds\n" +
			"for a missing value, unless the model was trained to accept those. A model of --outcome replaces\n" +
			"such values instead, and marks their rows in a column replaced. Nothing leaves this machine.\n" +
			"If FILE also has the binary or numeric outcome of an nnet, the predictions are scored against it.\n" +
			"The last import's mapping is skipped if FILE's names, levels or decimal marks show that it needs none.\n" +
			"With - as FILE, the rows come from standard input under the dictionary's names.",
		Example: "  hospital-node predict --home north --study readmission-30d new.csv --out scored.csv\n" +
			"  hospital-node predict --model readmission.json new.csv\n" +
			"  hospital-node predict --model out --program 'python3 train.py' new.csv\n" +
			"  hospital-node predict --model survival.json --time 365 new.csv",
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return cli.BadInput(errors.New("name one file with new patients: a CSV file, or a table.toml that says how to read one"))
			}
			return nil
		},
		RunE: a.Reports(func(cmd *cobra.Command, args []string) (any, error) {
			f.patients = args[0]
			cmd.Flags().Visit(func(flag *pflag.Flag) { f.typed += " --" + flag.Name + "=" + words.Shell(flag.Value.String()) })
			if cmd.Flags().Changed("time") {
				f.time = &time
			}
			if _, trained := f.trainedFolder(); !trained || f.file == "" {
				// The environment may name a program for demo's sake.
				if flag := cmd.Flags().Lookup("program"); flag.Changed && flag.Annotations[cli.EnvAnnotation] == nil {
					return nil, cli.BadInput(errors.New("--program needs --model DIR, the folder that demo --program --out DIR has written"))
				}
			}
			return runPredict(cmd.Context(), a, f)
		}),
	}
	f.define(cmd)
	cmd.Flags().Lookup("model").Usage = "a model's JSON file from model export, or the folder of demo --out"
	cmd.Flags().StringVar(&f.program, "program", "", "with the folder of a program's demo: the command that trained the model, as for demo")
	cmd.Flags().StringVar(&f.out, "out", "", "file for the rows with their predictions (default: standard output)")
	cmd.Flags().StringVar(&f.mapping, "mapping", "", "the table.toml by which FILE is read, instead of the home's mapping")
	cli.EncodingFlag(cmd, &f.encoding)
	cmd.Flags().Float64Var(&time, "time", 0, "for a Cox model without strata: predict the risk of the event up to this time")
	cmd.Flags().BoolVar(&f.clip, "clip", false, "score a value out of range as the nearer end of the range, and mark its row in a column clipped")
	return cmd
}

func runPredict(ctx context.Context, a *cli.App, f *predictFlags) (*predictReport, error) {
	r, rows, err := predict(ctx, a, f)
	if err == nil && f.mappingWarning != "" {
		r.Warnings = append(r.Warnings, f.mappingWarning)
	}
	if err == nil && f.out != "" {
		r.File = f.out
		err = cli.WriteOutput(f.out, rows, 0o600)
	} else if err == nil {
		a.PrintVerbatim(string(rows))
	}
	return r, err
}

// predict returns the report, and the rows with their predictions.
func predict(ctx context.Context, a *cli.App, f *predictFlags) (*predictReport, []byte, error) {
	f.resolve(ctx, a)

	// A model that a program has trained predicts by running that program, which is not allowed over ssh.
	if folder, trained := f.trainedFolder(); trained && a.Remote {
		return nil, nil, &cli.NotAllowedError{Person: "Whoever asks", Typed: "predict", Why: errors.New("this model was trained by a custom program")}
	} else if trained && f.time != nil {
		return nil, nil, cli.BadInput(errors.New("--time is for a Cox model, and a program trained this one: leave it out"))
	} else if trained {
		return predictByProgram(ctx, a, f, folder)
	}

	m, err := f.read()
	if err != nil {
		return nil, nil, cli.BadInput(err)
	}
	mapping, data, err := f.load(ctx, a, m.Dictionary, neededVariables(m))
	if err != nil {
		return nil, nil, cli.BadInput(err)
	}
	patients, err := readNewPatients(data, *mapping, m.Dictionary, neededVariables(m), f.clip)
	if err == nil && m.Network != nil && m.Network.Tolerant {
		err = patients.readTolerantly(data, *mapping, m)
	}
	if err == nil {
		err = patients.report.Err()
	}
	if err != nil {
		return nil, nil, cli.BadInput(err)
	}

	patients.hasUnclearUnits = f.hasUnclearUnits
	values := m.Predict(patients.Table)
	r := &predictReport{
		Predicts: m.Predicts,
		Formula:  m.Formula,
		Patients: patients.Rows,
		Missing:  patients.report.Missing,
	}

	// With --time, a Cox model's absolute risk replaces its hazard ratio. It has bounds if the baseline hazard is known only at the
	// ends of intervals.
	var bounds []table.NewColumn
	if f.time != nil {
		if values, err = m.Risk(patients.Table, *f.time); err != nil {
			return nil, nil, cli.BadInput(fmt.Errorf("--time %v: %w", *f.time, err))
		}
		if low, high := m.RiskBounds(patients.Table, *f.time); low != nil {
			bounds = []table.NewColumn{{Name: "bound_low", Values: low}, {Name: "bound_high", Values: high}}
		}

		r.Predicts = fmt.Sprintf("probability of %s up to %s = %v", m.Outcome, m.Baseline.Variable, *f.time)
		r.Warnings = m.RiskWarnings(*f.time)
		if m.Baseline.Competing {
			r.Predicts = fmt.Sprintf("net risk of %s up to %s = %v, as if no other event could come first", m.Outcome, m.Baseline.Variable, *f.time)
		}
	}

	predictions := trainer.Predictions{Values: values}
	if m.Scale == fitted.Class {
		// The model gives the probabilities by patient, and the columns need them by class.
		predictions.Classes = m.Network.Levels
		predictions.Probabilities = make([][]float64, len(m.Network.Levels))
		for _, ofPatient := range m.Probabilities(patients.Table) {
			for class, p := range ofPatient {
				predictions.Probabilities[class] = append(predictions.Probabilities[class], p)
			}
		}
	}

	outside := m.Outside(patients.forPopulation())
	rows, err := r.fill(patients, outside, predictions, bounds...)
	if err != nil {
		return nil, nil, err
	}

	for _, is := range outside {
		if is {
			r.Outside++
		}
	}
	if m.Network != nil && !m.Network.Tolerant {
		r.Warnings = append(r.Warnings, patients.joinedWarnings(m.Network.Joined)...)
	} else if m.Network != nil {
		r.Warnings = append(r.Warnings, patients.receivingWarnings(m.Network)...)
	}
	r.printSummary(a, m, patients, values, outside != nil)
	r.warnOfInvalidValues(a, patients, values)
	r.warnOfOtherScales(a, m, patients)

	if r.Score = validation.Of(m, data, *mapping, values); r.Score != nil {
		a.Progressf("%s", r.Score.Text())
	}
	return r, rows, nil
}

// warnOfOtherScales names a network's inputs that lie far from its centres. It does not replace [newPatients.describeLargerUnits], since
// the rounded centre of a skewed input can be 0, and skips what that has named.
func (r *predictReport) warnOfOtherScales(a *cli.App, m *fitted.Model, patients *newPatients) {
	if m.Network == nil {
		return
	}
	for _, f := range localfit.Scales(m, patients.Table) {
		if !m.Network.Tolerant || !outofrange.IsAtBottom(patients.Table, f.Input) {
			a.Warnf("%s", f.Text)
			r.Warnings = append(r.Warnings, f.Text)
		}
	}
}

// fill enters the predictions into the report, one for each row of the file, and returns the file's rows with the new columns. bounds
// is empty, or a column of lower and one of upper bounds. The predictions that [newPatients.withhold] refuses become NaN, in p too.
func (r *predictReport) fill(patients *newPatients, outside []bool, p trainer.Predictions, bounds ...table.NewColumn) ([]byte, error) {
	columns := []table.NewColumn{{Name: "prediction", Values: p.Values, Levels: p.Classes}}
	for i, class := range p.Classes {
		columns = append(columns, table.NewColumn{Name: "probability_" + class, Values: p.Probabilities[i]})
	}

	columns = append(columns, bounds...)
	patients.withhold(columns, outside)
	r.Predicted = len(p.Values) - table.CountValues(p.Values, math.IsNaN)

	layout := patients.layout
	listed := make([][]analysis.Number, len(columns))
	for i, column := range columns {
		byRow, err := layout.Spread(column.Values)
		if err != nil {
			return nil, err
		}
		listed[i] = make([]analysis.Number, len(byRow))
		for row, x := range byRow {
			listed[i][row] = analysis.Number(x)
		}
	}

	r.Predictions = listed[0]
	r.Levels = p.Classes
	r.Probabilities = listed[1 : 1+len(p.Classes)]
	if bounds != nil {
		r.Low, r.High = listed[len(listed)-2], listed[len(listed)-1]
	}

	var err error
	if patients.unclipped != nil {
		clipped := patients.clippedColumn(p.Values)
		if r.Clipped, err = spreadMarks(layout, clipped); err != nil {
			return nil, err
		}
		columns = append(columns, clipped)
	}
	if patients.replaced != nil || patients.hasUnclearUnits {
		replaced := markPredictions("replaced", p.Values, func(row int) bool { return patients.hasUnclearUnits || patients.isReplaced(row) })
		if r.Replaced, err = spreadMarks(layout, replaced); err != nil {
			return nil, err
		}
		columns = append(columns, replaced)
	}
	return layout.Extend(columns...)
}

// spreadMarks returns a column of no and yes for each row of the file.
func spreadMarks(layout *table.Layout, c table.NewColumn) (marks []bool, err error) {
	values, err := layout.Spread(c.Values)
	for _, x := range values {
		marks = append(marks, x == 1)
	}
	return marks, err
}

// warnOfInvalidValues adds a warning with the variable and the lines of invalid values. People have read that in the
// summary, but the clients get only the report. Both are told what became of the rows out of range.
func (r *predictReport) warnOfInvalidValues(a *cli.App, patients *newPatients, predictions []float64) {
	invalid := table.Report{}
	for _, f := range patients.report.Findings {
		if f.Variable != "" && f.Rows > 0 {
			f.Hint = "" // it is about table.toml
			invalid.Findings = append(invalid.Findings, f)
		}
	}

	for _, note := range invalid.Notes(nil) {
		r.Warnings = append(r.Warnings, note+". Line numbers include the header.")
	}
	for _, warning := range patients.rangeWarnings(predictions) {
		a.Progressf("%s", warning)
		r.Warnings = append(r.Warnings, warning)
	}
	for _, warning := range []string{patients.describeReplaced(predictions), patients.describeUnmarkedFar(), patients.describeLargerUnits()} {
		if warning != "" {
			a.Warnf("%s", warning)
			r.Warnings = append(r.Warnings, warning)
		}
	}
}

// printSummary prints how the patients were read, and how many have no prediction. It shows no patient's value. whoBelongs says that
// the model's variables suffice to decide who is in its population.
func (r *predictReport) printSummary(a *cli.App, m *fitted.Model, patients *newPatients, predictions []float64, whoBelongs bool) {
	read := patients.report
	read.Findings = slices.DeleteFunc(read.Findings, func(f table.Finding) bool { // table.toml is about other variables, too
		return f.Variable != "" && m.Dictionary.Find(f.Variable) == nil
	})
	a.Progressf("%s", patients.describeReading(predictions))
	switch {
	case whoBelongs:
		a.Progressf("The model is for patients with %s, which does not hold for %d of the new patients.", m.Population, r.Outside)
	case m.Population != "":
		a.Progressf("The model is for patients with %s. Check that the new patients meet that condition, which cannot be seen "+
			"from the model's variables.", m.Population)
	}
	for _, c := range m.Coefficients {
		switch {
		case c.Estimate != nil:
		case len(c.Factors) == 0:
			a.Progressf("The model has no intercept, so it cannot make predictions.")
		default:
			a.Progressf("The study says nothing about patients with %s: they have no prediction.", c)
		}
	}
	a.Progressf("%d of %d patients have a prediction: %s.", r.Predicted, r.Patients, r.Predicts)
	if r.Low != nil {
		a.Progressf("The risks are approximate, since the baseline hazard is known in intervals: bound_low and bound_high say how " +
			"far they can be off.")
	}
	for _, warning := range r.Warnings {
		a.Progressf("%s", warning)
	}
}
