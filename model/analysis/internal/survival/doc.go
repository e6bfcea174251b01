// Package survival reads Surv(…) and answers survfit: Kaplan–Meier curves (1958), cumulative incidence under competing risks, the
// log-rank test (Mantel 1966) and Gray's test (1988). In a study the curves are actuarial (Berkson, Gage 1950), from a
// [LifeTable] whose intervals hold at least ten exits.
//
// It reveals the number of exits in at most 51 pieces of the time axis, the mean and variance of the times in pieces of at least ten
// exits, the events and censorings of each group in each interval, the mean time of at least ten events among as many censorings, and
// the summed statistics of the tests. Each hospital computes these statistics from its own exact times. Only exact questions, which
// are for demonstrations, count by day. A time that a question computes is searched with coarse counts instead: see derived.go.
package survival
