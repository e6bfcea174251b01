package protocol

// Expected returns the empty set.
//
// Deprecated: rounds send no pledges, so [Config.Expected] has no effect.
func (s *Session) Expected(round uint64, offline Set) Set { return Set{} }
