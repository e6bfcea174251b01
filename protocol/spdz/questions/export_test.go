package questions

import (
	"consilium/model/analysis"
	"consilium/protocol/interactive"
	"consilium/protocol/spdz"
	"consilium/sharing/wide"
)

// WithDealer lets two hospitals compute with a trusted dealer, which takes less time. end restores the real computation.
func WithDealer(begin func(*interactive.Channel, [wide.SeedSize]byte) (*spdz.Engine, error)) (end func()) {
	before := newTwoPartyEngine
	newTwoPartyEngine = begin
	return func() { newTwoPartyEngine = before }
}

// Lie makes a hospital share false equations.
func (s *Study) Lie(lie func(*analysis.Equations)) { s.tamperEquations = lie }

// Invent makes a hospital share invented patients.
func (s *Study) Invent(invent func(*analysis.Patients)) { s.tamperPatients = invent }
