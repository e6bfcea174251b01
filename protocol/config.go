package protocol

import (
	"fmt"
	"io"
	"math"
	"slices"
)

// Config holds what one hospital contributes to one round.
type Config struct {
	// Self is this hospital's number in the roster.
	Self Party
	// Description is the round as this hospital sees it.
	Description Description
	// Signer signs for Self, and verifies signatures of all.
	Signer Signer
	// Sealer agrees on the keys of sealed boxes.
	Sealer Sealer
	// Random is the source of seeds and nonces: crypto/rand, or a seeded source in a simulation.
	Random io.Reader
	// Admits reports whether this hospital agrees to open a sum of this set; nil admits all. Its answer must not change within a
	// round. A hospital neither proposes nor votes for a set that it does not admit. It still opens such a set if a quorum has
	// certified it. A certified set that is not opened would end the study for all.
	Admits func(Set) bool
	// Barred are hospitals that this one leaves out of the sum even if they are connected.
	Barred Set
	// GoesOn reports whether another round follows one with this sum, the same at every hospital; nil means that none may. If it
	// does and no liars are tolerated, the round ends with the sum. The next round's description, which a quorum must sign,
	// proves that all have found the same. The last result is signed by itself.
	GoesOn func(sum Vector) bool
	// Longest limits a message with content, in bytes; 0 stands for MaxMessage. Content is fetched if it is larger than that,
	// InlinePublic and InlineBox.
	Longest int
	// Spool stores the large parts of this hospital's own posts; nil keeps them in memory.
	Spool Spool
	// AddFirst adds up the masked updates of a sliced round before the opening, so that they need no spare copies unless a
	// hospital drops out. It has no effect where liars are tolerated, or unless all hospitals set it. Releases up to 0.2.0 take
	// its messages for malformed, so it must not be set where they can take part.
	AddFirst bool
}

// maxLimit limits the values of an update, so that every scheme can add them up.
const maxLimit = 1 << 60

// Validate returns what is missing or wrong.
func (c Config) Validate() error {
	t := c.Description.Thresholds
	if err := t.Validate(); err != nil {
		return err
	}
	switch {
	case c.Self < 1 || int(c.Self) > t.Parties:
		return fmt.Errorf("hospital %d is not in a roster of %d", c.Self, t.Parties)
	case c.Signer == nil || c.Sealer == nil || c.Random == nil:
		return fmt.Errorf("a round needs a signer, a sealer and randomness")
	case int(c.Description.Smallest) > t.Parties:
		return fmt.Errorf("a sum over at least %d hospitals in a federation of %d", c.Description.Smallest, t.Parties)
	case c.Description.Length < 1:
		return fmt.Errorf("an update of %d values", c.Description.Length)
	case c.Description.Limit < 1 || c.Description.Limit > maxLimit:
		return fmt.Errorf("values of up to %d; at least 1 and at most 2⁶⁰", c.Description.Limit)
	case c.Description.Wraps && (c.Description.Limit > math.MaxInt32 || c.Description.Modulus > 32):
		return fmt.Errorf("words that wrap have 32 bits, not a limit of %d and a modulus of %d", c.Description.Limit, c.Description.Modulus)
	case c.Description.Sliced && c.Description.Scheme != SchemeMasked:
		return fmt.Errorf("scheme %s has no slices", c.Description.Scheme)
	}
	return nil
}

// admits reports whether this hospital agrees to open a sum of a set. The empty set ends a round without a sum, and is always
// admitted.
func (c Config) admits(s Set) bool { return c.Admits == nil || s == Set{} || c.Admits(s) }

// Event is an input to a round: Received, Fetched, Trained or Ticked.
type Event interface{ event() }

// Received is a message from the network. Any hospital may have delivered it.
type Received struct{ Message Message }

// Fetched is a part that the round wanted, or the wanted chunks of it, verified against its name. It must be durable before
// messages of a later step are sent.
type Fetched struct {
	Ref    Ref // as in the Want
	First  uint32
	Count  uint32 // as in the Want; 0: the whole part
	Source Source // has at least these chunks
}

// Trained is this hospital's own update. Without one the hospital takes part in the round and does not deal.
type Trained struct {
	Update Vector // nil: there is none
}

// Ticked says that one tick has passed. Absent are hospitals that are known to be unreachable. It only saves waiting, and no
// result depends on it.
type Ticked struct{ Absent Set }

func (Received) event() {}
func (Fetched) event()  {}
func (Trained) event()  {}
func (Ticked) event()   {}

// Effects are what the caller must do after a step, in the order of the fields.
type Effects struct {
	// Save must be durable, in this order, before any message is sent.
	Save []Record
	// Serve are parts of this hospital's posts that others will request. Read them at once: the sources may change later.
	Serve []Part
	// Send goes to every hospital, except for messages that are For one.
	Send []Message
	// Want are parts to fetch. Each is answered with Fetched, at any time.
	Want []Want
	// Outcome ends the round. It is given once.
	Outcome *Outcome
	// Behind says that a quorum has begun a later round, and how it describes that. Fetch the State named there, then begin that
	// round. Only a Session sets it.
	Behind *Description
}

func (e *Effects) add(more Effects) {
	e.Save = append(e.Save, more.Save...)
	e.Serve = append(e.Serve, more.Serve...)
	e.Send = append(e.Send, more.Send...)
	e.Want = append(e.Want, more.Want...)
	if more.Outcome != nil {
		e.Outcome = more.Outcome
	}
	if more.Behind != nil {
		e.Behind = more.Behind
	}
}

// Part is content with its name.
type Part struct {
	Ref    Ref
	Source Source
}

// Want is a part, or some chunks of it, to fetch. It comes from the hospital that announced it, or from any other that has it. A
// part with other chunk lengths than wanted is not fetched.
type Want struct {
	From  Party
	Ref   Ref
	First uint32
	Count uint32 // number of chunks; 0: the whole part
	Each  uint32 // bytes of every chunk but the part's last; 0 if all are wanted
}

// Split divides the effects before the first message of a phase or a later one. The end of the round counts, too. found is false
// if there is no such place, and then everything is in before. A fault at a phase happens between the two parts.
func (e Effects) Split(phase Phase) (before, after Effects, found bool) {
	reaches := func(m Message) bool { return m.Slot.Phase >= phase }
	send := slices.IndexFunc(e.Send, reaches)
	if send < 0 && e.Outcome != nil && phase <= Combine { // the round ends without such a message
		before, after = e, Effects{Outcome: e.Outcome, Behind: e.Behind}
		before.Outcome, before.Behind = nil, nil
		return before, after, true
	}
	if send < 0 {
		return e, Effects{}, false
	}
	self := e.Send[send].From
	save := slices.IndexFunc(e.Save, func(rec Record) bool {
		return rec.Message != nil && rec.Message.From == self && reaches(*rec.Message)
	})
	save = max(save, 0)
	before = Effects{
		Save:  e.Save[:save],
		Send:  e.Send[:send],
		Serve: e.Serve,
		Want:  e.Want,
	}
	after = Effects{
		Save:    e.Save[save:],
		Send:    e.Send[send:],
		Outcome: e.Outcome,
		Behind:  e.Behind,
	}
	return before, after, true
}

// Outcome says how the round ended.
type Outcome struct {
	Sum      Vector  // nil if there is none, for one of the reasons below
	Hash     Hash    // of the sum, or of a spoiled result; signed by a quorum unless the study continues (GoesOn)
	Set      Hash    // names the certified set
	Included []Party // hospitals whose updates are in the sum
	Holders  []Party
	Aborted  string  // why the round was aborted, or empty
	Unopened string  // why a quorum ended the round without a set, or empty: no sum of it was opened, or ever will be
	Idle     []Party // hospitals without an update, if that is why
	Spoiled  string  // why the opened values cannot be a sum of honest updates, or empty
}

// Record is an entry of the store: a message that was sent or received, or a secret. Secrets must be encrypted under a key that
// is erased when the round ends.
type Record struct {
	Message *Message // nil for a secret
	Secret  []byte
}

// Refusal says that an event was refused and changed nothing. From is the hospital that caused it, or 0 if it is unknown.
type Refusal struct {
	From Party
	Why  string
	// Lie means that From signed a message that no honest hospital signs. Without it the message may have been damaged on its
	// way.
	Lie bool
	// Unsigned means that nothing proves who wrote the message. The hospital that passed it on is to blame.
	Unsigned bool
	// Own means that this hospital's own key has signed a message that the hospital does not remember. Its store was restored
	// from a backup, or another process runs with the key.
	Own bool
	// Described is the sender's description of the round, if it differs.
	Described *Description
}

func (e *Refusal) Error() string {
	if e.From == 0 {
		return "refused a message: " + e.Why
	}
	return fmt.Sprintf("refused a message of hospital %d: %s", e.From, e.Why)
}
