package protocol

// awaited returns the hospitals of Config.Awaits that can still be in the set.
func (r *Round) awaited() Set {
	return r.awaits.Minus(r.abstained).Minus(r.convicted).Minus(r.cfg.Barred)
}

// lacksAwaited reports whether this hospital admits no new set until another returns.
func (r *Round) lacksAwaited() bool { return r.awaited().And(r.offline) != Set{} }

// admits reports whether this hospital consents to the sum of a set now. The empty set, which ends a round without a sum, is always
// admitted.
func (r *Round) admits(s Set) bool {
	return s == Set{} || r.awaited().Within(s) && (r.cfg.Admits == nil || r.cfg.Admits(s))
}
