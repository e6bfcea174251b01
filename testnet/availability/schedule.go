package availability

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"sort"
	"time"
)

// Interval is the time from From up to To, both counted from the start of a study.
type Interval struct{ From, To time.Duration }

// Model describes a hospital's absences. It is offline whenever one of the three sources says so.
type Model struct {
	// Rate is the share of the time that random outages take, in [0, 1), and Outage their mean length. Outages and the periods
	// between them are exponentially distributed, so the hospital is a two-state Markov process, which starts in its stationary
	// distribution.
	Rate   float64
	Outage time.Duration

	Pattern *Pattern // may be nil
	Trace   *Trace   // may be nil
}

// horizon bounds every schedule, so that sums of durations cannot overflow.
const horizon = 100 * 365 * 24 * time.Hour

// Schedule holds the absences of one hospital in one run. They are drawn as far as they are asked for.
type Schedule struct {
	model   Model
	start   time.Time
	traced  []Interval
	random  *rand.Rand
	outages []Interval
	skipped time.Duration
}

// Draw returns the schedule of a study that begins at start. The draws depend only on the seed and the hospital's name, so adding a
// hospital changes no other's.
func (m Model) Draw(seed uint64, hospital string, start time.Time) *Schedule {
	key := sha256.Sum256(fmt.Appendf(nil, "consilium/absences/1 %d %s", seed, hospital))
	return &Schedule{
		model:  m,
		start:  start,
		traced: m.Trace.intervals(start),
		random: rand.New(rand.NewChaCha8(key)),
	}
}

// Skip makes the schedule begin so much later.
func (s *Schedule) Skip(d time.Duration) { s.skipped += d }

// Next returns the first absence that ends after a time, or false if none follows. Absences that overlap or touch are merged, and
// one that is under way is returned as beginning at that time.
func (s *Schedule) Next(after time.Duration) (Interval, bool) {
	after += s.skipped
	absence, ok := s.earliest(after)
	if !ok {
		return absence, false
	}

	for absence.To < horizon {
		following, ok := s.earliest(absence.To)
		if !ok || following.From > absence.To {
			break
		}
		absence.To = following.To
	}
	return Interval{max(absence.From, after) - s.skipped, absence.To - s.skipped}, true
}

// Until returns all absences up to a time, at which the last is cut off.
func (s *Schedule) Until(end time.Duration) (absences []Interval) {
	for absence, ok := s.Next(0); ok && absence.From < end; absence, ok = s.Next(absence.To) {
		absences = append(absences, Interval{absence.From, min(absence.To, end)})
	}
	return absences
}

// earliest returns the interval of any source that begins first, among those that end after a time.
func (s *Schedule) earliest(after time.Duration) (first Interval, found bool) {
	consider := func(candidate Interval, ok bool) {
		if ok && after < horizon && (!found || candidate.From < first.From) {
			first = candidate
			found = true
		}
	}

	s.drawOutages(after)
	consider(firstEndingAfter(s.outages, after))
	consider(firstEndingAfter(s.traced, after))
	consider(s.model.Pattern.next(s.start, after))
	return first, found
}

// firstEndingAfter searches intervals that are sorted and disjoint.
func firstEndingAfter(intervals []Interval, after time.Duration) (Interval, bool) {
	i := sort.Search(len(intervals), func(i int) bool { return intervals[i].To > after })
	if i == len(intervals) {
		return Interval{}, false
	}
	return intervals[i], true
}

// drawOutages draws random outages until one ends after a time.
func (s *Schedule) drawOutages(after time.Duration) {
	rate := s.model.Rate
	if rate == 0 {
		return
	}

	meanOutage := float64(s.model.Outage)
	meanUptime := meanOutage * (1 - rate) / rate
	if s.outages == nil {
		// The exponential distribution has no memory, so an outage that is under way at the start has a whole length left.
		from := time.Duration(0)
		if s.random.Float64() >= rate {
			from = s.exponential(meanUptime)
		}
		s.outages = []Interval{{from, from + s.exponential(meanOutage)}}
	}

	for last := s.outages[len(s.outages)-1]; last.To <= after && last.To < horizon; {
		last.From = last.To + s.exponential(meanUptime)
		last.To = last.From + s.exponential(meanOutage)
		s.outages = append(s.outages, last)
	}
}

// exponential draws a duration of whole milliseconds, the simulator's resolution, and of at least one.
func (s *Schedule) exponential(mean float64) time.Duration {
	drawn := min(mean*s.random.ExpFloat64(), float64(horizon/2))
	return max(time.Duration(drawn).Round(time.Millisecond), time.Millisecond)
}

// Start draws the moment at which a study begins: within the period that the dated traces cover or, without any, within a week.
func Start(seed uint64, models []Model) time.Time {
	first, last := datedPeriod(models)
	random := rand.New(rand.NewChaCha8(sha256.Sum256(fmt.Appendf(nil, "consilium/start/1 %d", seed))))
	return first.Add(time.Duration(random.Int64N(int64(last.Sub(first))))).Truncate(time.Second)
}

// datedPeriod returns the period that the dated traces cover or, without any, the week from aMonday.
func datedPeriod(models []Model) (first, last time.Time) {
	for _, m := range models {
		if m.Trace == nil || !m.Trace.dated {
			continue
		}
		if first.IsZero() || m.Trace.first.Before(first) {
			first = m.Trace.first
		}
		if m.Trace.last.After(last) {
			last = m.Trace.last
		}
	}

	if first.IsZero() {
		return aMonday, aMonday.Add(week)
	}
	return first, last
}
