package sweep

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/protocol/protocoltest"
	"consilium/testnet/availability"
	"consilium/testnet/input"
	"consilium/testnet/rig"
)

// Keys holds the keys of a manifest, or of one of its hospitals, that say when hospitals are away and how long they take.
type Keys struct {
	Away      any
	Trace     string
	Outage    string
	Step      string
	Bandwidth string // only of a hospital
}

// Timing reads those keys for all runs of a sweep. It is safe for concurrent use.
type Timing struct {
	File input.File
	Keys
	Start   string
	Members []Keys // nil unless the manifest lists its hospitals

	// Tick and Deadlines are those that the manifest's study sets.
	Tick      string
	Deadlines study.Deadlines

	mu            sync.Mutex
	traces        []*availability.Trace // by hospital
	withoutQuorum map[float64][]float64 // by rate
}

// A manifest without the keys step and outage has steps of a second, and outages of a step and about the message delays of a round.
// Saved runs depend on these values. The command line has realistic defaults, which it writes into its manifests.
const (
	manifestStep = time.Second
	roundDelays  = 10
)

// Rates returns the swept rates. A weekly pattern has the single rate 0.
func (t *Timing) Rates() (rates []float64, pattern *availability.Pattern, err error) {
	if rates, pattern, err = parseAway(t.Away); err != nil {
		return nil, nil, t.File.AtKeyOrFlag(err, "away")
	}
	return rates, pattern, nil
}

// ownRate matches an attempt to give one hospital a rate, such as chur:0.5. No time of day looks like that.
var ownRate = regexp.MustCompile(`^([\w-]+)[:=@](0?\.\d+|[\d.]+%)(,|$)`)

// parseAway reads a rate, a list of rates, or a text with rates or a pattern. It returns at least one rate.
func parseAway(value any) (rates []float64, pattern *availability.Pattern, err error) {
	var items []string
	switch value := value.(type) {
	case nil:
		items = []string{"0"}
	case []any:
		for _, item := range value {
			items = append(items, fmt.Sprint(item))
		}
	case string:
		if own := ownRate.FindStringSubmatch(value); own != nil {
			return nil, nil, fmt.Errorf("a rate applies to all hospitals: for %s alone, write away = %q in its [[hospital]] of a manifest, and "+
				"run that with `hospital-node sim FILE.toml` (docs/reference/manifest.md)", own[1], own[2])
		}

		// A pattern names hours or begins with a day.
		if text := strings.ToLower(strings.TrimSpace(value)); strings.Contains(text, ":") || strings.IndexAny(text, "mtwfs") == 0 {
			pattern, err = availability.ParsePattern(value)
			return []float64{0}, pattern, err
		}
		items = strings.Split(value, ",")
	default:
		items = []string{fmt.Sprint(value)}
	}

	for _, item := range items {
		rate, err := availability.ParseRate(item)
		if err != nil {
			return nil, nil, err
		}
		if slices.Contains(rates, rate) {
			return nil, nil, fmt.Errorf("rate %v is listed twice: write fractions with a point, and commas between them", rate)
		}
		rates = append(rates, rate)
	}
	if rates == nil {
		return nil, nil, errors.New("the list is empty: write rates such as [0, 0.1, 0.3]")
	}
	return rates, nil, nil
}

// parsePositive reads a duration of at least a millisecond, the simulator's resolution.
func parsePositive(text string) (time.Duration, error) {
	d, err := availability.ParseDuration(text)
	if err == nil && d < time.Millisecond {
		err = fmt.Errorf("%q is too short: write at least 1ms", text)
	}
	return d, err
}

// Complete gives a federation, which has its study, links, faults and seed, the deadlines of real nodes and its hospitals at one swept
// rate. The names must be the same in every call.
func (t *Timing) Complete(f *Federation, names []string, away float64) (err error) {
	t.mu.Lock()
	defer t.mu.Unlock()

	if i := slices.IndexFunc(f.Faults, protocoltest.Fault.Lie); i >= 0 {
		return t.File.At(fmt.Errorf("fault %s is Byzantine, and a sweep cannot inject such faults: leave it out", f.Faults[i]), "faults")
	}
	if f.Study, err = t.withNodeTiming(f.Study); err != nil {
		return err
	}
	usual, err := t.usualHospital(f.Links, away)
	if err != nil {
		return err
	}
	if t.traces == nil {
		if t.traces, err = t.readTraces(names); err != nil {
			return err
		}
		t.withoutQuorum = map[float64][]float64{}
	}

	var models []availability.Model
	for i, name := range names {
		h := usual
		h.Name = name
		h.Absences.Trace = t.traces[i]
		if i < len(t.Members) { // helpers follow them
			if err := t.Members[i].adjust(&h); err != nil {
				return t.File.AtHospital(i, fmt.Errorf("hospital %s: %w", name, err))
			}
		}
		f.Hospitals = append(f.Hospitals, h)
		models = append(models, h.Absences)
	}

	if t.withoutQuorum[away] == nil {
		t.withoutQuorum[away] = availability.Outages(models)
	}
	f.WithoutQuorum = t.withoutQuorum[away]
	f.Assumptions = func(trains bool) string { return t.describeAssumptions(usual, f, trains) }

	if t.Start == "" {
		f.Start = availability.Start(f.Seed, models)
	} else if f.Start, err = parseStart(t.Start); err != nil {
		return t.File.AtKeyOrFlag(err, "start")
	}
	return nil
}

// withNodeTiming returns the study with the ticks and deadlines of real nodes, wherever the manifest sets none. Other testnets shorten
// them to save real time.
func (t *Timing) withNodeTiming(s *study.Study) (*study.Study, error) {
	var text bytes.Buffer
	err := toml.NewEncoder(&text).Encode(study.Study{Name: "timing", Task: "synthetic", Tick: t.Tick, Deadlines: t.Deadlines})
	if err != nil {
		return nil, err
	}
	defaults, err := study.Parse(text.Bytes(), nil)
	if err != nil {
		return nil, t.File.At(fmt.Errorf("study: %w", err), "study")
	}

	timed := *s
	timed.Tick = defaults.Tick
	timed.Deadlines = defaults.Deadlines
	return &timed, nil
}

// usualHospital returns a hospital that has no keys of its own.
func (t *Timing) usualHospital(links *rig.Links, away float64) (h Hospital, err error) {
	h.Bandwidth = links.Bits
	if h.Step, err = availability.ParseDuration(cmp.Or(t.Step, manifestStep.String())); err != nil {
		return h, t.File.AtKeyOrFlag(err, "step")
	}

	latency, _ := links.Between(0, 0)
	aboutARound := max(h.Step+roundDelays*latency, time.Millisecond)
	if h.Absences.Outage, err = parsePositive(cmp.Or(t.Outage, aboutARound.String())); err != nil {
		return h, t.File.AtKeyOrFlag(err, "outage")
	}

	h.Absences.Rate = away
	_, h.Absences.Pattern, err = t.Rates()
	return h, err
}

// readTraces returns each hospital's trace: its own, or else that of the manifest's top, or nil.
func (t *Timing) readTraces(names []string) ([]*availability.Trace, error) {
	traces := make([]*availability.Trace, len(names))
	if t.Trace != "" {
		var err error
		if traces, err = availability.ReadTraces(t.File.Path(t.Trace), names, ""); err != nil {
			return nil, t.File.AtKeyOrFlag(err, "trace")
		}
	}

	for i, member := range t.Members {
		if member.Trace == "" {
			continue
		}
		own, err := availability.ReadTraces(t.File.Path(member.Trace), names, names[i])
		if err != nil {
			return nil, t.File.AtHospital(i, fmt.Errorf("hospital %s: trace: %w", names[i], err))
		}
		traces[i] = own[i].Replacing(traces[i], names[i])
	}
	return traces, nil
}

// adjust applies a hospital's own keys, except for its trace.
func (k Keys) adjust(h *Hospital) (err error) {
	if k.Away != nil {
		rates, pattern, err := parseAway(k.Away)
		if err == nil && len(rates) > 1 {
			err = errors.New("a hospital has one rate: to sweep several, list them at the top of the manifest")
		}
		if err != nil {
			return fmt.Errorf("away: %w", err)
		}
		h.Absences.Rate = rates[0]
		h.Absences.Pattern = pattern
	}

	if h.Absences.Outage, err = parsePositive(cmp.Or(k.Outage, h.Absences.Outage.String())); err != nil {
		return fmt.Errorf("outage: %w", err)
	}
	if h.Step, err = availability.ParseDuration(cmp.Or(k.Step, h.Step.String())); err != nil {
		return fmt.Errorf("step: %w", err)
	}

	if k.Bandwidth != "" {
		line, err := rig.Links{Bandwidth: k.Bandwidth}.Parse()
		if err != nil {
			return err
		}
		h.Bandwidth = line.Bits
	}
	return nil
}

func parseStart(text string) (time.Time, error) {
	for _, clock := range []string{"", " 15:04", " 15:04:05", "T15:04", "T15:04:05"} {
		for _, zone := range []string{"", "Z07:00", " Z07:00"} {
			if start, err := time.Parse(time.DateOnly+clock+zone, text); err == nil {
				return start, nil
			}
		}
	}
	return time.Time{}, fmt.Errorf(`%q is not a date: write it as "2027-01-31 18:00", or with a time zone as "2027-01-31 18:00+01:00"`, text)
}

// describeAssumptions states the times that a reader might not know were assumed, and the absences that a rate does not count.
func (t *Timing) describeAssumptions(usual Hospital, f *Federation, trains bool) string {
	latency, _ := f.Links.Between(0, 0)
	var clauses []string
	follow := " The runs follow "
	if t.drawsOutages() {
		clauses = append(clauses, "a random outage lasts "+words.ExactDuration(usual.Absences.Outage)+" on average")
		follow = " In addition to any random outages, the runs follow "
	}
	if trains {
		clauses = append(clauses, "a training step takes "+words.ExactDuration(usual.Step))
	}
	clauses = append(clauses, fmt.Sprintf("links have a latency of %s and %g Mbit/s", words.ExactDuration(latency), float64(usual.Bandwidth)/1e6))
	text := words.Capital(strings.Join(clauses, "; ")) + "."

	var others []string
	if usual.Absences.Pattern != nil {
		others = append(others, fmt.Sprintf("the pattern %q", t.Away))
	}
	if t.Trace != "" {
		others = append(others, "the trace")
	}
	if slices.ContainsFunc(t.Members, func(k Keys) bool { return k.Away != nil || k.Trace+k.Outage+k.Step+k.Bandwidth != "" }) {
		others = append(others, "the hospitals' own keys")
	}
	if len(f.Faults) > 0 {
		others = append(others, words.Count(len(f.Faults), "scripted fault"))
	}
	if others != nil {
		text += follow + words.And(others) + "."
	}
	return text
}

// drawsOutages reports whether any run of the sweep has a rate above 0 for any hospital.
func (t *Timing) drawsOutages() bool {
	hasRate := func(k Keys) bool {
		rates, _, err := parseAway(k.Away)
		return err == nil && slices.Max(rates) > 0
	}
	return hasRate(t.Keys) || slices.ContainsFunc(t.Members, hasRate)
}
