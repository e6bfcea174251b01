package driver

import (
	"slices"
	"time"

	"consilium/internal/core/pacing"
	"consilium/protocol"
)

// neverConnected reports whether a hospital is neither connected nor known to have dropped out. Only others can serve it.
func (n *Node) neverConnected(p protocol.Party) bool {
	return !n.hospital.IsConnected(p) && !n.hospital.Offline().Has(p)
}

// offline returns the hospitals that cannot take part at present: those whose connection was lost, and those outside the audience.
func (n *Node) offline() protocol.Set {
	outsiders := protocol.AllOf(n.hospital.Parties()).Minus(n.audience())
	return n.hospital.Offline().Or(outsiders)
}

// uptime returns the time on the pacer's clock.
func (n *Node) uptime() time.Duration { return time.Since(n.booted) }

// pacedStep returns what the rules of progress need to know about the position's step.
func (n *Node) pacedStep() pacing.Step {
	return pacing.Step{
		Training:      n.study.TrainingStep != "" && n.step.Name == n.study.TrainingStep,
		Optional:      n.step.IsOptional(),
		RaisesMinimum: n.study.Surplus(n.thresholds(), n.step, 0) > 0,
	}
}

// warnLeftOut logs when this hospital begins to be left out of the sums because its training takes too long.
func (n *Node) warnLeftOut(o protocol.Outcome) {
	wait := time.Duration(n.study.Deadlines.Commit) * n.study.Tick
	late := o.Sum != nil && !slices.Contains(o.Included, n.hospital.Self) && !n.trained && time.Since(n.started) > wait
	if late && !n.late {
		n.hospital.Logger.Warn("this hospital's update came too late for the sum: raise `training` in [deadlines] of the study, or "+
			"train less", "round", n.round)
	}
	n.late = late
}
