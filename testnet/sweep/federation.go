package sweep

import (
	"context"
	"maps"
	"slices"
	"time"

	"consilium/internal/base/words"
	"consilium/node/identity"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/availability"
	"consilium/testnet/rig"
)

// Federation is what one run simulates.
type Federation struct {
	Study      *study.Study
	Thresholds protocol.Thresholds // of its rounds
	Hospitals  []Hospital
	Links      *rig.Links
	Key        *rig.Key             // of scheme paillier, for real nodes
	Faults     []protocoltest.Fault // scripted ones, in addition to the absences
	Seed       uint64
	Start      time.Time // of the study, for patterns and traces
	Learner    Learner
	Trains     bool // the study has rounds of training

	// Assumptions states the lengths of outages and steps, and the lines, for the reports of a study that trains or does not.
	Assumptions func(trains bool) string
	// Warnings are sentences on the tables and the program, which reports repeat.
	Warnings []string
	// Routine has those of them that report nothing amiss, such as counts of rows. The brief text omits them.
	Routine []string
	// IsEdited, which only a program has, reports whether its files or its data have changed since the sweep began.
	IsEdited func() bool
	// Saved is the outcome of the saved run that this one repeats, or nil.
	Saved *Saved
	// WithoutQuorum is [availability.Outages] of the hospitals.
	WithoutQuorum []float64

	estimatesProcessor bool                 // see Run.Processor
	identities         []*identity.Identity // of the real nodes that have run it, with which a simulation draws the same noise
}

// Hospital is one member of a simulated federation.
type Hospital struct {
	Name      string
	Absences  availability.Model
	Bandwidth int64         // bits a second, in each direction
	Step      time.Duration // that it takes for the update of a training round
}

// Learner is one kind of study. It serves a single run, and is not safe for concurrent use.
type Learner interface {
	// Work returns a hospital's part in the rounds. Party 0 stands for what all share: its Work only describes steps and applies sums.
	Work(p protocol.Party) rounds.StudyWork
	// Observe is called with every state. It returns the scores of the state's latest model if they are cheap, and otherwise nil.
	Observe(state []byte) *Scores
	// Result scores the model that a finished study keeps. It returns nil if the study trains none.
	Result(state []byte) (*Scores, error)
	// Baselines trains without a federation. It returns nil if the study trains no model.
	Baselines(ctx context.Context) (*Baselines, error)
	Close()
}

// Metrics holds the finite figures of a model, by name.
type Metrics map[string]float64

// Scores describes a model on the test patients of all hospitals, whether or not they took part in its training.
type Scores struct {
	Round     int       `json:"round"` // of training, that led to the model
	All       Metrics   `json:"all"`
	Hospitals []Metrics `json:"hospitals"`
	Tested    []int     `json:"tested"` // test examples of each hospital

	weights []map[string]float64 // by hospital: see curve.Point.Weights; nil if all metrics are means over examples
}

// add appends the next hospital's figures. All of them must be means.
func (s *Scores) add(metrics Metrics, tested int) {
	s.Hospitals = append(s.Hospitals, metrics)
	s.Tested = append(s.Tested, tested)
}

// pool sets All to the hospitals' means, weighted as the nodes weight them. A metric that some hospital with test examples lacks is
// left out, since it would describe only the others.
func (s *Scores) pool() *Scores {
	total := 0
	s.All = Metrics{}
	covered := map[string]int{}
	denominators := map[string]float64{}
	for i, metrics := range s.Hospitals {
		total += s.Tested[i]
		for name, value := range metrics {
			weight := s.denominator(i, name)
			s.All[name] += value * weight
			denominators[name] += weight
			covered[name] += s.Tested[i]
		}
	}

	for name := range s.All {
		s.All[name] /= denominators[name]
		if denominators[name] == 0 || covered[name] < total {
			delete(s.All, name)
		}
	}
	return s
}

// cautions names the metrics that pool has left out. A mean over the other runs may flatter a model that has diverged.
func (s *Scores) cautions() (cautions []string) {
	if !slices.ContainsFunc(s.Tested, func(n int) bool { return n > 0 }) {
		return nil
	}
	if len(s.All) == 0 {
		return []string{"No metric is a finite mean at all hospitals, so the figures of quality leave these runs out"}
	}

	for _, metrics := range s.Hospitals {
		for _, name := range slices.Sorted(maps.Keys(metrics)) {
			if _, isPooled := s.All[name]; !isPooled {
				cautions = words.Add(cautions, "The metric "+name+" is undefined at some hospitals, so its overall figures leave these runs out")
			}
		}
	}
	return cautions
}

// denominator returns what a hospital's metric is a mean over.
func (s *Scores) denominator(hospital int, metric string) float64 {
	examples := float64(s.Tested[hospital])
	if s.weights != nil {
		if weight, has := s.weights[hospital][metric]; has {
			return examples * weight
		}
	}
	return examples
}

// Baselines holds the figures of models that were trained without a federation, and scored like the joint one. A model
// that could not be trained has none.
type Baselines struct {
	Pooled Metrics   `json:"pooled"` // on the training patients of all hospitals
	Alone  []Metrics `json:"alone"`  // on those of one
}
