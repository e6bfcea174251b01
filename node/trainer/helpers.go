package trainer

import "consilium/protocol"

// A helper is a member without patients, such as a relay. It runs no program, and its update is zero. The protocol counts it towards a
// round's minimum set like any other member, which lets a sum be revealed with fewer hospitals than the quorum. That minimum is
// therefore SmallestSet plus all helpers, so every sum covers SmallestSet hospitals with patients whichever members are missing.
//
// A helper sets no flags, so the state counts and names only hospitals with patients.

// hospitals returns the number of members with patients.
func (p *Plan) hospitals() int { return p.Parties - p.Helpers }

// helpersFor returns how many helpers a sum over exactly that many hospitals needs to reach the minimum set. It is all or none, because
// a helper that is optional could take the place of a hospital.
func (p *Plan) helpersFor(hospitals int) int {
	if hospitals >= p.SmallestSet+p.Helpers {
		return 0
	}
	return p.Helpers
}

// Helps reports whether this member is a helper. Its updates depend on no patient, and need no noise.
func (t *Trainer) Helps() bool { return t.cfg.Helpers.Has(protocol.Party(t.cfg.Number)) }

// programNumber returns this hospital's number among those with patients, from 1. Programs use it to choose a partition of their data.
func (cfg Config) programNumber() int {
	return cfg.Number - cfg.Helpers.And(protocol.AllOf(cfg.Number)).Len()
}

// ContributorsAndHelpers is [Plan.Contributors] with the helpers that may complete the sum.
func (t *Trainer) ContributorsAndHelpers(encoded []byte) (members []protocol.Party, exact bool) {
	members, exact = t.Plan.Contributors(encoded)
	if members == nil || exact && t.helpersFor(len(members)) == 0 {
		return members, exact
	}
	return protocol.NewSet(members...).Or(t.cfg.Helpers).Parties(), exact
}

// helperUpdate returns a helper's vector in the round after a state, or nil to abstain.
func (t *Trainer) helperUpdate(s state) protocol.Vector {
	if first := len(s.sectionFloats(sectionPoolingSet)); first > 0 && t.helpersFor(first) == 0 {
		return nil
	}

	_, blocks := t.layout(s)
	v := make(protocol.Vector, totalLength(blocks))
	if t.dp != nil {
		v[t.cfg.Number-1] = -t.presenceUnit() // see attendanceBlock
	}
	return v
}
