package sweep

import (
	"context"
	"time"

	"consilium/node/identity"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/internal/availability"
	"consilium/testnet/internal/rig"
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

	// Assumptions states the lengths of outages and steps, and the lines, for the reports of a study that trains or does not.
	Assumptions func(trains bool) string
	// Warnings are sentences on the tables and the program, which reports repeat.
	Warnings []string
	// WithoutQuorum is [availability.Outages] of the hospitals.
	WithoutQuorum []float64

	identities []*identity.Identity // of the real nodes that have run it, with which a simulation draws the same noise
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
	Work(p protocol.Party) rounds.Work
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
}

// add appends the next hospital's figures. All of them must be means over test examples.
func (s *Scores) add(metrics Metrics, tested int) {
	s.Hospitals = append(s.Hospitals, metrics)
	s.Tested = append(s.Tested, tested)
}

// pool sets All to the hospitals' means, weighted by their test examples. A metric that some hospital with test examples lacks is
// left out, since it would describe only the others.
func (s *Scores) pool() *Scores {
	total := 0
	s.All = Metrics{}
	covered := map[string]int{}
	for i, metrics := range s.Hospitals {
		total += s.Tested[i]
		for name, value := range metrics {
			s.All[name] += value * float64(s.Tested[i])
			covered[name] += s.Tested[i]
		}
	}

	for name := range s.All {
		s.All[name] /= float64(total)
		if total == 0 || covered[name] < total {
			delete(s.All, name)
		}
	}
	return s
}

// Baselines holds the figures, on the test patients of all hospitals, of models that were trained without a federation. A model
// that could not be trained has none.
type Baselines struct {
	Pooled Metrics   `json:"pooled"` // on the training patients of all hospitals
	Alone  []Metrics `json:"alone"`  // on those of one
}
