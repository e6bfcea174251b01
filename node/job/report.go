package job

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model"
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/report"
	"consilium/node"
	"consilium/node/driver/attendance"
	"consilium/node/results"
	"consilium/node/rounds"
	"consilium/protocol/spdz/learning"
)

// Report describes the results of a study that was started by hand. Its JSON is a contract of the command line.
type Report interface {
	Text() string // for people
}

// Report describes the results of a job, and where in the home they are. The error names questions without an answer.
func (j *Job) Report(h *node.Hospital, o *Outcome) (Report, error) { return j.kind.report(j, h, o) }

// Folder returns where a study that is started by hand leaves its results.
func (j *Job) Folder() string { return j.kind.folder(j.Home, j.Study) }

// taskReport describes a model of a task.
type taskReport struct {
	Name         string              `json:"name"`
	Study        string              `json:"study"`
	Task         string              `json:"task"`
	Rounds       int                 `json:"rounds"`
	Finished     bool                `json:"finished"`
	Features     []string            `json:"features"`
	Weights      []float64           `json:"weights"`
	Rows         int64               `json:"rows,omitempty"` // training rows of all hospitals in round 0, as in the model's file
	Coefficients []model.Coefficient `json:"coefficients"`   // with newton
	Metrics      *model.Metrics      `json:"secure_metrics"` // from all hospitals' test rows together
	Local        *model.Metrics      `json:"local_metrics"`  // from this hospital's test rows
	Model        string              `json:"model"`          // file
	Refused      map[string]int      `json:"refused"`
	Traffic      node.Traffic        `json:"traffic"`
	Shares       *sharesReport       `json:"spdz"` // of scheme spdz

	Attendance *report.Attendance `json:"attendance,omitempty"`

	name        string // of the study
	binary      bool   // what the model predicts
	predictions int    // of this hospital's patients, where the model is not shown
}

// sharesReport describes a training on shares.
type sharesReport struct {
	Security  string  `json:"security"`
	Threshold int     `json:"threshold"` // this many hospitals together learn nothing
	Reveal    string  `json:"reveal"`
	Rate      float64 `json:"rate"`     // at the end
	Halvings  int     `json:"halvings"` // of the rate, by the range guard
	Rounds    int     `json:"message_rounds"`
	Bytes     int64   `json:"bytes_sent"`
}

func (task) report(j *Job, h *node.Hospital, o *Outcome) (Report, error) {
	state, err := model.UnmarshalState(o.State)
	if err != nil {
		return nil, err
	}

	r := newTaskReport(j, h)
	p := j.Work.(rounds.Training).Program
	r.Finished = o.Finished
	r.Weights = state.Weights
	r.Metrics = state.Metrics
	r.Coefficients = p.Coefficients(state)
	if !o.Finished {
		return r, nil
	}
	r.Rounds = p.Rounds(state)

	if r.Attendance, err = attendance.Read(j.Home, j.Study); err != nil {
		return r, err
	}
	if err := p.FitError(state); err != nil {
		return r, err
	}
	return r, r.evaluate(j, state)
}

func newTaskReport(j *Job, h *node.Hospital) *taskReport {
	p := j.Work.(rounds.Training).Program
	return &taskReport{
		Name:     h.Name(h.Self),
		Study:    j.Study.Name,
		Task:     p.Plan().Task.Name,
		Rounds:   p.Plan().Rounds,
		Features: p.WeightNames(),
		Refused:  h.Refusals(),
		Traffic:  h.Traffic.Read(),
		name:     j.Study.Name,
		binary:   p.Plan().Task.Label.Binary(),
	}
}

// evaluate tests the model on this hospital's own test rows.
func (r *taskReport) evaluate(j *Job, state model.State) error {
	work := j.Work.(rounds.Training)
	local, err := work.Program.Evaluate(state, work.Test)
	r.Local = &local
	if state.Standardiser != nil {
		r.Rows = state.Standardiser.Rows
	}
	r.Model = filepath.Join(j.Folder(), results.ModelFile)
	return err
}

func (sharedTask) report(j *Job, h *node.Hospital, o *Outcome) (Report, error) {
	plan, err := j.Study.SharesPlan(j.Work.(rounds.Training).Program, h.Parties())
	if err != nil {
		return nil, err
	}

	r := newTaskReport(j, h)
	r.Study = j.Study.Hash().String()
	r.Finished = o.Finished
	r.Refused = map[string]int{}
	r.Traffic = node.Traffic{StreamBytes: o.Cost.BytesSent}
	r.Shares = &sharesReport{
		Security:  "malicious, with abort",
		Threshold: plan.Threshold,
		Reveal:    plan.Reveal,
		Rounds:    o.Cost.Rounds,
		Bytes:     o.Cost.BytesSent,
	}
	if plan.Config().Passive {
		r.Shares.Security = "passive"
	}

	if !o.Finished {
		return r, nil
	}
	r.Shares.Rate = o.Learned.Rate
	r.Shares.Halvings = o.Learned.Halvings
	if plan.Reveal == learning.RevealPredictions {
		r.Model = filepath.Join(j.Folder(), results.PredictionsFile)
		r.predictions = len(o.Learned.Predictions)
		return r, nil
	}
	r.Weights = o.Learned.State.Weights
	r.Metrics = o.Learned.State.Metrics
	return r, r.evaluate(j, o.Learned.State)
}

// Text describes the model, and how good it is.
func (r *taskReport) Text() string {
	if !r.Finished {
		return ""
	}
	var b strings.Builder
	if r.Shares != nil && r.Shares.Halvings > 0 {
		fmt.Fprintf(&b, "The range guard halved the rate %d times, to %.3g.\n", r.Shares.Halvings, r.Shares.Rate)
	}
	fmt.Fprintf(&b, "Finished %d rounds of %s. ", r.Rounds, r.name)
	if r.Local == nil {
		fmt.Fprintf(&b, "No hospital can read the model. Predictions for %d test patients are in %s.\n", r.predictions, r.Model)
		return b.String()
	}
	fmt.Fprintf(&b, "The model is in %s.\n%s", r.Model, results.Coefficients(r.Coefficients, r.binary))
	if len(r.Coefficients) > 0 {
		fmt.Fprintf(&b, "The first sum counted %d training rows.\n", r.Rows)
	}

	show := func(who string, m *model.Metrics) {
		if m == nil || m.Rows == 0 {
			return
		}
		fmt.Fprintf(&b, "On %s (%d test rows):", who, m.Rows)
		for _, metric := range []struct {
			name  string
			value *float64
		}{{"accuracy", m.Accuracy}, {"AUC", m.AUC}, {"log-loss", m.LogLoss}, {"Brier", m.Brier}, {"MSE", m.MSE}} {
			if metric.value != nil {
				fmt.Fprintf(&b, " %s %s", metric.name, results.Number(metric.value))
			}
			if metric.name == "AUC" && m.AUCError != nil && *m.AUCError > 0.01 {
				fmt.Fprintf(&b, " (approximate, off by at most %.2f)", *m.AUCError)
			}
		}
		if !r.binary && m.MSE == nil {
			b.WriteString(" rounding hides the MSE. Set the label's min and max closer to its values.")
		}
		b.WriteString("\n")
	}
	show("this hospital's rows", r.Local)
	show("all hospitals' rows, from securely summed counts", r.Metrics)
	for _, sentence := range r.Attendance.Sentences() {
		b.WriteString(sentence + "\n")
	}
	return b.String()
}

// answersReport describes a study that asks questions.
type answersReport struct {
	Name     string            `json:"name"`
	Study    string            `json:"study"`
	Rounds   int               `json:"rounds"`
	Finished bool              `json:"finished"`
	Answers  []analysis.Answer `json:"answers"`
	Folder   string            `json:"folder"` // with index.html, results.json, and a CSV file for each answer
	Refused  map[string]int    `json:"refused"`
	Traffic  node.Traffic      `json:"traffic"`

	text string
	home string
}

func (questions) report(j *Job, h *node.Hospital, o *Outcome) (Report, error) {
	r := &answersReport{
		Name:     h.Name(h.Self),
		Study:    j.Study.Name,
		Rounds:   o.Rounds,
		Finished: o.Finished,
		Answers:  []analysis.Answer{},
		Refused:  h.Refusals(),
		Traffic:  h.Traffic.Read(),
		home:     j.Home,
	}
	if !o.Finished {
		return r, nil
	}

	finished, err := j.Finished(j.Study, o.State)
	if finished.Answers == nil {
		return nil, err
	}
	r.Answers = finished.Answers
	r.Folder = j.Folder()
	r.text = results.Text(finished.Page, results.Reader{})
	return r, errors.Join(err, Unanswered(r.Answers))
}

// Unanswered returns an error that names the questions without an answer, or nil.
func Unanswered(answers []analysis.Answer) error {
	var list []error
	for _, answer := range answers {
		if answer.Refused != "" {
			list = append(list, fmt.Errorf("%s: %s", answer.Question, answer.Refused))
		}
	}
	return errors.Join(list...)
}

// Text returns the answers, and where they are.
func (r *answersReport) Text() string {
	if !r.Finished {
		return ""
	}
	var b strings.Builder
	b.WriteString(r.text)
	b.WriteString("Counts below 5 are not shown to readers; the hospitals that take part know the totals.\n")
	fmt.Fprintf(&b, "The answers are in %s: open index.html there. results.json contains counts below 5: do not pass it on.\n", r.Folder)
	if slices.ContainsFunc(r.Answers, func(answer analysis.Answer) bool { return answer.Model != nil }) {
		fmt.Fprintf(&b, "For new patients: hospital-node predict --home %s --study %s new.csv\n", words.Shell(r.home), words.Shell(r.Study))
	}
	return b.String()
}

// programReport describes a model that a program trained.
type programReport struct {
	Name     string             `json:"name"`
	Study    string             `json:"study"`
	Rounds   int                `json:"rounds"` // of training
	Finished bool               `json:"finished"`
	Examples int                `json:"examples"` // of all hospitals, in the last round of training
	Tested   int                `json:"tested"`   // test examples behind the metrics
	Metrics  map[string]float64 `json:"metrics"`
	Model    string             `json:"model"` // file
	Refused  map[string]int     `json:"refused"`
	Traffic  node.Traffic       `json:"traffic"`
	Warnings []string           `json:"warnings,omitempty"` // that the model may be useless, or was not judged

	guarantee string
}

func (program) report(j *Job, h *node.Hospital, o *Outcome) (Report, error) {
	plan, err := j.Study.ExternalPlan(j.Roster.Thresholds())
	if err != nil {
		return nil, err
	}
	trained, err := plan.Result(o.State)
	if err != nil {
		return nil, err
	}

	r := &programReport{
		Name:     h.Name(h.Self),
		Study:    j.Study.Name,
		Rounds:   trained.Round,
		Finished: o.Finished,
		Examples: trained.Examples,
		Tested:   trained.Tested,
		Metrics:  trained.Metrics,
		Refused:  h.Refusals(),
		Traffic:  h.Traffic.Read(),

		guarantee: plan.Guarantee(),
	}
	if o.Finished {
		r.Model = filepath.Join(j.Folder(), results.TensorsFile)
	}

	training, err := plan.Report(o.State)
	r.Warnings = append(curve.Sentences(training.Flaws), training.Unjudged...)
	return r, err
}

// Text says how good the model is, and where.
func (r *programReport) Text() string {
	if !r.Finished {
		return ""
	}

	text := fmt.Sprintf("%d rounds of %s. %s\nThe model is %s.\n", r.Rounds, r.Study, results.Metrics(r.Metrics), r.Model)
	if r.guarantee != "" {
		text += r.guarantee + "\n"
	}
	for _, warning := range r.Warnings {
		text += words.Printable(warning) + "\n"
	}
	return text
}
