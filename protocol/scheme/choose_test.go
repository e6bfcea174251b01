package scheme

import (
	"testing"

	"consilium/protocol"
)

func TestChooseScheme(t *testing.T) {
	for _, c := range []struct {
		n      int
		f      int
		length uint64
		limit  uint64
		scheme string
	}{
		{4, 0, 20, 1 << 40, protocol.SchemeShamir}, {10, 0, 1000, 1 << 40, protocol.SchemeShamir},
		{10, 0, 1_000_000, 1 << 20, protocol.SchemeMasked},
		{10, 0, 10_000_000, 1 << 40, protocol.SchemeMasked}, // in slices; whole it is as many bytes, because of the seeds
		{100, 0, 1_000_000, 1 << 20, protocol.SchemeMasked},
		{4, 1, 20, 1 << 40, protocol.SchemeMasked},         // 4 hospitals do not correct a wrong opening
		{10, 0, 1_000_000, 1 << 58, protocol.SchemeShamir}, // the sum does not fit the ring
	} {
		choice, err := Choose(protocol.Thresholds{
			Parties:  c.n,
			Liars:    c.f,
			Dropouts: protocol.MostDropouts(c.n, c.f),
		}, c.length, c.limit, 0)
		if err != nil || choice.Scheme != c.scheme || choice.Packing != 1 || choice.Why == "" {
			t.Errorf("%+v: %+v, %v", c, choice, err)
		}
	}
}

// measuredRounds are seconds of rounds, 0 where it was not measured.
var measuredRounds = []struct {
	n        int
	length   uint64
	masked   float64
	masked64 float64
	shamir   float64
}{
	{4, 1_000, 0.142, 0.143, 0.104}, {4, 10_000, 0.152, 0.161, 0.133}, {4, 100_000, 0.292, 0.430, 0.759},
	{10, 100, 0.144, 0.145, 0.104}, {10, 1_000, 0.148, 0.150, 0.112}, {10, 3_000, 0.154, 0.164, 0.129}, {10, 5_000, 0.160, 0.175, 0.151},
	{10, 10_000, 0.176, 0.218, 0.205}, {10, 20_000, 0.239, 0.296, 0.381}, {10, 30_000, 0.263, 0.442, 0.499},
	{10, 100_000, 0.645, 0.890, 1.481}, {10, 1_000_000, 3.028, 5.128, 8.163},
	{30, 1_000, 0.167, 0.178, 0.138}, {30, 10_000, 0.273, 0.437, 0.537}, {30, 100_000, 1.203, 2.027, 4.488},
}

// TestEstimatesAreAsMeasured: what auto reckons with lies within a third of what rounds took over a simulated line. It chooses the
// scheme that was faster there, where they differ by a tenth.
func TestEstimatesAreAsMeasured(t *testing.T) {
	for _, c := range measuredRounds {
		th := protocol.Thresholds{Parties: c.n, Liars: 0, Dropouts: protocol.MostDropouts(c.n, 0)}
		got := map[string]float64{}
		for name, m := range map[string]struct {
			choice Choice
			limit  uint64
			took   float64
		}{
			"masked":   {Choice{Scheme: protocol.SchemeMasked}, 1 << 20, c.masked},
			"masked64": {Choice{Scheme: protocol.SchemeMasked}, 1 << 40, c.masked64},
			"shamir":   {Choice{Scheme: protocol.SchemeShamir, Packing: 1}, 1 << 40, c.shamir},
		} {
			if m.took == 0 {
				continue
			}
			got[name] = m.choice.estimate(th, c.length, m.limit, currentCosts)
			if ratio := got[name] / m.took; !(ratio >= 0.67 && ratio <= 1.5) {
				t.Errorf("%d hospitals, %d values: %s is estimated at %.3f s and took %.3f", c.n, c.length, name, got[name], m.took)
			}
		}
		apart := c.shamir / c.masked
		if choice, err := Choose(th, c.length, 1<<20, 0); err != nil || (apart > 1.1 || apart < 0.9) &&
			(choice.Scheme == protocol.SchemeMasked) != (apart > 1) {
			t.Errorf("%d hospitals, %d values: %s is chosen; shamir took %.3f s, masked %.3f", c.n, c.length, choice.Scheme, c.shamir,
				c.masked)
		}
	}
}

// TestTheFirstReleaseChoosesAlike: these are the lengths at which release 0.1.0 turns to scheme masked, among few and many hospitals.
func TestTheFirstReleaseChoosesAlike(t *testing.T) {
	for _, c := range []struct {
		n      int
		length uint64
		limit  uint64
	}{{4, 7_204, 1 << 20}, {4, 16_725, 1 << 40}, {10, 5_843, 1 << 20}, {10, 22_248, 1 << 40}, {30, 2_537, 1 << 20}, {30, 19_547, 1 << 40}} {
		th := protocol.Thresholds{Parties: c.n, Dropouts: protocol.MostDropouts(c.n, 0)}
		for length, want := range map[uint64]string{c.length - c.length/100: protocol.SchemeShamir, c.length: protocol.SchemeMasked} {
			if choice, err := ChooseFirst(th, length, c.limit, 0); err != nil || choice.Scheme != want {
				t.Errorf("%d hospitals, %d values: %+v, %v", c.n, length, choice, err)
			}
		}
	}
}

// What SECURITY.md promises: one hospital in federations of three to five, two of seven,
// four of ten.
func TestColluders(t *testing.T) {
	for n, want := range map[int]int{3: 1, 4: 1, 5: 1, 6: 2, 7: 2, 10: 4} {
		th := protocol.Thresholds{Parties: n}
		if got := Colluders(th.Openings(), 1, th.SmallestSet()); got != want {
			t.Errorf("of %d hospitals %d may collude, want %d", n, got, want)
		}
	}
}

// Nobody's secrecy is given away for bytes: values are packed when it is said how
// many that collude must learn nothing, and no more than that allows.
func TestPackingFollowsFromColluders(t *testing.T) {
	for _, c := range []struct {
		n         int
		f         int
		colluders int
		packing   int
	}{
		{10, 0, 0, 1}, {10, 0, 5, 1}, {10, 0, 4, 2}, {10, 0, 2, 4}, {10, 0, 1, 4}, {7, 0, 2, 2}, {6, 0, 1, 1}, {11, 1, 2, 1},
		{100, 0, 20, 31},
	} {
		th := protocol.Thresholds{Parties: c.n, Liars: c.f, Dropouts: protocol.MostDropouts(c.n, c.f)}
		packing, err := Packing(th, c.colluders)
		if err != nil || packing != c.packing || c.colluders > 0 && Colluders(th.Openings(), packing, th.Parties) < c.colluders {
			t.Errorf("%+v: %d, %v", c, packing, err)
		}
		if choice, err := Choose(th, 100_000, 1<<40, c.colluders); err != nil || choice.Scheme == protocol.SchemeShamir &&
			choice.Packing != packing {
			t.Errorf("%+v: %+v, %v", c, choice, err)
		}
	}
	for _, colluders := range []int{-1, 6, 1000} {
		if _, err := Choose(protocol.Thresholds{Parties: 10, Liars: 0, Dropouts: 4}, 10, 1, colluders); err == nil {
			t.Errorf("%d of 10 that collude learn nothing, of whom 6 open", colluders)
		}
	}
}
