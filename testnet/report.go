package testnet

import (
	"maps"
	"slices"
	"time"

	"consilium/model"
	"consilium/model/curve"
	"consilium/model/privacy"
	"consilium/node"
	"consilium/node/study"
	"consilium/testnet/htmlreport"
)

// DemoReport has the results of a demonstration. Its fields are a contract of the command line.
type DemoReport struct {
	Scheme         string                 `json:"scheme"`
	Trainer        string                 `json:"trainer"`
	Task           string                 `json:"task"`
	Model          string                 `json:"model"` // logistic, linear or mlp
	Hospitals      []string               `json:"hospitals"`
	Threshold      int                    `json:"threshold"`
	Bits           int                    `json:"bits"`            // of the Paillier key; 0 without one
	Key            string                 `json:"key"`             // what it is worth
	Rounds         []RoundResult          `json:"rounds"`          // training rounds, from 1
	Standardise    *RoundResult           `json:"standardise"`     // round 0
	Evaluate       *RoundResult           `json:"evaluate"`        // the round after the last, with all its sums
	AggregateError int64                  `json:"aggregate_error"` // of all rounds; must be 0
	Accuracy       *htmlreport.Comparison `json:"accuracy"`        // on all test rows
	AUC            *htmlreport.Comparison `json:"auc"`
	MSE            *htmlreport.Comparison `json:"mse"`
	SecureMetrics  *Secure                `json:"secure_metrics"` // what the hospitals computed together
	Features       []string               `json:"features"`       // names of the weights
	Weights        []float64              `json:"weights"`
	WeightsMaxDiff float64                `json:"weights_max_diff"`
	WeightsBound   *float64               `json:"weights_bound"`   // bound of it by fixed point, if known
	ReplayMaxDiff  *float64               `json:"replay_max_diff"` // of scheme spdz: with the same roundings in the clear, 0
	Coefficients   []model.Coefficient    `json:"coefficients"`    // of a trainer that gives them
	Rows           []Rows                 `json:"rows"`
	Privacy        *Privacy               `json:"privacy"` // of a run with noise
	Shares         *SharesResult          `json:"spdz"`    // of scheme spdz
	Liars          int                    `json:"liars"`   // that the federation tolerates
	Named          map[string]int         `json:"named"`   // evidence that honest hospitals keep, by the hospital that lied
	Replay         string                 `json:"replay"`  // the command that repeats it
	Ended          *node.AbortedError     `json:"ended"`   // how the study ended before its end, or null
	Seed           uint64                 `json:"seed"`
	Seconds        float64                `json:"seconds"`
	Pauses         QuorumPauses           `json:"pauses"`

	exposure study.Exposure
	training []curve.Report // of a demonstration that ended with a model
	page     string         // the file that WritePage has written
}

// Privacy has the parameters of differential privacy.
type Privacy struct {
	Epsilon    float64 `json:"epsilon"`
	Delta      float64 `json:"delta"`
	Rho        float64 `json:"rho"`        // zero-concentrated privacy loss
	Noises     int     `json:"noises"`     // hospitals whose noise is sure to be in every sum
	Recognised float64 `json:"recognised"` // in this many of 100 cases a patient's presence is guessed right; 50 is chance
}

// RoundResult is one round.
type RoundResult struct {
	Round       uint64    `json:"round"`
	Included    []string  `json:"included"`
	Dropped     []Dropped `json:"dropped"`
	Seconds     float64   `json:"seconds"`
	BytesGossip int64     `json:"bytes_gossip"`
	BytesStream int64     `json:"bytes_stream"`
	Unopened    string    `json:"unopened,omitempty"` // why it had no result, and its step was retried, or empty
}

// with adds another sum of an evaluation. All sums of an evaluation count as one round.
func (r *RoundResult) with(next RoundResult) *RoundResult {
	if r == nil {
		return &next
	}
	r.Seconds += next.Seconds
	r.BytesGossip += next.BytesGossip
	r.BytesStream += next.BytesStream
	r.Dropped = append(r.Dropped, next.Dropped...)
	return r
}

// Dropped is a hospital that did not finish a round, whether it was included or not.
type Dropped struct {
	Name  string `json:"name"`
	Phase string `json:"phase"`
}

// Secure has metrics from securely summed counts, over the hospitals included in the evaluation.
type Secure struct {
	Included []string `json:"included"`
	model.Metrics
}

// Rows counts a hospital's rows.
type Rows struct {
	Name    string `json:"name"`
	Train   int    `json:"train"`
	Test    int    `json:"test"`
	Dropped int    `json:"dropped_missing"` // rows with a missing value
}

// Report has the results of a testnet. Its fields are a contract of the command line.
type Report struct {
	Name           string                 `json:"name"`
	Mode           string                 `json:"mode"`
	Checks         []htmlreport.Check     `json:"checks"`
	Recoveries     []htmlreport.Recovery  `json:"recoveries"`
	VirtualSeconds *float64               `json:"virtual_seconds"` // in modes virtual and sim
	Dropouts       int                    `json:"dropouts"`        // that the federation tolerates at any time
	Phases         []htmlreport.PhaseCost `json:"phases"`          // empty for training on shares
	Started        time.Time              `json:"started"`
	Version        string                 `json:"version"` // of the program
	Timeline       []Happening            `json:"timeline"`
	DemoReport

	// A study with questions or a program has its results here. Rounds then has all its sums, and the fields about a task are empty.
	Questions *AskReport   `json:"questions,omitempty"`
	Program   *TrainReport `json:"program,omitempty"`
}

// report writes down what was seen, and the verifier's findings unless v is nil.
func (n *network) report(v *verdict) *Report {
	n.mu.Lock()
	defer n.mu.Unlock()
	s := n.scenario
	r := &Report{
		Name:       s.name,
		Mode:       s.mode,
		Checks:     []htmlreport.Check{},
		Recoveries: append([]htmlreport.Recovery{}, n.recoveries...),
		Timeline:   n.timelineEntries(),
		Phases:     n.phaseCosts(),
		Dropouts:   s.t.Dropouts,
		Version:    node.Version,
		DemoReport: DemoReport{
			Scheme:    s.study.Scheme,
			Task:      s.study.Task,
			Hospitals: s.names(),
			Threshold: s.workload.threshold(),
			exposure:  s.study.Exposure(s.t, 0),
			Liars:     s.t.Liars,
			Named:     n.accused,
			Pauses:    n.pauses,
			Rounds:    []RoundResult{},
			Seed:      s.study.Seed,
		},
	}
	if s.key != nil {
		r.Bits = s.key.Public.Bits()
		r.Key = s.key.Describe()
	}

	if s.program != nil {
		n.addTask(r)
	} else {
		r.Rounds = append(r.Rounds, n.roundResults()...)
		r.Seed = s.seed
	}
	if v != nil {
		r.Checks = v.checks
		r.Ended = v.ended
		r.AggregateError = v.aggregateError
		r.Questions = v.questions
		r.Program = v.program
		if v.metrics != nil {
			n.addVerdict(r, v)
		}
	}
	return r
}

// addTask adds the settings of a task's training, and its rounds by their steps.
func (n *network) addTask(r *Report) {
	plan := n.scenario.program.Plan()
	r.Trainer = plan.Trainer
	r.Model = plan.Task.Model.Kind
	if p := plan.Private; p != nil {
		r.Privacy = &Privacy{p.Epsilon, p.Delta, p.Cost(), p.Noises, privacy.Recognised(p.Cost())}
	}

	for number := range n.latestRound + 1 {
		view := n.rounds[number]
		if view == nil {
			continue
		}
		result := n.roundResult(number)
		switch view.step {
		case model.StepStandardise:
			r.Standardise = &result
		case model.StepTrain:
			r.Rounds = append(r.Rounds, result)
		case model.StepEvaluate:
			r.Evaluate = r.Evaluate.with(result)
		}
	}
}

// addVerdict adds what the hospitals learned, and the models to compare with.
func (n *network) addVerdict(r *Report, v *verdict) {
	s := n.scenario
	r.Features = s.program.WeightNames()
	r.Weights = v.joint.Weights
	r.WeightsMaxDiff = v.weightsMaxDiff
	r.WeightsBound = v.bound
	r.ReplayMaxDiff = v.replayMaxDiff
	r.Coefficients = s.program.Coefficients(v.joint)
	r.training = s.curve.Finish(v.joint, s.study.Scheme)
	if r.Evaluate != nil && v.joint.Metrics != nil {
		r.SecureMetrics = &Secure{r.Evaluate.Included, *v.joint.Metrics}
	}
	for i, h := range s.hospitals {
		r.Rows = append(r.Rows, Rows{h.Name, s.splits[i].Train.Rows(), s.splits[i].Test.Rows(), h.Report.Dropped})
	}
	if s.study.ModelTask().Label.Binary() {
		r.Accuracy = v.comparison(s, func(m model.Metrics) *float64 { return m.Accuracy })
		r.AUC = v.comparison(s, func(m model.Metrics) *float64 { return m.AUC })
	} else {
		r.MSE = v.comparison(s, func(m model.Metrics) *float64 { return m.MSE })
	}
}

func (v *verdict) comparison(s *scenario, of func(model.Metrics) *float64) *htmlreport.Comparison {
	c := &htmlreport.Comparison{
		Joint:  of(v.metrics.Joint),
		Pooled: of(v.metrics.Pooled),
		Whole:  of(v.metrics.Undisturbed),
		Local:  map[string]*float64{},
	}
	for i, h := range s.hospitals {
		c.Local[h.Name] = of(v.metrics.Alone[i])
	}
	return c
}

// roundResults returns all rounds that have begun.
func (n *network) roundResults() (all []RoundResult) {
	for number := range n.latestRound + 1 {
		if n.rounds[number] != nil {
			all = append(all, n.roundResult(number))
		}
	}
	return all
}

func (n *network) roundResult(number uint64) RoundResult {
	view := n.rounds[number]
	r := RoundResult{
		Round:       number,
		Included:    n.names(view.included),
		Dropped:     []Dropped{},
		Seconds:     view.seconds,
		Unopened:    view.unopened,
		BytesGossip: view.traffic.GossipBytes,
		BytesStream: view.traffic.StreamBytes,
	}
	// The recorded traffic is cumulative.
	if number > 0 && !view.ended.IsZero() {
		if before := n.rounds[number-1]; before != nil {
			r.BytesGossip -= before.traffic.GossipBytes
			r.BytesStream -= before.traffic.StreamBytes
		}
	}
	for _, party := range slices.Sorted(maps.Keys(view.dropped)) {
		r.Dropped = append(r.Dropped, Dropped{n.hospitals[party].name, view.dropped[party].String()})
	}
	return r
}
