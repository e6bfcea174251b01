package dp

import (
	"math"

	"consilium/model/analysis/internal/describe"
	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/glm"
	"consilium/model/analysis/internal/survival"
	"consilium/model/analysis/result"
	"consilium/model/table"
)

// Mechanism is a question whose sums add up one vector for each patient, of a bounded length.
type Mechanism interface {
	// Sum returns the next sum, or nil when the answer needs no more.
	Sum(state engine.State) *BoundedSum
	// Learn returns the state after a sum whose values have noise with the standard deviation sd.
	Learn(state engine.State, values []float64, sd float64) engine.State
	// Result returns the answer, or why there is none.
	Result(state engine.State) result.Answer
	// Reveals names what the hospitals learn, in sentences for those who approve a study.
	Reveals() string
}

// BoundedSum is one sum of a mechanism.
type BoundedSum struct {
	Length      int
	Share       float64 // of the question's privacy budget
	Sensitivity float64 // the bound on the Euclidean norm of a patient's vector
	// Each calls its argument with the vector of one patient after the other.
	Each func(rows *table.Table, add func(vector []float64))
}

// MechanismOf returns the differentially private form of a method, or nil if it has none.
func MechanismOf(m engine.Method) (Mechanism, error) {
	switch m := m.(type) {
	case describe.Contingency:
		return noisyTable{Contingency: m}, nil
	case describe.Table1:
		return noisyTable1{Table1: m}, nil
	case survival.Curves:
		return newNoisySurvival(m)
	case glm.Regression:
		return newNoisyFit(m)
	}
	return nil, nil
}

// Spent returns the share of a question's budget that the sums of a final state have taken. Only a regression can leave some.
func Spent(state engine.State) float64 {
	if state[keySpent] == nil {
		return 1
	}
	return state.Scalar(keySpent)
}

// tooNoisy is the reason to refuse an answer when the noise is larger than what hides in it.
const tooNoisy = "too few patients for noise of this strength: ask fewer questions in the study, or allow a larger epsilon"

// propagated returns the standard deviations of figures that are computed from values with independent errors of standard deviation
// sd. It is the delta method, with central differences of width sd.
func propagated(values []float64, sd float64, figures func([]float64) []float64) []float64 {
	squares := make([]float64, len(figures(values)))
	for i, x := range values {
		moved := append([]float64(nil), values...)
		moved[i] = x + sd/2
		high := figures(moved)
		moved[i] = x - sd/2
		low := figures(moved)
		for j := range squares {
			squares[j] += (high[j] - low[j]) * (high[j] - low[j])
		}
	}

	for j, x := range squares {
		squares[j] = math.Sqrt(x)
	}
	return squares
}
