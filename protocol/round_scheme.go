package protocol

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"math"
	"math/bits"
	"slices"

	"consilium/internal/base/cores"
)

// Vector is an update in fixed point, or a sum of updates: Description.Length values.
type Vector []int64

// PutWords writes the values as big-endian words of 4 or 8 bytes.
func (v Vector) PutWords(words []byte, width int) {
	if width == 8 {
		for i, x := range v {
			binary.BigEndian.PutUint64(words[8*i:8*i+8], uint64(x))
		}
		return
	}

	for ; len(v) >= 4 && len(words) >= 16; v, words = v[4:], words[16:] { // four at a time, with no bounds checks
		binary.BigEndian.PutUint64(words, uint64(v[0])<<32|uint64(uint32(v[1])))
		binary.BigEndian.PutUint64(words[8:], uint64(v[2])<<32|uint64(uint32(v[3])))
	}
	for i, x := range v {
		binary.BigEndian.PutUint32(words[4*i:], uint32(x))
	}
}

// Seed is one hospital's randomness for one round. A scheme derives all its random choices from it, so that it produces the same
// bytes after a crash.
type Seed [32]byte

// Post is a body and the hospital that posted it: a deal or an opening.
type Post struct {
	From Party
	Body Body
}

// Certified is the set that the agreement has decided, the only one whose sum may be opened in this round. The body of a post is
// empty until its content has arrived.
type Certified struct {
	ID       Hash   // identifies the set and its posts
	JoinedID Hash   // identifies the hospitals that masked, and their deals; zero in other schemes
	Joined   []Post // deals of the hospitals that masked; in other schemes those of the included
	Included []Post // masked updates in the sum; in other schemes deals

	// Context, if it is set, ends when Scheme.Open or Scheme.Combine may give up because nobody needs the result any more.
	Context context.Context
}

// Scheme is the cryptography of a round: it hides updates and reconstructs sums. A scheme has no clock or network, and takes its
// randomness as an argument. It neither signs nor encrypts for recipients; the caller delivers part j of a body to hospital j only.
//
// At hospital j, a body that the scheme gets back has the Public bytes, part 0 and part j of the body that was posted.
type Scheme interface {
	// Name returns the name for --scheme.
	Name() string
	// PartSize returns the largest size of an opening, in bytes.
	PartSize() uint64
	// Shape lists the parts of every deal of a hospital, part 0 first.
	Shape(dealer Party) []PartShape
	// Deal shares or encrypts an update. It is deterministic in its arguments.
	Deal(update Vector, seed Seed) (Body, error)
	// Prove returns the public bytes of this hospital's deal once Body.Name commits to its parts: either the bytes from Deal, or a
	// proof whose challenge is derived from the name.
	Prove(deal Body, seed Seed) ([]byte, error)
	// Check verifies those parts of a deal that are present. *Invalid means that the dealer is at fault.
	Check(from Party, deal Body) error
	// Mask returns, in part 0, the update under masks for the hospitals that joined. joined has no Included yet. Only scheme masked
	// needs Mask.
	Mask(joined Certified, update Vector, seed Seed) (Body, error)
	// MostAnswers returns the maximum number of private parts that a dealer may publish in answer to complaints without losing
	// secrecy. It returns 0 if deals have no private parts.
	MostAnswers() int
	// Openers returns the hospitals that can open, and how many of them are needed.
	Openers() (Set, int)
	// Open returns this hospital's opening in part 0. The hospital holds all included deals. Round calls Open once, after the set
	// is certified, and never for another set.
	Open(set Certified, seed Seed) (Body, error)
	// Combine reconstructs the sum. It returns ErrMoreOpenings if it needs more openings or deals, *BadOpening for an opening that
	// is provably wrong, and *Spoiled, at all hospitals alike, if correct openings give no valid sum.
	Combine(set Certified, openings []Post) (Vector, error)
}

// Names of schemes, for --scheme.
const (
	SchemeShamir   = "shamir"
	SchemeMasked   = "masked"
	SchemePaillier = "paillier"
)

// OpeningChecker is a Scheme whose openings can be verified one by one. A wrong opening is evidence against its sender.
type OpeningChecker interface {
	// CheckOpening returns *Invalid for a wrong opening, the same at all hospitals.
	CheckOpening(set Certified, opening Post) error
}

// OpeningsChecker is a Scheme that identifies wrong openings by error correction over all of them.
type OpeningsChecker interface {
	// Convicts returns *Invalid for an opening that contradicts k+f of the others.
	Convicts(set Hash, opening Post, others []Post) error
}

// ErrMoreOpenings says that the openings so far do not determine the sum.
var ErrMoreOpenings = fmt.Errorf("more openings are needed")

// Invalid is the error for a post that every reader would reject. Any other error from reading a body means that this hospital
// could not read its own copy.
type Invalid struct{ Why string }

func (e *Invalid) Error() string { return e.Why }

func isInvalid(err error) bool { return errors.As(err, new(*Invalid)) }

// BadOpening is the error for an opening that is provably wrong.
type BadOpening struct {
	From Party
	Why  string
}

func (e *BadOpening) Error() string {
	return fmt.Sprintf("the opening of hospital %d is wrong: %s", e.From, e.Why)
}

// Spoiled is the error for correct openings that reconstruct values which honest updates cannot add up to. Some hospital in the set
// has contributed an invalid update, and it is unknown which. All hospitals reach this verdict, so it is as final as a sum.
type Spoiled struct{ Why string }

func (e *Spoiled) Error() string { return e.Why }

// checkRange returns a *Spoiled if v cannot be the sum of that many updates with |value| ≤ limit.
func (v Vector) checkRange(updates int, limit uint64) *Spoiled {
	// If updates·limit exceeds int64, every value is possible.
	high, bound := bits.Mul64(uint64(updates), limit)
	if high > 0 || bound > math.MaxInt64 {
		return nil
	}
	if i := v.indexBeyond(int64(bound)); i >= 0 {
		return &Spoiled{fmt.Sprintf("value %d is beyond what %d updates add up to", i, updates)}
	}
	return nil
}

// indexBeyond returns the index of the first value whose magnitude exceeds limit, or −1.
func (v Vector) indexBeyond(limit int64) int {
	found := make([]int, ceilDiv(len(v), cores.Values)) // by span
	cores.Spans(len(v), cores.Values, func(from, to int) {
		// One comparison suffices, since values below −limit wrap around.
		found[from/cores.Values] = slices.IndexFunc(v[from:to], func(x int64) bool { return uint64(x+limit) > 2*uint64(limit) })
	})

	for span, i := range found {
		if i >= 0 {
			return span*cores.Values + i
		}
	}
	return -1
}

// Inconsistent is the error for openings that contradict each other without showing which is wrong. It aborts the round.
type Inconsistent struct{ Why string }

func (e *Inconsistent) Error() string { return e.Why }
