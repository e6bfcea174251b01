package analysis

import (
	"fmt"
	"math"
	"strings"

	"consilium/model/analysis/internal/dp"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/rcall"
	"consilium/model/privacy"
	"consilium/model/table"
)

// Noise sets the differential privacy of a study. Each hospital adds the noise of [privacy.AddNoise] to its part of every sum.
type Noise struct {
	Cost      float64 // ρ of all questions together, for each patient
	Certain   int     // hospitals whose noise is in every sum for sure, and that no reader can subtract
	Hospitals int     // all that add noise
	Helpers   int     // those of them without patients

	Privacy privacy.Guarantee // what Cost amounts to, for the answers to state
}

// Noisy asks several questions with differential privacy, and shares the budget evenly among them. The guarantee holds whatever a
// question or a condition selects, so no rule on small groups applies.
type Noisy struct {
	Noise
	questions Together
}

// WithNoise returns the questions with differential privacy. It refuses a question whose sums have no bounded sensitivity.
func (t Together) WithNoise(n Noise) (*Noisy, error) {
	for _, q := range t {
		if q.network() != nil {
			return nil, fmt.Errorf("%s: %w", q.Text, errPrivateNetworkAlone)
		}
		if err := q.checkMode(rcall.ModeNoise); err != nil {
			return nil, err
		}
		if _, err := q.bounded(); err != nil {
			return nil, err
		}
	}
	return &Noisy{Noise: n, questions: t}, nil
}

// bounded returns the differentially private form of the question's method.
func (q *Question) bounded() (dp.Mechanism, error) {
	b, err := dp.MechanismOf(q.spec.Method)
	if b == nil && err == nil {
		err = fmt.Errorf("%s is not supported %s, which is only for %s", q.Text, rcall.ModeNames[rcall.ModeNoise],
			registry.Stating(rcall.ModeNoise))
	}
	return b, err
}

// Hidden describes one question's part of a noisy sum. A node adds up the lengths of the parts to size the round, and their costs to
// charge the privacy budget. It draws the noise itself, for the whole sum.
type Hidden struct {
	Length int
	Cost   float64 // ρ of this sum
}

// Next lists the parts of the coming sum. There are none when all answers are known.
func (n *Noisy) Next(known Known) (parts []Hidden) {
	for i, own := range n.questions.parts(known) {
		if s := n.sum(i, own); s != nil {
			parts = append(parts, Hidden{Length: s.Length, Cost: n.cost() * s.Share})
		}
	}
	return parts
}

// Spent returns the ρ of the sums that have led to a final state.
func (n *Noisy) Spent(known Known) (rho float64) {
	for _, own := range n.questions.parts(known) {
		rho += n.cost() * dp.Spent(own)
	}
	return rho
}

// CheckResumable returns [ErrOutdated] if a question needs another sum, and it is unknown what its earlier ones have cost.
func (n *Noisy) CheckResumable(known Known) error {
	for i, own := range n.questions.parts(known) {
		if dp.IsOutdated(own) && n.sum(i, own) != nil {
			return ErrOutdated
		}
	}
	return nil
}

// NoisyRounds is how many sums questions with noise take at most. A logistic regression can take that many: one for the count, three for
// the scales, one for the second moments, and six Newton steps.
const NoisyRounds = 11

// Length estimates the length of the longest sum.
func (n *Noisy) Length() (length int) {
	for i, q := range n.questions {
		b, err := q.bounded()
		if f, fits := b.(dp.Regression); fits && err == nil {
			length += f.LastSum(nil).Length
			continue
		}
		length += n.sum(i, nil).Length
	}
	return length
}

// MinPatients returns, for each question, about how many patients all hospitals together need for an answer. It follows from the
// columns and the budget alone, so people can read it before anything is spent. It is 0 for a question that is no regression.
func (n *Noisy) MinPatients() []int {
	// Under ρ-zCDP a sum with sensitivity 1 needs noise of variance 1/(2ρ). The Certain hospitals supply that, and the others add as
	// much each.
	unitNoise := math.Sqrt(float64(n.Hospitals) / float64(n.Certain) / (2 * n.cost()))

	least := make([]int, len(n.questions))
	for i, q := range n.questions {
		b, _ := q.bounded()
		if f, fits := b.(dp.Regression); fits {
			least[i] = dp.RoundCount(f.MinPatients(unitNoise))
		}
	}
	return least
}

// sum returns the next sum of a question, or nil if it needs none.
func (n *Noisy) sum(question int, own engine.State) *dp.BoundedSum {
	b, err := n.questions[question].bounded()
	if err != nil || dp.IsCounted(own) { // WithNoise has refused it, or its only sum is known
		return nil
	}
	return b.Sum(own)
}

// cost returns ρ of one question.
func (n *Noisy) cost() float64 { return n.Cost / float64(len(n.questions)) }

// bound returns the norm, in integers, to which a patient's vector is scaled. Each hospital's noise has the fixed width privacy.Width,
// so this scale sets the privacy cost of the sum.
func (n *Noisy) bound(s *dp.BoundedSum) int64 {
	return max(1, privacy.Bound(float64(n.cost()*s.Share), n.Certain))
}

// Add returns this hospital's part of the coming sum, exact and without noise.
func (n *Noisy) Add(known Known, rows *table.Table) (part []int64) {
	parts := n.questions.parts(known)
	for i, q := range n.questions {
		s := n.sum(i, parts[i])
		if s == nil {
			continue
		}
		own := make([]int64, s.Length)
		bound := n.bound(s)
		s.Each(q.usable(rows), func(vector []float64) { privacy.Add(own, vector, s.Sensitivity, bound) })
		part = append(part, own...)
	}

	return part
}

// Take returns what is known after a sum.
func (n *Noisy) Take(known Known, sum []int64) (Known, error) {
	parts := n.questions.parts(known)
	for i, own := range parts {
		s := n.sum(i, own)
		if s == nil {
			continue
		}
		if s.Length > len(sum) {
			return nil, engine.ErrBadSum
		}

		// unit converts the integers, and their noise, back to the scale of the patients' vectors.
		unit := s.Sensitivity / float64(n.bound(s))
		values := make([]float64, s.Length)
		for j := range values {
			values[j] = float64(sum[j]) * unit
		}

		b, err := n.questions[i].bounded()
		if err != nil {
			return nil, err
		}
		// The guarantee counts only the Certain hospitals, but the sum has the independent noise of all.
		sd := math.Sqrt(float64(n.Hospitals)) * privacy.Width * unit
		parts[i] = b.Learn(own, values, sd)
		sum = sum[s.Length:]
	}

	if len(sum) > 0 {
		return nil, engine.ErrBadSum
	}
	return n.questions.joined(known, parts), nil
}

// Answer returns what people read, when no further sum is needed.
func (n *Noisy) Answer(known Known) (answers []Answer) {
	parts := n.questions.parts(known)
	for i, q := range n.questions {
		b, err := q.bounded()
		if err != nil {
			continue
		}
		a := q.finish(b.Result(parts[i]), n.Hospitals-n.Helpers)
		a.Privacy = new(n.Privacy)
		if a.Refused == "" {
			a.Note = strings.TrimSpace(fmt.Sprintf("Noise protects each patient (%v for the whole study). %s", n.Privacy, a.Note))
		}
		answers = append(answers, a)
	}

	return answers
}

// Opens is [Together.Opens] for the sums with noise, which are not those of the exact methods.
func (n *Noisy) Opens() string {
	var sentences []string
	for _, q := range n.questions {
		if b, err := q.bounded(); err == nil {
			sentences = append(sentences, "With noise: the number of patients. "+b.Reveals())
		}
	}
	return strings.Join(sentences, "\n")
}

// Sums returns the length of the first sum, and how many sums the questions take at most.
func (n *Noisy) Sums() (firstLength, maxSums int) {
	maxSums = 1
	for i, q := range n.questions {
		firstLength += n.sum(i, nil).Length
		b, _ := q.bounded()
		if _, fits := b.(dp.Regression); fits {
			maxSums = NoisyRounds
		}
	}
	return firstLength, maxSums
}
