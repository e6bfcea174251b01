package rounds

import (
	"crypto/sha256"

	"consilium/node/budget"
	"consilium/protocol"
)

// LeftOut returns 0.
//
// Deprecated: no patient is left out of a study.
func (s *Sums) LeftOut() int { return 0 }

// Unpaid returns cost, because every study draws fresh noise and pays for it.
//
// Deprecated: use the study's Cost.
func (q NoisyQuestions) Unpaid(home string, cost float64) (float64, error) { return cost, nil }

// drawNoise is the signature of identity.Identity.DrawNoise.
type drawNoise = func(question protocol.Hash, state []byte, part protocol.Vector) (name string, err error)

// Hide adds noise to each question's part of an update, and names the noise. Noise that was drawn before has the same name.
//
// Deprecated: use [identity.Identity.AddNoise] with the study's hash. Noise that two studies share can reveal a patient.
func (q NoisyQuestions) Hide(draw drawNoise, state []byte, update protocol.Vector) (sums []budget.Sum, err error) {
	parts, err := q.parts(state)
	if err != nil {
		return nil, err
	}
	for _, p := range parts {
		own, err := p.Known.MarshalBinary()
		if err != nil {
			return nil, err
		}
		name, err := draw(sha256.Sum256([]byte(p.Question)), own, update[:p.Length])
		if err != nil {
			return nil, err
		}
		sums = append(sums, budget.Sum{Name: name, Rho: p.Cost})
		update = update[p.Length:]
	}
	return sums, nil
}
