package health

import (
	"cmp"
	"fmt"
	"maps"
	"slices"

	"consilium/internal/base/words"
)

// Lag describes the stragglers of a study, as one hospital has observed them so far. It differs between hospitals and grows with the size
// of a table, so it belongs in no replicated state, signed result or export. It is never modified once it has been handed out.
type Lag struct {
	Waited  *Waits // nil before the first round has ended
	LeftOut []LeftOut

	LeftOutHere string // sentences on why the latest sums lack this hospital's own updates, or ""
}

// Waits is the field "waited" of `status --json` and `study list --json`.
type Waits struct {
	Total float64            `json:"round_seconds"` // duration of all rounds that this hospital has finished
	For   map[string]float64 `json:"seconds"`       // by hospital; a wait for several counts for each
}

// Every round waits for whoever is last, so each of four equal hospitals is awaited for about a quarter of the time. A straggler has been
// awaited for minSeconds and minShare of the time, and either minRatio times as long as a typical other one, or for sureShare of the time.
const (
	minSeconds = 10
	minShare   = 0.1
	minRatio   = 2.5
	sureShare  = 0.5
)

// Stragglers returns the hospitals that have delayed the study notably, the worst first. w may be nil.
func (w *Waits) Stragglers() []string {
	if w == nil {
		return nil
	}

	// The typical wait is the lower median, which one hospital that has long been offline does not move.
	typical := 0.0
	if waits := slices.Sorted(maps.Values(w.For)); len(waits) > 1 {
		typical = waits[(len(waits)-1)/2]
	}
	limit := max(minSeconds, minShare*w.Total, min(minRatio*typical, sureShare*w.Total))

	names := slices.DeleteFunc(slices.Sorted(maps.Keys(w.For)), func(name string) bool { return w.For[name] < limit })
	slices.SortStableFunc(names, func(a, b string) int { return cmp.Compare(w.For[b], w.For[a]) })
	return names
}

// Sentence returns "The rounds have waited 96 s for Dresden, 80 % of their time."
func (w *Waits) Sentence(hospital string) string {
	seconds := w.For[hospital]
	return fmt.Sprintf("The rounds have waited %s for %s, %.0f %% of their time.", words.Duration(seconds), words.Name(hospital),
		100*seconds/max(w.Total, seconds))
}

// Sentences returns the Sentence of each straggler. w may be nil.
func (w *Waits) Sentences() (all []string) {
	for _, name := range w.Stragglers() {
		all = append(all, w.Sentence(name))
	}
	return all
}

// LeftOut is a hospital that is connected, and whose updates the latest sums lack.
type LeftOut struct {
	Hospital string `json:"hospital"`
	Sums     int    `json:"sums"`
}

// String returns "Dresden is connected, and has been in none of the last 40 sums."
func (l LeftOut) String() string {
	return fmt.Sprintf("%s is connected, and has been in none of the last %s sums.", words.Name(l.Hospital), words.Thousands(l.Sums))
}

// Warning adds the next step to String. The cause is known only at that hospital.
func (l LeftOut) Warning() string {
	return l.String() + " Its own log and `hospital-node doctor` there may say why"
}
