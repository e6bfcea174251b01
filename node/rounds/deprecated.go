package rounds

// LeftOut returns 0.
//
// Deprecated: no patient is left out of a study.
func (s *Sums) LeftOut() int { return 0 }
