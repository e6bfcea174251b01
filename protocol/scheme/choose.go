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
	Why     string // the reason, for display
}

// Choose picks the faster of the two schemes that need no key, shamir and masked, for updates of length values of magnitude up to
// limit. colluders is the size of a coalition that must learn nothing: 0 stands for the maximum, k−1, and smaller values let shamir
// pack. If f > 0 and n is too small for error correction, only masked works.
func Choose(t protocol.Thresholds, length, limit uint64, colluders int) (Choice, error) {
	return choose(t, length, limit, colluders, currentCosts)
}

// ChooseFirst chooses by firstCosts. A training that release 0.1.0 or 0.2.0 has stored names no scheme, and must resume under that choice.
func ChooseFirst(t protocol.Thresholds, length, limit uint64, colluders int) (Choice, error) {
	return choose(t, length, limit, colluders, firstCosts)
}

func choose(t protocol.Thresholds, length, limit uint64, colluders int, costs costModel) (Choice, error) {
	packing, err := Packing(t, colluders)
	if err != nil {
		return Choice{}, err
	}

	shamir := Choice{Scheme: protocol.SchemeShamir, Packing: packing}
	masked := Choice{Scheme: protocol.SchemeMasked, Packing: 1}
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

	// The decision uses costs, which may be firstCosts. The times that are displayed are always the current estimates.
	s := shamir.estimate(t, length, limit, currentCosts)
	m := masked.estimate(t, length, limit, currentCosts)
	if shamirDiscount*shamir.estimate(t, length, limit, costs) <= masked.estimate(t, length, limit, costs) {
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

// Packing returns how many values scheme shamir may pack into one polynomial while staying private against a coalition of colluders
// hospitals. 0 stands for the maximum, k−1, which allows no packing.
func Packing(t protocol.Thresholds, colluders int) (int, error) {
	k := t.Openings()
	switch {
	case colluders < 0 || colluders >= k:
		return 0, fmt.Errorf("%d hospitals that combine their numbers and must learn nothing: from 1 to %d, since %d open a sum; 0 "+
			"takes the most", colluders, k-1, k)
	case colluders == 0 || t.Liars > 0 || t.Parties < minPackingParties:
		return 1, nil
	}
	return k - max(colluders, minPrivacyThreshold), nil
}

// Colluders returns the size of the largest coalition that learns nothing finer than a sum over two other hospitals. It must be
// below the privacy threshold of the sharing, and at least two smaller than the smallest set.
func Colluders(openings, packing, smallestSet int) int {
	return min(openings-max(1, packing), smallestSet-2)
}

// Modulus returns Description.Modulus for a scheme: for masked, the bits of the smaller ring in which sums fit, and otherwise 0.
func Modulus(scheme string, t protocol.Thresholds, limit uint64) uint32 {
	switch {
	case scheme != protocol.SchemeMasked:
		return 0
	case sharing.Ring32.Fits(t.Parties, limit):
		return 32
	}
	return 64
}

// Constants of the cost model: computation in nanoseconds of one core, as measured on the machine of docs/reference/performance.md, and the
// assumed network.
const (
	costWeigh  = 0.9    // one share, times one coefficient
	costFill   = 1.6    // one random element
	costBytes  = 2.5    // hash, seal or store, and read back: one byte
	costMask   = 1.1    // one value of one mask of 32 bits
	costPoint  = 3_000  // one coefficient of one hospital: decode, and verify a share
	costShare  = 80_000 // one deal of scheme masked, apart from its coefficients
	nanosecond = 1e-9

	linkBytes   = 12.5e6 // bytes per second: 100 Mbit/s
	linkDelay   = 0.02   // seconds one way
	boxOverhead = 1200   // bytes of a box beside its content

	// shamirDiscount makes masked, which rests on further assumptions, the choice only if it is at least 5 % faster.
	shamirDiscount = 0.95
)

// costModel holds the communication costs of a release's rounds, as measured over a simulated link.
type costModel struct {
	common       float64 // seconds that a round takes under either scheme
	maskedDelays float64 // message delays that masked needs beyond shamir
	slicedDelays float64 // further message delays of a sliced round
	box          float64 // largest inline box, in bytes
	public       float64 // largest other inline content, in bytes
	request      float64 // seconds to request content that is not inline
	contention   float64 // slowdown of a link that many streams share
	window       float64 // initial window of a stream, in bytes
}

var (
	firstCosts = costModel{
		maskedDelays: 5,
		slicedDelays: 2,
		box:          protocol.InlineBox,
		public:       protocol.InlinePublic,
		request:      0.08,
		contention:   1.3,
		window:       40e3,
	}
	currentCosts = costModel{
		common:       0.1,
		maskedDelays: 2,
		slicedDelays: 3,
		box:          protocol.MostInline,
		public:       protocol.MostInline,
		request:      0.04,
		contention:   1.4,
		window:       60e3,
	}
)

// transfer estimates the seconds of an all-to-all exchange in which each hospital sends parts of part bytes, and sent bytes in all.
// The logarithm accounts for the slow start of a stream.
func (m costModel) transfer(part, sent float64, inline bool) float64 {
	seconds := m.contention*sent/linkBytes + linkDelay*max(0, math.Log2(part/m.window))
	if !inline {
		seconds += m.request
	}
	return seconds
}

// estimate returns how many seconds a round takes with all hospitals connected. n is the number of hospitals, k the openings that
// reconstruct a sum, d the values of an update, and l the values packed into one polynomial.
func (c Choice) estimate(t protocol.Thresholds, length, limit uint64, m costModel) float64 {
	n := float64(t.Parties)
	k := float64(t.Openings())
	d := float64(length)
	if c.Scheme == protocol.SchemeShamir {
		// With f = 0, k−l recipients get a seed in place of their shares.
		l := float64(c.Packing)
		seeds := 0.0
		if t.Liars == 0 {
			seeds = k - l
		}

		// For each polynomial a hospital interpolates n−k+l shares from k points, expands k−l random shares as a dealer and as many as
		// a recipient, and reconstructs l values from k openings. Every byte is handled once by its sender and once by its recipient.
		polynomials := math.Ceil(d / l)
		part := 8 * polynomials
		dealt := (n - 1 - seeds) * part
		opened := (k - 1) * part
		work := polynomials*((n-k+l)*k*costWeigh+2*(k-l)*costFill+l*k*costWeigh) + 2*(dealt+opened)*costBytes
		return m.common + work*nanosecond + m.transfer(part, dealt, part+boxOverhead <= m.box) +
			m.transfer(part, opened, part <= m.public)
	}

	// In scheme masked a hospital verifies the 2k Feldman commitments of each of the n deals.
	modulus := Modulus(c.Scheme, t, limit)
	sliced, _ := Sliced(t, length, modulus)
	work := n * (2*k*costPoint + costShare)
	return m.common + work*nanosecond + estimateSums(t, length, modulus, sliced, m) + m.maskedDelays*linkDelay
}

// estimateSums estimates the seconds spent on the masked updates and their sum. In a sliced round a hospital sends and receives
// f+c+1 vectors and adds up max(2, f+1) of the n slices, after which the roots are posted and the sum is gathered.
func estimateSums(t protocol.Thresholds, length uint64, modulus uint32, sliced bool, m costModel) float64 {
	// part is the size of a masked update in bytes, so part/4 counts its 32-bit words.
	n := float64(t.Parties)
	part := float64(modulus) / 8 * float64(length)
	if !sliced {
		return (2*n*part/4*costMask+2*n*part*costBytes)*nanosecond + m.transfer(part, (n-1)*part, part <= m.public)
	}

	held := float64(t.Missing() + 1)
	added := float64(max(2, t.Liars+1))
	work := (n+added)*part/4*costMask + 2*(held+1)*part*costBytes
	return work*nanosecond + m.transfer(held*part/n, held*part, false) + m.slicedDelays*linkDelay + m.transfer(part/n, part, false)
}

// Vectors returns how much a hospital sends in a round of scheme masked, in multiples of an update. In a sliced round that is about
// f+c+1 for the replicas of its update, and one for its slices of the sum.
func Vectors(t protocol.Thresholds, sliced bool) float64 {
	n := float64(t.Parties)
	if !sliced {
		return n - 1
	}
	return (float64(t.Missing()+1)*(n-1) + n - float64(max(2, t.Liars+1))) / n
}

// Sent returns the bytes that a hospital sends in a round of scheme masked with length values of 32 bits.
func Sent(t protocol.Thresholds, length uint64) float64 {
	sliced, _ := Sliced(t, length, 32)
	return 4 * float64(length) * Vectors(t, sliced)
}

// Sliced reports whether to slice the rounds of scheme masked, and why. Slicing adds message delays, so it must save a fifth of the
// time. The estimate uses firstCosts, because a stored study does not record the answer, and must keep it.
func Sliced(t protocol.Thresholds, length uint64, modulus uint32) (sliced bool, why string) {
	whole := estimateSums(t, length, modulus, false, firstCosts)
	slices := estimateSums(t, length, modulus, true, firstCosts)
	traffic := fmt.Sprintf("a hospital sends %.1f vectors of %d values instead of %.0f, which takes %.3g ms a round at 100 Mbit/s "+
		"instead of %.3g",
		Vectors(t, true), length, Vectors(t, false), 1e3*slices, 1e3*whole)

	if slices > 0.8*whole {
		return false, "not sliced: in slices " + traffic
	}
	return true, "sliced: " + traffic
}
