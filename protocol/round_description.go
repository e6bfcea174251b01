package protocol

import (
	"encoding/binary"
	"fmt"
	"math"
	"strings"
)

// Description is what the hospitals must agree on before a round begins. Its hash is bound into every signature, box and proof of
// the round, so hospitals with different descriptions cannot combine anything. This prevents the model inconsistency attack (arXiv
// 2111.07380).
type Description struct {
	Federation   string // name of the federation
	Epoch        uint64 // of the roster
	Roster       Hash   // of the roster
	Study        Hash   // of the study and its task: data columns, model, trainer, quantiser
	Round        uint64
	Step         string // a label for what is summed: "standardise", "train", …
	State        Ref    // the model that the round starts from
	Scheme       string
	Key          Hash // of the key that the scheme needs; zero if it needs none
	Thresholds   Thresholds
	Smallest     uint32 // minimum number of hospitals in a sum, if the study asks for more than the thresholds do
	Length       uint64 // values in an update
	Limit        uint64 // largest |value| in an update
	FractionBits uint32 // of the fixed-point encoding of a value
	Modulus      uint32 // bits of the ring of scheme masked, 32 or 64; 0 elsewhere
	Packing      uint32 // values in one polynomial of scheme shamir; 0 means 1
	Sliced       bool   // scheme masked: each hospital adds up some slices of the vectors, see Slicer
	Deadlines    Deadlines
	// Wraps says that values are words of 32 bits, which every scheme sums modulo 2³². Limit is below 2³¹, and a sum is returned
	// as signed words. The caller must know by other means that a sum has not overflowed.
	Wraps bool
	// Hybrid makes scheme paillier encrypt an update under a fresh ring-LWE key, and only that key under Paillier. It is much faster
	// for long updates, and secrecy then rests on both assumptions. See HybridLayout.
	Hybrid bool
}

// Flags in the encoding of a description.
const (
	flagSliced = 1 << iota
	flagWraps
	flagSafeQuorum
	flagStrictQuorum
	flagHybrid

	knownFlags = 1<<iota - 1
)

func (d Description) flags() (flags uint8) {
	if d.Sliced {
		flags |= flagSliced
	}
	if d.Wraps {
		flags |= flagWraps
	}
	if d.Thresholds.SafeQuorum {
		flags |= flagSafeQuorum
	}
	if d.Thresholds.StrictQuorum {
		flags |= flagStrictQuorum
	}
	if d.Hybrid {
		flags |= flagHybrid
	}
	return flags
}

func (r *reader) flags(d *Description) {
	flags := r.uint8()
	if flags > knownFlags {
		r.fail("unknown flags %#x", flags)
	}
	d.Sliced = flags&flagSliced != 0
	d.Wraps = flags&flagWraps != 0
	d.Thresholds.SafeQuorum = flags&flagSafeQuorum != 0
	d.Thresholds.StrictQuorum = flags&flagStrictQuorum != 0
	d.Hybrid = flags&flagHybrid != 0
}

// Deadlines holds the timeouts of the phases, in ticks. Each is at least 1, except for Stall. Timeouts are local and affect only
// liveness; clocks are never compared.
type Deadlines struct {
	Commit   uint32 // for the descriptions and commitments of others, from this hospital's own
	Training uint32 // replaces Commit for hospitals that report that they are still training
	Deal     uint32 // for deals and their boxes, from the list of commitments
	Attest   uint32 // for attestations, from this hospital's own
	View     uint32 // for each step of an agreement; grows with the view
	// Stall is the timeout after which a hospital votes to end a round that makes no progress. It runs from the hospital's own
	// commitment, or from the openings. 0 lets Again choose it.
	Stall uint32
	// Patient keeps a round waiting when too many hospitals are offline, since a retry would lack them as well.
	Patient bool
}

// Again returns the deadlines for a round that follows the given number of rounds without a result. It always sets Stall, because a
// round could otherwise block for ever: a hospital may wait for messages that came too late for the others, a Byzantine hospital
// can hold up a round that was late once, and hospitals that were partitioned while they committed may share no possible set. Stall
// is longer if f > 0. It doubles with every round without a result, so it eventually exceeds the network's delay (partial
// synchrony).
func (d Deadlines) Again(unopened int, t Thresholds) Deadlines {
	// The default is a few times what the phases and the views of an undisturbed round may take.
	phases := uint64(d.Commit) + uint64(d.Deal) + uint64(d.Attest)
	switch {
	case d.Stall != 0:
	case t.Liars > 0:
		d.Stall = saturate32(3*phases + 20*uint64(d.View))
	default:
		d.Stall = saturate32(2*phases + 5*uint64(d.View))
		d.Patient = true
	}

	// The doublings are capped so that the shift cannot overflow 64 bits.
	d.Stall = saturate32(uint64(d.Stall) << min(unopened, 20))
	return d
}

func saturate32(v uint64) uint32 { return uint32(min(v, math.MaxUint32)) }

// maxName limits the strings of a description, in bytes.
const maxName = 256

// Encode returns the canonical encoding of d.
func (d Description) Encode() []byte {
	b := appendBytes(nil, []byte(d.Federation))
	b = binary.BigEndian.AppendUint64(b, d.Epoch)
	b = append(b, d.Roster[:]...)
	b = append(b, d.Study[:]...)
	b = binary.BigEndian.AppendUint64(b, d.Round)
	b = appendBytes(b, []byte(d.Step))
	b = append(b, d.State.Root[:]...)
	b = binary.BigEndian.AppendUint32(b, d.State.Chunks)
	b = binary.BigEndian.AppendUint64(b, d.State.Size)
	b = appendBytes(b, []byte(d.Scheme))
	b = append(b, d.Key[:]...)

	for _, v := range []int{d.Thresholds.Parties, d.Thresholds.Liars, d.Thresholds.Dropouts} {
		b = binary.BigEndian.AppendUint16(b, uint16(v))
	}

	b = binary.BigEndian.AppendUint32(b, d.Smallest)
	b = binary.BigEndian.AppendUint64(b, d.Length)
	b = binary.BigEndian.AppendUint64(b, d.Limit)
	b = binary.BigEndian.AppendUint32(b, d.FractionBits)
	b = binary.BigEndian.AppendUint32(b, d.Modulus)
	b = binary.BigEndian.AppendUint32(b, d.Packing)
	b = append(b, d.flags())

	for _, v := range []uint32{d.Deadlines.Commit, d.Deadlines.Training, d.Deadlines.Deal, d.Deadlines.Attest, d.Deadlines.View,
		d.Deadlines.Stall} {
		b = binary.BigEndian.AppendUint32(b, v)
	}
	return appendBool(b, d.Deadlines.Patient)
}

// DecodeDescription is the inverse of Encode, and accepts nothing else.
func DecodeDescription(data []byte) (Description, error) {
	r := reader{data: data}
	d := Description{
		Federation:   string(r.bytes(maxName)),
		Epoch:        r.uint64(),
		Roster:       r.hash(),
		Study:        r.hash(),
		Round:        r.uint64(),
		Step:         string(r.bytes(maxName)),
		State:        Ref{Root: r.hash(), Chunks: r.uint32(), Size: r.uint64()},
		Scheme:       string(r.bytes(maxName)),
		Key:          r.hash(),
		Thresholds:   Thresholds{Parties: int(r.uint16()), Liars: int(r.uint16()), Dropouts: int(r.uint16())},
		Smallest:     r.uint32(),
		Length:       r.uint64(),
		Limit:        r.uint64(),
		FractionBits: r.uint32(),
		Modulus:      r.uint32(),
		Packing:      r.uint32(),
	}

	r.flags(&d)
	d.Deadlines = Deadlines{
		Commit:   r.uint32(),
		Training: r.uint32(),
		Deal:     r.uint32(),
		Attest:   r.uint32(),
		View:     r.uint32(),
		Stall:    r.uint32(),
		Patient:  r.bool(),
	}

	if err := r.end(); err != nil {
		return Description{}, fmt.Errorf("decode round description: %w", err)
	}
	return d, nil
}

// SmallestSet returns the minimum number of hospitals in a sum that this round may reveal.
func (d Description) SmallestSet() int { return max(d.Thresholds.SmallestSet(), int(d.Smallest)) }

// Hash identifies d.
func (d Description) Hash() Hash { return Digest("consilium/description/1", d.Encode()) }

// counts formats n, f and c.
func (t Thresholds) counts() string { return fmt.Sprintf("{%d %d %d}", t.Parties, t.Liars, t.Dropouts) }

// Differences describes, for an error message, how another hospital's description differs from d.
func (d Description) Differences(other Description) string {
	var diffs []string
	note := func(what string, mine, theirs any) {
		if mine != theirs {
			diffs = append(diffs, fmt.Sprintf("%s is %v there and %v here", what, theirs, mine))
		}
	}

	note("the federation", d.Federation, other.Federation)
	note("the epoch", d.Epoch, other.Epoch)
	note("the roster", d.Roster.Short(), other.Roster.Short())
	note("the study", d.Study.Short(), other.Study.Short())
	note("the round", d.Round, other.Round)
	note("the step", d.Step, other.Step)
	note("the model", d.State.Root.Short(), other.State.Root.Short())
	note("the scheme", d.Scheme, other.Scheme)
	note("the key", d.Key.Short(), other.Key.Short())
	note("the threshold setting", d.Thresholds.counts(), other.Thresholds.counts())
	note("the safe quorum", d.Thresholds.SafeQuorum, other.Thresholds.SafeQuorum)
	note("the strict quorum", d.Thresholds.StrictQuorum, other.Thresholds.StrictQuorum)
	note("the smallest set", d.Smallest, other.Smallest)
	note("the number of values", d.Length, other.Length)
	note("the largest value", d.Limit, other.Limit)
	note("the fixed point", d.FractionBits, other.FractionBits)
	note("the modulus", d.Modulus, other.Modulus)
	note("the packing", d.Packing, other.Packing)
	note("the slicing", d.Sliced, other.Sliced)
	note("the wrap-around", d.Wraps, other.Wraps)
	note("hybrid encryption", d.Hybrid, other.Hybrid)
	note("the deadline setting", d.Deadlines, other.Deadlines)
	return strings.Join(diffs, "; ")
}
