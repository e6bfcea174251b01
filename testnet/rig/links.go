package rig

import (
	"cmp"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"time"

	"consilium/protocol"
	"consilium/testnet/input"
)

// Links describes the symmetric connections between hospitals in a simulated network. Call Parse before use.
type Links struct {
	Profile   string     // lan, wan or dsl, for what is not said below
	Latency   string     // of a packet, such as "20ms"
	Bandwidth string     // of one hospital, in and out: "100mbit", "1gbit", "512kbit" a second
	Loss      *float64   // share of packets that are lost, in [0, 0.5]
	Pairs     []LinkPair // that differ from the rest

	latency time.Duration
	loss    float64
	Bits    int64 // per second, set by Parse
	between map[[2]protocol.Party]Links
}

// LinkPair is the connection of two hospitals.
type LinkPair struct {
	Between []string `toml:"between"`
	Profile string   `toml:"profile"`
	Latency string   `toml:"latency"`
	Loss    *float64 `toml:"loss"`
}

// profiles are a local network, a good wide-area link, and a DSL line.
var profiles = map[string]Links{
	"lan": {latency: time.Millisecond, Bits: 1_000_000_000},
	"wan": {latency: 20 * time.Millisecond, Bits: 100_000_000},
	"dsl": {latency: 35 * time.Millisecond, Bits: 10_000_000, loss: 0.002},
}

const defaultProfile = "wan"

const (
	maxLatency = 10 * time.Second
	maxLoss    = 0.5
)

var bandwidthForm = regexp.MustCompile(`^([0-9]{1,6})(k|m|g)bit$`)

// Parse validates the settings, and takes missing ones from the profile.
func (l Links) Parse() (Links, error) {
	p, known := profiles[cmp.Or(l.Profile, defaultProfile)]
	if !known {
		return l, input.Choice("profile", l.Profile, slices.Sorted(maps.Keys(profiles)))
	}

	l.latency = p.latency
	l.Bits = p.Bits
	l.loss = p.loss
	if l.Latency != "" {
		var err error
		if l.latency, err = time.ParseDuration(l.Latency); err != nil || l.latency < 0 || l.latency > maxLatency {
			return l, fmt.Errorf("latency %q: it must be a duration from 0s to %v, such as \"20ms\"", l.Latency, maxLatency)
		}
	}

	if l.Bandwidth != "" {
		form := bandwidthForm.FindStringSubmatch(l.Bandwidth)
		if form == nil {
			return l, fmt.Errorf("bandwidth %q: expected a number with kbit, mbit or gbit, such as \"100mbit\"", l.Bandwidth)
		}
		number, _ := strconv.ParseInt(form[1], 10, 64) // six digits
		l.Bits = number * map[string]int64{"k": 1e3, "m": 1e6, "g": 1e9}[form[2]]
		if l.Bits < minBits {
			return l, fmt.Errorf("bandwidth %q: it must be at least %dkbit", l.Bandwidth, minBits/1000)
		}
	}

	if l.Loss != nil {
		l.loss = *l.Loss
	}
	if !(l.loss >= 0 && l.loss <= maxLoss) {
		return l, fmt.Errorf("loss %v: it must be a fraction from 0 to %v", l.loss, maxLoss)
	}
	return l, nil
}

// ParsePairs resolves the overrides. names lists the hospitals in the order of their numbers.
func (l *Links) ParsePairs(names []string) error {
	l.between = map[[2]protocol.Party]Links{}
	for _, pair := range l.Pairs {
		if len(pair.Between) != 2 || pair.Between[0] == pair.Between[1] {
			return fmt.Errorf("between = %q: it must name two different hospitals", pair.Between)
		}

		var ends [2]protocol.Party
		for i, name := range pair.Between {
			at := slices.Index(names, name)
			if at < 0 {
				return fmt.Errorf("between: %w", input.Choice("hospital", name, names))
			}
			ends[i] = protocol.Party(at + 1)
		}

		one := Links{Profile: cmp.Or(pair.Profile, l.Profile), Latency: pair.Latency, Loss: pair.Loss}
		// A pair without a profile of its own inherits the latency and loss of the other links, and not those of their profile.
		if pair.Profile == "" {
			one.Latency = cmp.Or(one.Latency, l.latency.String())
			one.Loss = cmp.Or(one.Loss, &l.loss)
		}

		one, err := one.Parse()
		if err != nil {
			return fmt.Errorf("between %s and %s: %w", pair.Between[0], pair.Between[1], err)
		}

		l.between[ends] = one
		l.between[[2]protocol.Party{ends[1], ends[0]}] = one
	}
	return nil
}

// Between returns the latency and the packet loss between two hospitals.
func (l *Links) Between(a, b protocol.Party) (latency time.Duration, loss float64) {
	if one, differs := l.between[[2]protocol.Party{a, b}]; differs {
		return one.latency, one.loss
	}
	return l.latency, l.loss
}

// minBits is the lowest bandwidth that a manifest may set, in bits per second.
const minBits = 64_000

// IsSet reports whether a manifest has any setting of links.
func (l Links) IsSet() bool {
	return l.Profile != "" || l.Latency != "" || l.Bandwidth != "" || l.Loss != nil || l.Pairs != nil
}
