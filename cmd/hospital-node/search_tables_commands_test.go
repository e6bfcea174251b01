package main

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os/exec"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"gonum.org/v1/gonum/mat"
	"gonum.org/v1/gonum/stat"

	"consilium/internal/base/words"
	"consilium/internal/test/drawn"
	"consilium/model/fitted"
	"consilium/model/nnetcall"
	"consilium/model/table"
	"consilium/node"
)

// This file runs whole commands on an episode's tables, and compares their model with an independent fit of the true values.

// commandOutput has the fields of --json that the search reads, and all that the command has printed.
type commandOutput struct {
	Answers []struct {
		Question, Refused string
		Rows              struct{ Used int }
		Model             *struct {
			Dictionary *table.Dictionary
			Network    *fitted.Network
		}
	}
	Predicted     int
	Predictions   []float64
	Probabilities [][]float64
	Replaced      []bool

	printed string
	refusal error // of the input
}

func (e *episode) run(arguments ...string) (out commandOutput, err error) {
	var stderr strings.Builder
	cmd := exec.CommandContext(e.t.Context(), "hospital-node", append(slices.Clone(arguments), "--json")...)
	cmd.Dir = e.dir
	cmd.Stderr = &stderr
	document, err := cmd.Output()
	out.printed = stderr.String() + string(document)

	var failure struct{ Error struct{ Message string } }
	switch {
	case err == nil:
		err = json.Unmarshal(document, &out)
	case cmd.ProcessState.ExitCode() == exitInput && json.Unmarshal(document, &failure) == nil:
		out.refusal = errors.New(failure.Error.Message)
		err = nil
	default:
		err = fmt.Errorf("%w: %s", err, stderr.String())
	}
	return out, onPath(arguments[0], err)
}

var advisedDemo = regexp.MustCompile(`(?m)^ *hospital-node (demo .*)$`)

func (e *episode) checkCommands() error {
	line := slices.Concat(e.files, []string{"--outcome", e.Term(), "--scheme", "shamir"}, e.Flags, e.exactFlag(), e.dictionaryFlags())
	further := []string{"--out", "model"}
	if !e.has("--privacy") && !e.has("--model") {
		further = append(further, "--test-fraction", "0")
	}

	demo, err := e.run(slices.Concat([]string{"demo"}, line, further)...)
	if err != nil {
		return err
	}
	sweep, err := e.run(slices.Concat([]string{"sim"}, line, []string{"--away", "0", "--runs", "1"})...)
	switch {
	case err != nil:
		return err
	case (demo.refusal == nil) != (sweep.refusal == nil):
		return fmt.Errorf("only one of demo and sim refuses the tables: %w", cmp.Or(demo.refusal, sweep.refusal))
	case demo.refusal != nil:
		return e.judgeRefusal(demo.refusal)
	}

	// Where real nodes would refuse, the demo may have pooled what does not belong together.
	if _, forecast, refuses := strings.Cut(demo.printed, "would refuse this study"); refuses {
		reason, _, _ := strings.Cut(forecast, "\n")
		return cmp.Or(e.judgeRefusal(errors.New(reason)), e.checkAdvice(demo))
	}
	return cmp.Or(e.checkSecrets(demo.printed), e.checkUnits(demo), e.checkJoining(demo), e.checkModel(demo), e.checkAdvice(demo))
}

// checkJoining checks that no level of many patients counts as an unrelated one.
func (e *episode) checkJoining(demo commandOutput) error {
	for _, answer := range demo.Answers {
		if answer.Model == nil || answer.Model.Network == nil {
			continue
		}
		for name, levels := range answer.Model.Network.Joined {
			c := e.columnOf(answer.Model.Dictionary.Find(name))
			for _, level := range levels {
				hasLevel := func(x float64) bool { return x == float64(slices.Index(c.Levels, level)) }
				if patients := table.CountValues(c.Values, hasLevel); !c.IsOrdered && patients >= 10*(drawn.Hospitals+1) {
					return fmt.Errorf("the %d patients with %s = %s count as another level", patients, name, level)
				}
			}
		}
	}
	return nil
}

// checkUnits checks that only a column in doubt is suspected of another unit.
func (e *episode) checkUnits(demo commandOutput) error {
	for _, alarm := range unitAlarm.FindAllString(demo.printed, -1) {
		if !slices.ContainsFunc(e.Columns, func(c *drawn.Column) bool { return c.Doubt != "" && namesColumn(alarm, c) }) {
			return fmt.Errorf("a false alarm: %s", alarm)
		}
	}
	return nil
}

var unitAlarm = regexp.MustCompile(`.* is typically .* Check its unit`)

// checkAdvice runs the first command that a demo has recommended.
func (e *episode) checkAdvice(demo commandOutput) error {
	advice := advisedDemo.FindStringSubmatch(demo.printed)
	if advice == nil {
		return nil
	}
	out, err := e.run(append(words.SplitCommand(advice[1]), "--out", "advised")...)
	return onPath(advice[1], cmp.Or(err, out.refusal))
}

func (e *episode) checkModel(demo commandOutput) error {
	answer := demo.Answers[0]
	if answer.Model == nil {
		return fmt.Errorf("there is no model: %s", answer.Refused)
	}
	if want := len(e.TrainingRows()); answer.Rows.Used != want && !e.has("--privacy") {
		return fmt.Errorf("%d patients are counted as %d", want, answer.Rows.Used)
	}

	call, _ := nnetcall.Read(answer.Question)
	decay, _ := strconv.ParseFloat(cmp.Or(call.Option("decay"), "1"), 64)
	want := e.Fit(decay, func(c *drawn.Column, level string) bool {
		return slices.ContainsFunc(answer.Model.Dictionary.Variables, func(v table.Variable) bool {
			return e.columnOf(&v) == c && v.Levels != nil && strings.EqualFold(v.Levels[0], level)
		})
	})

	// The first hospital's values lie in the model's ranges, so its predictions are those of the fit.
	own, err := e.predict(0)
	if err != nil {
		return err
	}
	limit := 0.05
	if e.IsApproximate {
		limit = 0.9 // a constant has 1
	}
	if off := e.deviation(own, want); !(off <= limit) {
		return fmt.Errorf("%s is off the pooled fit by %.2f standard deviations, want at most %v", answer.Question, off, limit)
	}

	_, err = e.predict(drawn.New)
	return cmp.Or(err, e.checkNamedMapping(answer.Model.Dictionary), e.checkCutoffs(answer.Model.Dictionary, answer.Model.Network))
}

// checkNamedMapping imports the first hospital's table with the age in quarters, by a mapping that converts it. Its home must then ask for
// the unit, and by that mapping predict what the model predicts for the true values.
func (e *episode) checkNamedMapping(d *table.Dictionary) error {
	age := e.Columns[0]
	variable := d.Variables[slices.IndexFunc(d.Variables, func(v table.Variable) bool { return e.columnOf(&v) == age })].Name
	rows := e.Rows(0)
	file := e.write("quarters.csv", e.ExportScaled(0, rows, age, 4))
	mapping := e.write("quarters.toml", fmt.Appendf(nil, "file = %q\n[column]\n%s = '%s / 4'\n", file, variable, e.HeaderAt(0, age)))
	e.write(node.SettingsFile, []byte("name = 'bern'\n"))

	want, errOfTruth := e.run("predict", e.files[0], "--model", "model")
	added, errOfImport := e.run("data", "add", mapping, "--home", e.dir)
	if out, err := e.run("predict", file, "--model", "model", "--home", e.dir); err == nil && out.refusal == nil {
		return errors.New("predict chooses a unit")
	}
	got, err := e.run("predict", file, "--model", "model", "--home", e.dir, "--mapping", mapping)
	if err := cmp.Or(errOfTruth, errOfImport, added.refusal, err, got.refusal); err != nil {
		return onPath("with a named mapping", err)
	}
	if !slices.Equal(got.Predictions, want.Predictions) {
		return errors.New("a home does not predict by the mapping that is named")
	}
	return nil
}

// checkCutoffs checks that a private model asks about absurd ages and then marks them, and, if noise cannot excuse it, that it cuts off few values of any number.
func (e *episode) checkCutoffs(d *table.Dictionary, n *fitted.Network) error {
	if !e.has("--privacy") {
		return nil
	}

	absurd := e.write("absurd.csv", e.ExportScaled(0, e.Rows(0), e.Columns[0], 1e6))
	asked, err := e.runPredict(0, absurd)
	confirms := confirmedUnit.FindString(fmt.Sprint(asked.refusal))
	if err != nil || confirms == "" {
		return cmp.Or(err, errors.New("predict does not ask for the unit of absurd ages"))
	}
	if out, err := e.runPredict(0, absurd, "--answer", confirms); err != nil || out.refusal != nil || slices.Contains(out.Replaced, false) {
		return cmp.Or(err, out.refusal, errors.New("a private model marks no absurd age"))
	}

	for _, feature := range n.Columns {
		name := feature.Factors[0].Variable
		if !e.IsLarge || feature.Factors[0] != (fitted.Factor{Variable: name}) {
			continue
		}
		values := e.columnOf(d.Find(name)).Values
		if cut := table.CountValues(values, func(x float64) bool { return math.Abs(x-feature.Mean) > n.Cutoff*feature.SD }); 100*cut > 3*len(values) {
			return fmt.Errorf("a private model cuts off %d of %d values of %s", cut, len(values), name)
		}
	}
	return nil
}

var confirmedUnit = regexp.MustCompile(`confirm\.\S+ = \["unit"\]`)

// runPredict scores a file in a site's style, and gives the true answer to a question on the decimal mark.
func (e *episode) runPredict(site int, file string, flags ...string) (commandOutput, error) {
	command := append([]string{"predict", file, "--model", "model"}, flags...)
	out, err := e.run(command...)
	if line := e.Styles[site].DecimalLine(); strings.Contains(fmt.Sprint(out.refusal), line) {
		return e.run(append(command, "--answer", line)...)
	}
	return out, err
}

// predict returns the predictions for a site's patients, by output and row.
func (e *episode) predict(site int) ([][]float64, error) {
	rows := e.Rows(site)
	out, err := e.runPredict(site, e.write("patients.csv", e.Export(site, rows)))
	switch {
	case err != nil:
		return nil, err
	case out.refusal != nil:
		return nil, e.judgeRefusal(out.refusal)
	case out.Predicted != len(rows):
		return nil, fmt.Errorf("%d of %d patients have a prediction", out.Predicted, len(rows))
	case e.Kind == drawn.Classes:
		return out.Probabilities, nil
	}
	return [][]float64{out.Predictions}, nil
}

// deviation returns the root mean squared error of the first hospital's predictions, in standard deviations of the right ones.
func (e *episode) deviation(got [][]float64, want *mat.Dense) float64 {
	var squares, variance float64
	for output, predictions := range got {
		right := mat.Col(nil, output, want)
		variance += stat.Variance(right, nil)

		for i, row := range e.Rows(0) {
			x := predictions[i]
			if e.Kind == drawn.Survival {
				x = math.Log(x)
			}
			squares += (x - right[row]) * (x - right[row]) / float64(len(predictions))
		}
	}
	return math.Sqrt(squares / variance)
}
