package study

import (
	"consilium/protocol"
)

// CanStartInTurns reports whether a study may start without all its hospitals being connected at once. It may if its first sum needs every
// hospital, and waits for each. The sums of programs, tasks and private networks may omit an approver, a computation on shares needs
// all at once, and with f > 0 or a chosen deadline stall a round is given up instead of waiting.
// Nodes apply this rule, and sweeps report where it does not hold.
func CanStartInTurns(s *Study, t protocol.Thresholds) bool {
	sumsOverAll := s.Asks() && !s.Kind().OnShares() && s.Privacy == nil
	return sumsOverAll && t.Liars == 0 && s.Deadlines.Stall == 0
}
