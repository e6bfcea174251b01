package replay040

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"math"
	"slices"
	"strings"

	"consilium/model/disclosure"
	"consilium/model/ranking"
)

// This file is release 0.4.0's form of eval.go, eval_means.go, eval_auc.go and eval_confusion.go in package trainer, which explain
// the rounds and the sections of the state. A training round says who has which metric, and short rounds then sum the metrics.

// evaluation lists the rounds that sum the metrics of a model. Its JSON is the section "pending".
type evaluation struct {
	Round   int
	Digest  string
	Trained bool
	Sets    []metricSet
	Done    int
	Phase   int
}

// metricSet is a set of hospitals with the metrics that all of them have.
type metricSet struct {
	Hospitals []int
	Metrics   []int
	Scores    bool
	Outcome   int `json:",omitempty"`
}

func (s state) pendingEvaluation() *evaluation {
	e := &evaluation{}
	if json.Unmarshal(s.sections["pending"], e) != nil || e.Done >= len(e.Sets) {
		return nil
	}
	return e
}

// evaluates reports whether the step evaluates the model that it begins with.
func (r *round) evaluates() bool {
	if len(r.Metrics) == 0 || r.Privacy != nil && r.s.modelRound() == 0 {
		return false
	}

	// consilium.fit evaluates once an epoch by default. The section "pass" has the examples of all hospitals.
	every := max(r.EvaluateEvery, 1)
	if batch := r.Batch * r.LocalSteps; r.EvaluateEvery == 0 && r.Fit {
		every = max((r.s.integer("pass")+batch-1)/batch, 1)
	}
	return r.s.modelRound()%every == 0 || !r.trains()
}

// flags reads who has which metric, and begins the evaluation.
func (r *round) flags() {
	if !r.evaluates() {
		return
	}

	var metrics [][]int
	for range r.Metrics {
		metrics = append(metrics, r.takeHospitals(0))
	}
	e := &evaluation{Round: r.s.modelRound(), Trained: r.trains(), Sets: r.metricSets(metrics, r.takeHospitals(0))}
	if e.Sets != nil {
		e.Digest = fmt.Sprintf("%x", sha256.Sum256(r.s.model))
	}
	if e.Trained && r.selectionSet(e) != nil {
		r.next.set("evaluated model", r.s.model)
	}
	r.next.setFloats("measured", append([]float64{0}, slices.Repeat([]float64{math.NaN()}, len(r.Metrics))...)...)
	r.advance(e)
}

// metricSets groups the metrics by the hospitals that have them. Where scores are summed, any metric but a loss is summed over the
// same hospitals or not at all, since it may be a function of the scores.
func (p *Plan) metricSets(metrics [][]int, scoring []int) (sets []metricSet) {
	smallest := max(p.SmallestSet, 1)
	scored := len(scoring) >= smallest
	for outcome := 0; scored && outcome < max(len(p.AUCs), 1); outcome++ {
		sets = append(sets, metricSet{Hospitals: scoring, Scores: true, Outcome: outcome})
	}

	for i, hospitals := range metrics {
		if scored && !strings.Contains(strings.ToLower(p.Metrics[i]), "loss") {
			if slices.ContainsFunc(scoring, func(h int) bool { return !slices.Contains(hospitals, h) }) {
				continue
			}
			hospitals = scoring
		}
		if len(hospitals) < smallest {
			continue
		}

		at := slices.IndexFunc(sets, func(set metricSet) bool { return slices.Equal(set.Hospitals, hospitals) })
		if at < 0 {
			at, sets = len(sets), append(sets, metricSet{Hospitals: hospitals})
		}
		sets[at].Metrics = append(sets[at].Metrics, i)
	}
	return sets
}

// selectionSet returns the hospitals behind the metric that chooses the best model, or nil.
func (p *Plan) selectionSet(e *evaluation) []int {
	i := slices.Index(p.Metrics, p.Best)
	for _, set := range e.Sets {
		if i >= 0 && (slices.Contains(set.Metrics, i) || set.Scores && slices.Index(p.AUCs, i) == set.Outcome) {
			return set.Hospitals
		}
	}
	return nil
}

// evaluate applies a short round of an evaluation.
func (r *round) evaluate(e *evaluation) {
	set := &e.Sets[e.Done]
	if e.Phase == 0 {
		set.Hospitals = r.takeHospitals(0)
		for i := e.Done + 1; i < len(e.Sets) && e.Sets[i].Scores; i++ {
			e.Sets[i].Hospitals = set.Hospitals
		}
		r.means(set.Metrics)
	}

	more := false
	switch {
	case set.Scores && r.Classes > 0:
		more = r.confusion(e.Phase)
	case set.Scores:
		more = r.auc(e.Phase, set.Outcome)
	}
	if e.Phase++; !more {
		e.Done, e.Phase = e.Done+1, 0
	}
	r.advance(e)
}

// means reads the test examples, and then the weighted total and the weight of each metric.
func (r *round) means(metrics []int) {
	if len(metrics) == 0 {
		return
	}
	totals := r.takeReals(1 + 2*len(metrics))
	for k, i := range metrics {
		if total, weight := totals[1+2*k], totals[2+2*k]; totals[0] >= 1 && weight > 0 {
			r.noteMetric(i, total/weight, totals[0])
		}
	}
}

// noteMetric stores a metric in the section "measured", which has the most test examples behind any metric, and then the metrics.
func (r *round) noteMetric(i int, value, tested float64) {
	measured := r.next.floats("measured")
	measured[0], measured[1+i] = max(measured[0], min(tested, math.MaxInt32)), value
	r.next.setFloats("measured", measured...)
}

// auc reads the scale of the scores, the sizes of their groups, or the groups themselves. It reports whether another phase follows.
func (r *round) auc(phase, outcome int) (more bool) {
	if phase == 0 {
		moments := r.takeReals(3)
		n := max(moments[0], 1)
		mean := moments[1] / n
		r.next.setFloats("scale", mean, math.Sqrt(max(moments[2]/n-float64(mean*mean), 0)))
		return true
	}

	if phase == 1 {
		r.next.setFloats("sizes", r.takeCounts(ranking.SizesLength)...)
	}
	// The length depends only on the sizes of the groups, so the mean and the spread are left out. A hospital that is alone applies no
	// disclosure rules.
	length := ranking.Scale{Open: r.Parties == 1}.Length(r.next.floats("sizes"))
	if phase == 1 {
		return length > 0
	}

	lots, tested := r.takeReals(length), 0.0
	for _, group := range ranking.Groups(lots) {
		tested += group.Patients
	}
	if area := ranking.Area(lots); !math.IsNaN(area) {
		r.noteMetric(r.AUCs[outcome], area, tested)
		r.next.setFloats("measured groups", lots...)
	}
	return false
}

// confusion reads the sizes of the cells, or the counts of the large ones. It reports whether another phase follows.
func (r *round) confusion(phase int) (more bool) {
	matrix := slices.Repeat([]float64{math.NaN()}, r.Classes*r.Classes)
	if phase == 0 {
		r.next.setFloats("sizes", r.takeCounts(disclosure.Steps*len(matrix))...)
	}

	var large []int
	sizes := r.next.floats("sizes")
	for i := range matrix {
		// Shows means that revealing the cell would break the disclosure rules, which do not apply to a hospital that is alone.
		if r.Parties == 1 || !disclosure.SizeAt(sizes, i).Shows(true) {
			large = append(large, i)
		}
	}
	if phase == 0 {
		return large != nil
	}

	for k, count := range r.takeCounts(len(large)) {
		matrix[large[k]] = count
	}
	r.next.setFloats("measured groups", matrix...)
	return false
}

// advance stores an evaluation that needs another round, or publishes the figures of one that is complete.
func (r *round) advance(e *evaluation) {
	next := r.next
	if e.Done < len(e.Sets) {
		encoded, _ := json.Marshal(e) // it has only integers and text
		next.set("pending", encoded)
		return
	}

	measured := next.floats("measured")
	next.set("groups", next.sections["measured groups"])
	model := next.sections["evaluated model"]
	if model == nil {
		model = next.model
	}
	if exhausted := r.record(e.Round, model, int(measured[0]), measured[1:], r.selectionSet(e)); exhausted && e.Trained {
		r.stopAt(e.Round, model)
	}

	for _, name := range []string{"pending", "evaluated model", "measured", "measured groups", "scale", "sizes"} {
		next.set(name, nil)
	}
}
