package testnet

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/internal/availability"
	"consilium/testnet/internal/rig"
	"consilium/testnet/internal/sweep"
)

// This file reads the keys of a manifest that say when hospitals are away, and how long they take.

const (
	defaultStep = time.Second
	// roundDelays is about how many message delays a round takes. With the step they make up the default length of an outage.
	roundDelays = 10
)

// timedKey returns a key of the manifest that only a sweep honours, or "" if it has none.
func (m *Manifest) timedKey() string {
	for _, key := range []struct {
		name string
		set  bool
	}{
		{"away", m.Away != nil},
		{"trace", m.Trace != ""},
		{"outage", m.Outage != ""},
		{"step", m.Step != ""},
		{"start", m.Start != ""},
		{"runs", m.Runs != 0},
		{"hospital", slices.ContainsFunc(m.Members, func(h ManifestHospital) bool {
			return h.Away != nil || h.Trace+h.Outage+h.Step+h.Bandwidth != ""
		})},
	} {
		if key.set {
			return key.name
		}
	}
	return ""
}

// atKey places an error at a key of the manifest's top, or at the flag of the same name.
func (r *manifestReader) atKey(err error, key string) error {
	if r.file.InMemory() {
		return fmt.Errorf("--%s: %w", key, err)
	}
	return r.file.At(fmt.Errorf("%s: %w", key, err), key)
}

// sweptRates returns the rates of the key away at the top of the manifest, or rate 0 and its pattern.
func (r *manifestReader) sweptRates() (rates []float64, pattern *availability.Pattern, err error) {
	if rates, pattern, err = parseAway(r.Away); err != nil {
		return nil, nil, r.atKey(err, "away")
	}
	return rates, pattern, nil
}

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

// describeTiming completes a federation with its study's ticks, its lines, and its hospitals' absences at one swept rate.
func (r *manifestReader) describeTiming(f *sweep.Federation, s *scenario, away float64) (err error) {
	if i := slices.IndexFunc(s.faults, protocoltest.Fault.Lie); i >= 0 {
		return r.file.At(fmt.Errorf("fault %s: Byzantine faults are not combined with absences in time; leave out one of them", s.faults[i]), "faults")
	}
	if f.Study, err = r.withNodeTiming(s.study); err != nil {
		return err
	}
	f.Links = &protocoltest.Links{Between: func(a, b protocol.Party) (int64, float64) {
		latency, loss := s.links.Between(a, b)
		return latency.Milliseconds(), loss
	}}

	usual, err := r.usualHospital(s, away)
	if err != nil {
		return err
	}
	traces, err := r.readTraces(s.names())
	if err != nil {
		return err
	}

	var models []availability.Model
	for i, name := range s.names() {
		h := usual
		h.Name = name
		h.Absences.Trace = traces[i]
		if r.Members != nil {
			if err := r.Members[i].adjust(&h); err != nil {
				return r.file.AtHospital(i, fmt.Errorf("hospital %s: %w", name, err))
			}
		}
		f.Hospitals = append(f.Hospitals, h)
		models = append(models, h.Absences)
	}

	f.Assumptions = func(trains bool) string { return r.describeAssumptions(usual, s, trains) }
	f.Start = availability.Start(f.Seed, models)
	if r.Start != "" {
		f.Start, err = parseStart(r.Start)
	}
	if err != nil {
		return r.atKey(err, "start")
	}
	return nil
}

// withNodeTiming returns the study with the ticks and deadlines of real nodes, wherever the manifest sets none. Other testnets shorten
// them to save real time.
func (r *manifestReader) withNodeTiming(s *study.Study) (*study.Study, error) {
	var text bytes.Buffer
	err := toml.NewEncoder(&text).Encode(study.Study{Name: "timing", Task: "synthetic", Tick: r.Study.Tick, Deadlines: r.Study.Deadlines})
	if err != nil {
		return nil, err
	}
	defaults, err := study.Parse(text.Bytes(), nil)
	if err != nil {
		return nil, r.inStudy(err)
	}

	timed := *s
	timed.Tick = defaults.Tick
	timed.Deadlines = defaults.Deadlines
	return &timed, nil
}

// usualHospital returns a hospital that has no keys of its own.
func (r *manifestReader) usualHospital(s *scenario, away float64) (h sweep.Hospital, err error) {
	h.Bandwidth = s.links.Bits
	if h.Step, err = availability.ParseDuration(cmp.Or(r.Step, defaultStep.String())); err != nil {
		return h, r.atKey(err, "step")
	}

	latency, _ := s.links.Between(0, 0)
	aboutARound := max(h.Step+roundDelays*latency, time.Millisecond)
	if h.Absences.Outage, err = parsePositive(cmp.Or(r.Outage, aboutARound.String())); err != nil {
		return h, r.atKey(err, "outage")
	}

	h.Absences.Rate = away
	_, h.Absences.Pattern, err = r.sweptRates()
	return h, err
}

// readTraces returns each hospital's trace: its own, or else that of the manifest's top, or nil.
func (r *manifestReader) readTraces(names []string) ([]*availability.Trace, error) {
	traces := make([]*availability.Trace, len(names))
	if r.Trace != "" {
		var err error
		if traces, err = availability.ReadTraces(r.file.Path(r.Trace), names, ""); err != nil {
			return nil, r.atKey(err, "trace")
		}
	}

	for i, member := range r.Members {
		if member.Trace == "" {
			continue
		}
		own, err := availability.ReadTraces(r.file.Path(member.Trace), names, member.Name)
		if err != nil {
			return nil, r.file.AtHospital(i, fmt.Errorf("hospital %s: trace: %w", member.Name, err))
		}
		traces[i] = own[i]
	}
	return traces, nil
}

// adjust applies a hospital's own keys, except for its trace.
func (m ManifestHospital) adjust(h *sweep.Hospital) (err error) {
	if m.Away != nil {
		rates, pattern, err := parseAway(m.Away)
		if err == nil && len(rates) > 1 {
			err = errors.New("a hospital has one rate: sweep a list at the top of the manifest")
		}
		if err != nil {
			return fmt.Errorf("away: %w", err)
		}
		h.Absences.Rate = rates[0]
		h.Absences.Pattern = pattern
	}

	if h.Absences.Outage, err = parsePositive(cmp.Or(m.Outage, h.Absences.Outage.String())); err != nil {
		return fmt.Errorf("outage: %w", err)
	}
	if h.Step, err = availability.ParseDuration(cmp.Or(m.Step, h.Step.String())); err != nil {
		return fmt.Errorf("step: %w", err)
	}

	if m.Bandwidth != "" {
		line, err := rig.Links{Bandwidth: m.Bandwidth}.Parse()
		if err != nil {
			return err
		}
		h.Bandwidth = line.Bits
	}
	return nil
}

func parseStart(text string) (time.Time, error) {
	for _, layout := range []string{time.DateOnly, "2006-01-02 15:04", time.DateTime} {
		if start, err := time.Parse(layout, text); err == nil {
			return start, nil
		}
	}
	return time.Time{}, fmt.Errorf(`%q is no date: write it as "2027-01-31 18:00"`, text)
}

// describeAssumptions states the times that a reader might not know were assumed, and the absences that a rate does not count.
func (r *manifestReader) describeAssumptions(usual sweep.Hospital, s *scenario, trains bool) string {
	latency, _ := s.links.Between(0, 0)
	clauses := []string{"a random outage lasts " + words.ExactDuration(usual.Absences.Outage) + " on average"}
	if trains {
		clauses = append(clauses, "a training step takes "+words.ExactDuration(usual.Step))
	}
	clauses = append(clauses, fmt.Sprintf("lines have %s and %g Mbit/s", words.ExactDuration(latency), float64(usual.Bandwidth)/1e6))
	text := words.Capital(strings.Join(clauses, "; ")) + "."

	var others []string
	if usual.Absences.Pattern != nil {
		others = append(others, fmt.Sprintf("the pattern %q", r.Away))
	}
	if r.Trace != "" {
		others = append(others, "the trace")
	}
	if (&Manifest{Members: r.Members}).timedKey() != "" {
		others = append(others, "the hospitals' own keys")
	}
	if len(s.faults) > 0 {
		others = append(others, words.Count(len(s.faults), "scripted fault"))
	}
	if others != nil {
		text += " Beside the rates of random outages, the runs follow " + words.And(others) + "."
	}
	return text
}
