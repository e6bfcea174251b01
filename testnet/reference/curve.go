package reference

import (
	"slices"

	"consilium/model"
	"consilium/model/curve"
	"consilium/protocol"
)

// LearningCurve follows the joint model of a task from sum to sum, and evaluates it on the test patients. Only a testnet can do
// that, since it holds all tables: the hospitals reveal no metric in these rounds. A nil LearningCurve follows nothing.
type LearningCurve struct {
	program *model.Program
	splits  []model.Split
	pooled  *model.Dataset // the test patients of all hospitals
	state   model.State
	stopped bool // a sum could not be applied, which the verifier will report
	report  curve.Report
}

// NewLearningCurve begins at the untrained model. splits has the rows of each hospital.
func NewLearningCurve(program *model.Program, hospitals []string, splits []model.Split) (*LearningCurve, error) {
	c := &LearningCurve{program: program, splits: splits, state: program.Start()}
	c.report.Hospitals = hospitals
	c.report.Rounds = program.Plan().Rounds
	c.report.Metrics = []string{"loss"}
	if program.Plan().Task.Label.Binary() {
		c.report.Metrics = append(c.report.Metrics, "accuracy")
	}

	var tests []*model.Dataset
	for i, split := range splits {
		tests = append(tests, split.Test)
		c.report.Own = append(c.report.Own, curve.Own{Hospital: hospitals[i]})
	}

	var err error
	c.pooled, err = model.Pool(tests...)
	return c, err
}

// Apply takes the next sum, over the included hospitals. After a training step it returns the test loss, and otherwise nil.
//
// A task's first sum (model.StepStandardise) yields the features' means and standard deviations, and leaves the weights as they are. Its
// point is round 0 of the curve: the untrained model, which cannot be evaluated before the features have their scales. Every later sum adds
// one point, so a point's index is its round of training.
func (c *LearningCurve) Apply(step string, sum protocol.Vector, included []string) *float64 {
	if c == nil || c.stopped || step == model.StepEvaluate {
		return nil
	}

	var err error
	if c.state, err = c.program.Open(c.state, sum); err != nil {
		c.stopped = true
		return nil
	}

	round := len(c.report.Points)
	joint := c.record(round)
	if step != model.StepTrain {
		return nil
	}

	joint.Examples = int(c.state.TrainRows)
	joint.Hospitals = len(included)
	for _, name := range c.report.Hospitals {
		if !slices.Contains(included, name) {
			c.absent(name, round)
		}
	}

	if loss, ok := joint.Metrics["loss"]; ok {
		return &loss
	}
	return nil
}

// record evaluates the present model on each hospital's test patients and on all of them, and returns the joint point.
func (c *LearningCurve) record(round int) *curve.Point {
	for i, split := range c.splits {
		c.report.Own[i].Points = append(c.report.Own[i].Points, c.evaluate(round, split.Test))
	}

	c.report.Points = append(c.report.Points, c.evaluate(round, c.pooled))
	c.report.Chosen = round
	return &c.report.Points[len(c.report.Points)-1]
}

func (c *LearningCurve) evaluate(round int, test *model.Dataset) curve.Point {
	p := curve.Point{Round: round, Metrics: map[string]float64{}, Tested: test.Rows()}
	m, err := c.program.Evaluate(c.state, test)
	if err != nil { // the point stays without metrics
		return p
	}

	switch {
	case m.LogLoss != nil:
		p.Metrics["loss"] = *m.LogLoss
		p.Metrics["accuracy"] = *m.Accuracy
	case m.MSE != nil:
		p.Metrics["loss"] = *m.MSE
	}
	return p
}

// absent extends a hospital's absence to this round, or begins a new one.
func (c *LearningCurve) absent(hospital string, round int) {
	for i, a := range c.report.Absences {
		if a.Hospital == hospital && a.To == round-1 {
			c.report.Absences[i].To = round
			return
		}
	}
	c.report.Absences = append(c.report.Absences, curve.Absence{Hospital: hospital, From: round, To: round})
}

// Finish returns the report of a training that ended with this model. On secret shares no sum opens, so its curve is one point.
func (c *LearningCurve) Finish(joint model.State, scheme string) []curve.Report {
	if c == nil {
		return nil
	}

	if len(c.report.Points) == 0 {
		c.state = joint
		c.record(c.report.Rounds)
	} else {
		c.report.Pooled = c.pooledCurve()
	}
	c.report.End = curve.Finished
	c.report.Scheme = scheme
	return []curve.Report{c.report}
}

// pooledCurve trains on one table with all rows, and returns that training's curve as far as it succeeds.
func (c *LearningCurve) pooledCurve() (points []curve.Point) {
	var trains []*model.Dataset
	for _, split := range c.splits {
		trains = append(trains, split.Train)
	}
	train, err := model.Pool(trains...)
	if err != nil {
		return nil
	}

	plan := alonePlan(c.program.Plan())
	task := *c.program.Plan().Task
	// The task's limit on rows is for one hospital, and the pooled table may exceed it.
	task.MaxRows = max(task.MaxRows, train.Rows())
	plan.Task = &task
	program, err := model.NewProgram(plan)
	if err != nil {
		return nil
	}

	alone := LearningCurve{program: program, state: program.Start()}
	for len(points) < len(c.report.Points) {
		if _, more := program.Next(alone.state); !more {
			break
		}
		update, err := program.Update(alone.state, train, train)
		if err == nil {
			alone.state, err = program.Apply(alone.state, update)
		}
		if err != nil {
			break
		}
		points = append(points, alone.evaluate(len(points), c.pooled))
	}
	return points
}
