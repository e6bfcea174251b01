package result

import (
	"math"
	"slices"

	"consilium/model/analysis/internal/num"
)

// This file protects the end of a survival curve, where events are few and far apart. Merging them into the preceding interval would
// hide them, but that interval would then span most of the censorings, and the curve within it would be unknown. So the end is kept
// apart, as a tail. Readers get its numbers at risk and an upper bound on its events, but not which exits are events. That suffices to
// bound the curve: if d events leave n patients at risk, it has fallen by at most the factor n/(n+d), whenever they occurred.

// tail is the end of a group's curve for readers.
type tail struct {
	periods []Period  // with events that are imputed from the limits alone
	most    []float64 // for each cause, the number of events, or MinCount−1 if that is small
	hidden  []Count   // and what readers see in its place
}

// readersCurves returns the curves of one group for readers, and the number of events that these state. The curves end with the
// follow-up, and before fewer than MinCount patients are left.
func readersCurves(strata string, causes []string, all []Period, confType string) (points []Point, events float64) {
	// Drop the last intervals while their end, or the number at risk after them, would describe a few patients.
	for len(all) > 0 && (all[len(all)-1].Timing.Reach == BeyondFollowUp || isSmall(all[len(all)-1].remaining())) {
		all = all[:len(all)-1]
	}

	head, rest := splitTail(all)
	if events = eventsIn(head); events == 0 {
		return nil, 0
	}

	t := tailOf(head, rest)
	points = Curves(strata, causes, slices.Concat(head, t.periods), confType)
	t.addBounds(slices.Collect(slices.Chunk(points, len(head)+len(t.periods))))
	for c, most := range t.most {
		// The total of a tail's events is stated unless it is small.
		if t.hidden[c] == Withheld {
			events += most
		}
	}

	for i := range points {
		points[i].Accuracy.IsProtected = true
	}
	return points, events
}

// remaining returns the number at risk after the period.
func (t Period) remaining() float64 { return t.AtRisk - num.Sum(t.Ended) }

func hasEvents(t Period) bool { return t.Events() > 0 }

func eventsIn(table []Period) (events float64) {
	for _, t := range table {
		events += t.Events()
	}
	return events
}

// splitTail returns the joined intervals of a curve, and the fine intervals that are left for its tail. A fixed follow-up from which few
// are lost needs no tail, and has an exact value on its last day without one.
func splitTail(all []Period) (head, rest []Period) {
	// There is no tail if joining loses no event, patients are known to be at risk on the last day, and at most a quarter are censored
	// early in the last interval with events.
	if whole := joinedTable(all); len(whole) > 0 && all[len(all)-1].Timing.Last > 0 && eventsIn(whole) == eventsIn(all) {
		if last := lastWithEvents(whole); last < 0 || whole[last].Timing.Early <= whole[last].AtRisk/4 {
			return whole, nil
		}
	}

	head, starts := joinedForwards(all)
	// The last interval with events can move to the tail if it joins several, and if the head keeps some events without it.
	if last := lastWithEvents(head); last >= 0 && starts[last+1]-starts[last] > 1 && eventsIn(head[:last]) > 0 {
		if t := head[last]; t.AtRisk-t.Timing.Early-t.Events() < t.Events() { // its lower bound could lose half of the curve
			head = head[:last]
		}
	}
	return head, all[starts[len(head)]:]
}

func lastWithEvents(table []Period) int {
	for i, t := range slices.Backward(table) {
		if hasEvents(t) {
			return i
		}
	}
	return -1
}

// tailOf joins the fine intervals after the head of a curve until each has MinCount exits. It is empty if all have fewer.
func tailOf(head, rest []Period) (t tail) {
	ends := []int{}
	since := 0.
	for i, p := range rest {
		if since += num.Sum(p.Ended); since >= MinCount {
			ends = append(ends, i+1)
			since = 0
		}
	}
	if len(ends) == 0 {
		return t
	}
	ends[len(ends)-1] = len(rest)

	// A small count of events is replaced by its limit in the bounds, and by half of that in the curve, so neither depends on it.
	atRisk := head[len(head)-1].remaining()
	exits := atRisk - rest[len(rest)-1].remaining()
	imputed := []float64{}
	for c := range rest[0].Ended[1:] {
		events := 0.
		for _, p := range rest {
			events += p.Ended[1+c]
		}

		switch {
		case events == 0:
			t.most = append(t.most, 0)
			t.hidden = append(t.hidden, 0)
			imputed = append(imputed, 0)
		case isSmall(events):
			t.most = append(t.most, MinCount-1)
			t.hidden = append(t.hidden, Small)
			imputed = append(imputed, (MinCount-1)/2)
		default:
			t.most = append(t.most, events)
			t.hidden = append(t.hidden, Withheld)
			imputed = append(imputed, events)
		}
	}

	// The events are spread over the tail's intervals in proportion to their exits.
	from := 0
	for _, end := range ends {
		last := rest[end-1]
		leaving := atRisk - last.remaining()
		p := Period{Time: last.Time, AtRisk: atRisk, Ended: []float64{0}, Timing: joinedTiming(rest[from:end], 0)}
		for _, events := range imputed {
			p.Ended = append(p.Ended, events*leaving/max(exits, num.Sum(imputed)))
		}

		p.Ended[0] = max(0, leaving-p.Events())
		p.Timing.Last = MinCount * math.Floor(p.Timing.Last/MinCount) // an exact one would show the censorings that the head has deferred
		p.Exposed = atRisk - max(0, p.Ended[0]-p.Timing.Last)/2
		t.periods = append(t.periods, p)
		atRisk = last.remaining()
		from = end
	}
	return t
}

// addBounds replaces the counts and the bounds of the tail's points, in the curve of each cause.
func (t tail) addBounds(curves [][]Point) {
	first := len(curves[0]) - len(t.periods)
	free := 1. // the greatest share without any event when the tail begins
	for _, curve := range curves {
		free -= curve[first-1].Accuracy.Low
	}

	for c, curve := range curves {
		start := curve[first-1].Accuracy
		for i, row := range t.periods {
			p := &curve[first+i]
			exits := math.Round(num.Sum(row.Ended))
			left := row.AtRisk - exits
			atEnd := row.AtRisk - exits + row.Timing.Last

			// kept is the least share of the curve that survives the tail's events so far: left/(left+most), or better where many are
			// known to be at risk at the end.
			kept := 1.
			if most := t.most[c]; most > 0 {
				kept = max(left/(left+most), 1-most/atEnd)
			}

			low, high := start.Low*kept, start.High
			if p.Cause != "" {
				low, high = start.Low, min(1, start.High+free*(1-kept))
			}

			// The imputed events can be fewer and later than the true ones, so the standard error allows for the most that there can be.
			if most := t.most[c]; most > 0 && p.Cause == "" {
				p.StdError = max(p.StdError, Number(math.Hypot(float64(curve[first-1].StdError), high*(1-kept)/math.Sqrt(most))))
			}

			p.Event = t.hidden[c]
			p.Censor = Withheld
			p.Estimate = max(Number(low), min(Number(high), p.Estimate))
			p.Accuracy.Low = low
			p.Accuracy.High = high
			p.Accuracy.TailExits = exits
			if p.Bounds = between(curve[first+i-1], *p, 1).bounds(); p.Bounds != (Bounds{}) {
				p.ConfLow = min(p.ConfLow, p.Bounds[0])
				p.ConfHigh = max(p.ConfHigh, p.Bounds[1])
			}
		}
	}
}
