package model

import (
	"crypto/sha256"
	"fmt"
	"math"
)

// Hash returns SHA-256 over the plan and the task's hash, as release 0.1.0 computed it.
//
// Deprecated: hospitals compare the hash of the study, which covers the plan.
func (p *Program) Hash() [sha256.Size]byte {
	q := p.plan
	text := fmt.Appendf(nil, "consilium/program/1\ntask %x\ntrainer %s\nrounds %d\nrate %x\nlocal epochs %d\nl2 %x\n",
		q.Task.Hash, q.Trainer, q.Rounds, math.Float64bits(q.Rate), q.LocalEpochs, math.Float64bits(q.L2))
	text = fmt.Appendf(text, "hospitals %d\nevaluate %t\nsmallest group %d\n", q.Hospitals, q.Evaluate, q.SmallestGroup)
	if n := q.Private; n != nil {
		text = fmt.Appendf(text, "private %x %x %d\n", math.Float64bits(n.Epsilon), math.Float64bits(n.Delta), n.Noises)
	}
	return sha256.Sum256(text)
}

// CountLeftOut leaves the update as it is.
//
// Deprecated: no patient is left out of a study, so [Program.Update] has counted all of them.
func (p *Program) CountLeftOut(s State, update []float64, train, test *Dataset) {}
