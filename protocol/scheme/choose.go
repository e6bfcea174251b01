package scheme

import (
	"fmt"
	"math"

	"consilium/protocol"
	"consilium/sharing"
)

// Choice names the scheme of a study's sums, and why it was chosen.
type Choice struct {
	Scheme  string
	Packing int    // values in one polynomial of scheme shamir, elsewhere 1
	Why     string // for people
}

// Choose picks the cheaper of the two schemes that need no key, and says why. An update has length values of magnitude up to
// limit. Any colluders hospitals together must learn nothing: 0 stands for the most, k−1, and fewer let scheme shamir pack.
// Where liars are tolerated and n is too small to find wrong openings, only masked works.
func Choose(t protocol.Thresholds, length, limit uint64, colluders int) (Choice, error) {
	return choose(t, length, limit, colluders, today)
}

// ChooseFirst chooses as release 0.1.0 does, for studies that must resume under the scheme with which they began.
func ChooseFirst(t protocol.Thresholds, length, limit uint64, colluders int) (Choice, error) {
	return choose(t, length, limit, colluders, first)
}

func choose(t protocol.Thresholds, length, limit uint64, colluders int, by pace) (Choice, error) {
	packing, err := Packing(t, colluders)
	if err != nil {
		return Choice{}, err
	}
	shamir, masked := Choice{Scheme: protocol.SchemeShamir, Packing: packing}, Choice{Scheme: protocol.SchemeMasked, Packing: 1}
	if _, err := newMasked(1, protocol.Description{
		Thresholds: t,
		Length:     length,
		Limit:      limit,
		Modulus:    Modulus(protocol.SchemeMasked, t, limit),
	}); err != nil {
		shamir.Why = "scheme masked cannot do it: " + err.Error()
		return shamir, nil
	}
	if err := CheckCorrection(t); err != nil {
		masked.Why = fmt.Sprintf("scheme shamir cannot find the wrong answers of %d dishonest hospitals among %d", t.Liars, t.Parties)
		return masked, nil
	}
	s, m := shamir.estimate(t, length, limit, today), masked.estimate(t, length, limit, today)
	if worthIt*shamir.estimate(t, length, limit, by) <= masked.estimate(t, length, limit, by) {
		shamir.Why = fmt.Sprintf("about %s a round (masked: %s)", milliseconds(s), milliseconds(m))
		return shamir, nil
	}
	masked.Why = fmt.Sprintf("about %s a round (shamir: %s)", milliseconds(m), milliseconds(s))
	return masked, nil
}

func milliseconds(seconds float64) string {
	if seconds >= 0.01 {
		return fmt.Sprintf("%.0f ms", 1e3*seconds)
	}
	return fmt.Sprintf("%.2g ms", 1e3*seconds)
}

// Packing returns how many values scheme shamir may pack into one polynomial when any colluders hospitals together must learn
// nothing. 0 stands for the most, k−1, which allows no packing.
func Packing(t protocol.Thresholds, colluders int) (int, error) {
	k := t.Openings()
	switch {
	case colluders < 0 || colluders >= k:
		return 0, fmt.Errorf("%d hospitals that combine their numbers and must learn nothing: from 1 to %d, since %d open a sum; 0 "+
			"takes the most", colluders, k-1, k)
	case colluders == 0 || t.Liars > 0 || t.Parties < leastPacked:
		return 1, nil
	}
	return k - max(colluders, leastSecret), nil
}

// Colluders returns how many hospitals may combine what they know and still see only sums over two other hospitals or more.
// They are fewer than open an update, and two fewer than the smallest set has. One of them may be missing from the sum, so even
// the smallest set does not help them.
func Colluders(openings, packing, smallestSet int) int {
	return min(openings-max(1, packing), smallestSet-2)
}

// Modulus returns the size of the ring that a round's description names, in bits. Scheme masked takes the smaller one in which
// sums fit. Other schemes have none.
func Modulus(scheme string, t protocol.Thresholds, limit uint64) uint32 {
	switch {
	case scheme != protocol.SchemeMasked:
		return 0
	case sharing.Ring32.Fits(t.Parties, limit):
		return 32
	}
	return 64
}

// Costs of a hospital's work, in nanoseconds of one core, and of moving bodies, as measured on the machine of
// docs/performance.md.
const (
	costWeigh  = 0.9   // one share, times one coefficient
	costFill   = 1.6   // one random element
	costBytes  = 2.5   // hash, seal or store, and read back: one byte
	costMask   = 1.1   // one value of one mask of 32 bits
	costPoint  = 3_000 // one coefficient of one hospital: decode, and verify a share
	costShare  = 80_000
	nanosecond = 1e-9

	linkBytes = 12.5e6 // a second: 100 Mbit/s
	linkDelay = 0.02   // seconds one way
	boxAround = 1200   // bytes of a box beside its content

	// worthIt asks for a saving of a twentieth before a study rests on a further assumption.
	worthIt = 0.95
)

// pace is what a release's rounds take beside their work, as measured over a simulated line.
type pace struct {
	common      float64 // seconds of a round with either scheme
	maskedSlots float64 // messages that a round of masked has in sequence beyond one of shamir
	slicedSlots float64 // and one in slices beyond those
	box         float64 // bytes of a box that travel inside its message
	public      float64 // the same for all other content
	ask         float64 // seconds to ask for content that does not
	waste       float64 // factor by which a line is slower that many streams share
	window      float64 // bytes that a stream sends before it hears from the other side
}

var (
	first = pace{
		maskedSlots: 5,
		slicedSlots: 2,
		box:         protocol.InlineBox,
		public:      protocol.InlinePublic,
		ask:         0.08,
		waste:       1.3,
		window:      40e3,
	}
	today = pace{
		common:      0.1,
		maskedSlots: 2,
		slicedSlots: 3,
		box:         protocol.MostInline,
		public:      protocol.MostInline,
		ask:         0.04,
		waste:       1.4,
		window:      60e3,
	}
)

// travel estimates how many seconds parts of so many bytes take from each hospital to each, where one sends so many bytes in
// all. A stream takes some round trips until it is up to speed.
func (by pace) travel(part, sent float64, inline bool) float64 {
	seconds := by.waste*sent/linkBytes + linkDelay*max(0, math.Log2(part/by.window))
	if !inline {
		seconds += by.ask
	}
	return seconds
}

// estimate returns how many seconds a round takes with all hospitals connected.
func (c Choice) estimate(t protocol.Thresholds, length, limit uint64, by pace) float64 {
	n, k, d := float64(t.Parties), float64(t.Openings()), float64(length)
	if c.Scheme == protocol.SchemeShamir {
		l, seeds := float64(c.Packing), 0.0
		if t.Liars == 0 {
			seeds = k - l
		}
		polynomials := math.Ceil(d / l)
		part := 8 * polynomials
		dealt, opened := (n-1-seeds)*part, (k-1)*part
		work := polynomials*((n-k+l)*k*costWeigh+2*(k-l)*costFill+l*k*costWeigh) + 2*(dealt+opened)*costBytes
		return by.common + work*nanosecond + by.travel(part, dealt, part+boxAround <= by.box) + by.travel(part, opened, part <= by.public)
	}
	modulus := Modulus(c.Scheme, t, limit)
	sliced, _ := Sliced(t, length, modulus)
	work := n * (2*k*costPoint + costShare)
	return by.common + work*nanosecond + estimateSums(t, length, modulus, sliced, by) + by.maskedSlots*linkDelay
}

// estimateSums returns the part of that estimate for masked updates and their sum. In a sliced round a hospital receives f+c+1
// vectors and sends as many, and adds up f+1 slices of n. Their roots are posted, and the sum goes around.
func estimateSums(t protocol.Thresholds, length uint64, modulus uint32, sliced bool, by pace) float64 {
	n, part := float64(t.Parties), float64(modulus)/8*float64(length)
	if !sliced {
		return (2*n*part/4*costMask+2*n*part*costBytes)*nanosecond + by.travel(part, (n-1)*part, part <= by.public)
	}
	held, added := float64(t.Missing()+1), float64(max(2, t.Liars+1))
	work := (n+added)*part/4*costMask + 2*(held+1)*part*costBytes
	return work*nanosecond + by.travel(held*part/n, held*part, false) + by.slicedSlots*linkDelay + by.travel(part/n, part, false)
}

// Vectors returns how many vectors as long as an update a hospital sends in a round of scheme masked. In slices these are f+c+1
// for its update, and what it adds up of the sum.
func Vectors(t protocol.Thresholds, sliced bool) float64 {
	n := float64(t.Parties)
	if !sliced {
		return n - 1
	}
	return (float64(t.Missing()+1)*(n-1) + n - float64(max(2, t.Liars+1))) / n
}

// Sent returns how many bytes these vectors have, for updates of length values of 32 bits.
func Sent(t protocol.Thresholds, length uint64) float64 {
	sliced, _ := Sliced(t, length, 32)
	return 4 * float64(length) * Vectors(t, sliced)
}

// Sliced reports whether to slice the rounds of scheme masked, and says why. Slices take a few more messages, so they have to
// save a fifth of the time. It reckons as release 0.1.0 does, which may run at other hospitals.
func Sliced(t protocol.Thresholds, length uint64, modulus uint32) (sliced bool, why string) {
	whole, slices := estimateSums(t, length, modulus, false, first), estimateSums(t, length, modulus, true, first)
	traffic := fmt.Sprintf("a hospital sends %.1f vectors of %d values instead of %.0f, which takes %.3g ms a round at 100 Mbit/s "+
		"instead of %.3g",
		Vectors(t, true), length, Vectors(t, false), 1e3*slices, 1e3*whole)
	if slices > 0.8*whole {
		return false, "not sliced: in slices " + traffic
	}
	return true, "sliced: " + traffic
}
