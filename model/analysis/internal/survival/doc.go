// Package survival reads Surv(…) and answers survfit: Kaplan–Meier curves (1958), cumulative incidence under competing risks, the
// log-rank test (Mantel 1966) and Gray's test (1988). The curves are actuarial (Berkson, Gage 1950), from a
// [LifeTable] whose intervals hold at least ten exits.
//
// It reveals the number of exits in at most 65 pieces of the time axis, the mean and variance of the times in pieces of at least ten
// exits, the events and censorings of each group in each interval, the mean time of at least ten events among as many censorings, and
// the summed statistics of the tests. Each hospital computes these statistics from its own exact times.
//
// # The search for intervals
//
// The search first finds an earliest and a latest interval with at least 10 exits each (ends.go). While it looks for them, a hospital
// reports 0 for one or two exits, and never counts its two most distant patients. The pieces in between are then halved while they have
// 20 exits, and those with fewer than 10 are joined to a neighbour (intervals.go).
//
// A time that a question computes is searched with coarse counts instead (derived.go). Each hospital rounds its counts down to 0, 3, 5,
// 10, 20, 40 and so on, an interval needs 10 exits without any one hospital's, and no mean times are summed.
package survival
