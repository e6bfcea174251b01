package modelcmd

import (
	"context"
	"errors"
	"fmt"
	"math"
	"os"
	"runtime"
	"runtime/debug"
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/model/analysis"
	"consilium/model/fitted"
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
	plain    bool
	mapping  string
	encoding string
	answers  []string
	typed    string // the flags, each after a blank

	mappingWarning string // that the mapping of the last import does not apply as it is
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
	Replaced []bool            `json:"replaced,omitempty"` // for each row: its prediction rests on a replaced value
	Warnings []string          `json:"warnings,omitempty"`
	// With more than two classes, a prediction is the index of the most probable of the Levels, from 0.
	Levels        []string            `json:"levels,omitempty"`
	Probabilities [][]analysis.Number `json:"probabilities,omitempty"` // for each level, of each row
	File          string              `json:"file,omitempty"`

	// For each row, the names of the inputs that were replaced, and of those that were filled in.
	ReplacedInputs [][]string `json:"replaced_inputs,omitempty"`
	Filled         [][]string `json:"filled,omitempty"`

	Score *validation.Score `json:"score,omitempty"` // of an nnet or a coxph, if the file has its outcome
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
			"by the home's mapping, as in `data add`, and needs only the model's variables. If that mapping converts\n" +
			"one of them, say which units FILE has, by --mapping or --plain. A row with a value out of range, an\n" +
			"unknown level or a text such as >10 gets no prediction, and is counted. The same holds for a missing\n" +
			"value, unless the model was trained to accept those. A model of --outcome replaces and fills such\n" +
			"values instead, and names their inputs in further columns. Nothing leaves this machine.\n" +
			"If FILE also has the outcome of an nnet or a coxph, the predictions are scored against it.\n" +
			"With - as FILE, the rows come from standard input, under the dictionary's names unless --mapping is given.",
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
			cmd.Flags().Visit(func(flag *pflag.Flag) {
				values := []string{flag.Value.String()}
				if flag.Name == cli.AnswerFlag {
					values = f.answers
				}
				for _, value := range values {
					f.typed += " --" + flag.Name + "=" + words.Shell(value)
				}
			})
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
	cmd.Flags().BoolVar(&f.plain, "plain", false, "read FILE without a mapping: it has the dictionary's names, units and levels")
	cli.EncodingFlag(cmd, &f.encoding)
	cmd.Flags().StringArrayVar(&f.answers, cli.AnswerFlag, nil, "a line of table.toml that answers a question on FILE, for this run; repeatable")
	_ = cmd.Flags().SetAnnotation(cli.AnswerFlag, cli.TypedOnlyAnnotation, []string{}) // it exists
	cmd.Flags().Float64Var(&time, "time", 0, "for a survival model without strata: predict the risk of the event up to this time")
	cmd.Flags().BoolVar(&f.clip, "clip", false, "score a value out of range as the nearer end of the range, and mark its row in a column clipped")
	return cmd
}

func runPredict(ctx context.Context, a *cli.App, f *predictFlags) (r *predictReport, err error) {
	f.resolve(ctx, a)

	// A model that a program has trained predicts by running that program, which is not allowed over ssh.
	switch folder, trained := f.trainedFolder(); {
	case !trained:
		r, err = predictByFile(ctx, a, f)
	case a.Remote:
		err = &cli.NotAllowedError{Person: "Whoever asks", Typed: "predict", Why: errors.New("this model was trained by a custom program")}
	case f.time != nil:
		err = cli.BadInput(errors.New("--time is for a Cox model, and a program trained this one: leave it out"))
	default:
		r, err = predictByProgram(ctx, a, f, folder)
	}
	if err != nil {
		return nil, err
	}

	r.File = f.out
	if f.mappingWarning != "" {
		r.Warnings = append(r.Warnings, f.mappingWarning)
	}
	return r, nil
}

// predictByFile applies a model that needs no program.
func predictByFile(ctx context.Context, a *cli.App, f *predictFlags) (*predictReport, error) {
	m, err := f.read()
	if err != nil {
		return nil, cli.BadInput(err)
	}
	mapping, data, err := f.load(ctx, a, m.Dictionary, validation.NeededVariables(m))
	if err != nil {
		return nil, cli.BadInput(err)
	}
	defer collectEarly(data)()
	patients, err := readPatientsFor(ctx, m, data, *mapping, f.clip)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	r := &predictReport{Predicts: m.Predicts, Formula: m.Formula, Patients: patients.Rows, Missing: patients.report.Missing}
	columns, err := r.apply(ctx, m, patients.Table, f.time)
	if err != nil {
		return nil, err
	}
	values := columns[0].Values
	outside := m.Outside(patients.forPopulation())
	patients.withhold(columns, outside)

	r.Predicted = len(values) - table.CountValues(values, math.IsNaN)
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
	r.printSummary(a, m, patients, columns, outside != nil)
	r.warnOfInvalidValues(a, patients, values)
	if err := r.write(ctx, a, f.out, patients, columns); err != nil {
		return nil, err
	}

	if f.time != nil { // the score needs the hazard ratios, and not the risks
		values = validation.Predict(m, patients.Table)
		patients.withhold([]table.NewColumn{{Values: values}}, outside)
	}

	// The scoring comes last, so that it can have the memory of the inputs.
	layout, unused := patients.layout, patients.report.Unused
	if len(data) > largeFile {
		runtime.GC()
	}
	if r.Score = validation.Of(m, layout, unused, *mapping, values, f.time); r.Score != nil {
		a.Progressf("%s", r.Score.Text())
	}
	return r, ctx.Err()
}

// largeFile is the size in bytes from which the memory of predict matters.
const largeFile = 8 << 20

// collectEarly keeps garbage from doubling the memory for a large file, until restore is called. A table has no pointers, so a
// collection takes little time.
func collectEarly(data []byte) (restore func()) {
	if len(data) <= largeFile || os.Getenv("GOGC") != "" {
		return func() {}
	}
	before := debug.SetGCPercent(10)
	return func() { debug.SetGCPercent(before) }
}

// apply returns the columns of a model's predictions, and says in the report what they mean. With a time, a Cox model's absolute risk
// replaces its hazard ratio.
func (r *predictReport) apply(ctx context.Context, m *fitted.Model, t *table.Table, time *float64) ([]table.NewColumn, error) {
	if m.Scale == fitted.Class {
		r.Levels = m.Network.Levels
	}

	var columns []table.NewColumn
	for first, batch := range validation.Batches(m, t) {
		p := trainer.Predictions{Classes: r.Levels, Probabilities: make([][]float64, len(r.Levels))}
		var bounds []table.NewColumn
		var err error
		if time == nil {
			p.Values = m.Predict(batch)
		} else if p.Values, err = m.Risk(batch, *time); err != nil {
			return nil, cli.BadInput(fmt.Errorf("--time %v: %w", *time, err))
		} else if low, high := m.RiskBounds(batch, *time); low != nil { // the baseline hazard is known only at the ends of intervals
			bounds = []table.NewColumn{{Name: boundLow, Values: low}, {Name: boundHigh, Values: high}}
		}

		// The model gives the probabilities by patient, and the columns need them by class.
		for _, ofPatient := range m.Probabilities(batch) {
			for class, x := range ofPatient {
				p.Probabilities[class] = append(p.Probabilities[class], x)
			}
		}

		for i, c := range append(predictionColumns(p), bounds...) {
			if first == 0 {
				columns = append(columns, table.NewColumn{Name: c.Name, Values: make([]float64, t.Rows), Levels: c.Levels})
			}
			copy(columns[i].Values[first:], c.Values)
		}
		if err := ctx.Err(); err != nil {
			return nil, err
		}
	}

	if time != nil {
		r.Predicts = fmt.Sprintf("probability of %s up to %s = %v", m.Outcome, m.Baseline.Variable, *time)
		r.Warnings = m.RiskWarnings(*time)
		if m.Baseline.Competing {
			r.Predicts = fmt.Sprintf("net risk of %s up to %s = %v, as if no other event could come first", m.Outcome, m.Baseline.Variable, *time)
		}
	}
	return columns, nil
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
	if warning := patients.describeReplaced(predictions); warning != "" {
		a.Warnf("%s", warning)
		r.Warnings = append(r.Warnings, warning)
	}
}

// printSummary prints how the patients were read, and how many have no prediction. It shows no patient's value. whoBelongs says that
// the model's variables suffice to decide who is in its population.
func (r *predictReport) printSummary(a *cli.App, m *fitted.Model, patients *newPatients, columns []table.NewColumn, whoBelongs bool) {
	read := patients.report
	read.Findings = slices.DeleteFunc(read.Findings, func(f table.Finding) bool { // table.toml is about other variables, too
		return f.Variable != "" && m.Dictionary.Find(f.Variable) == nil
	})
	a.Progressf("%s", patients.describeReading(columns[0].Values))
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
	if columns[len(columns)-1].Name == boundHigh {
		a.Progressf("The risks are approximate, since the baseline hazard is known in intervals: bound_low and bound_high say how " +
			"far they can be off.")
	}
	for _, warning := range r.Warnings {
		a.Progressf("%s", warning)
	}
}
