package protocol

import (
	"fmt"
	"io"
	"math"
	"slices"
)

// Config is one hospital's configuration for one round.
type Config struct {
	// Self is this hospital's number in the roster.
	Self Party
	// Description is the round as this hospital sees it.
	Description Description
	// Signer signs for Self, and verifies signatures of all.
	Signer Signer
	// Sealer encapsulates the keys of boxes.
	Sealer Sealer
	// Random is the source of seeds and nonces: crypto/rand, or a seeded source in a simulation.
	Random io.Reader
	// Admits reports whether this hospital consents to revealing the sum of a set; nil admits every set. The answer must not change
	// within a round. A hospital neither proposes nor votes for a set that it does not admit, but it still opens one that a quorum
	// has certified, because refusing would end the study for all.
	Admits func(Set) bool
	// Required lists hospitals that are in every set that Admits accepts. It affects only how the round waits for them.
	Required Set
	// Awaits returns the hospitals without which this one admits no set for the time being, unless they abstain. It is called at every
	// tick, and a hospital that it once omits is not awaited again in this round. It may be nil.
	Awaits func() Set
	// Barred lists hospitals that this one excludes from the sum even if they are connected.
	Barred Set
	// GoesOn reports whether the study continues after a round with this sum, and must give the same answer at every hospital; nil
	// means that it never does. If the study continues and f = 0, the round ends without a result certificate: the next round's
	// description, which a quorum must sign, confirms the sum implicitly. The last round always has a certificate.
	GoesOn func(sum Vector) bool
	// Longest is the maximum size in bytes of a message with inline content; 0 stands for MaxMessage. Content that does not fit is
	// fetched separately, unless it is within InlinePublic or InlineBox.
	Longest int
	// These store the large parts of this hospital's own posts; nil keeps them in memory. A crash may lose those of Spool, which a
	// restart computes again. Those of Keep must be durable before the next record, as fetched parts are. Those of Hold are transient,
	// as [Want] describes.
	Spool, Keep, Hold Spool
	// AddFirst adds up the masked updates of a sliced round before the opening, so that they need no replicas, and adds again over
	// the survivors after a dropout. It takes effect only if f = 0 and all hospitals set it.
	AddFirst bool
	// Impatient ends the round without a set as soon as the absent, barred and abstaining hospitals leave fewer than
	// Description.Smallest. It is for a round whose retry needs fewer hospitals, and takes effect if a quorum sets it.
	Impatient bool
	// Background leaves Scheme.Deal and Scheme.Open to the caller, as Effects.Compute, so that the round goes on answering meanwhile.
	// In a hybrid round it also leaves Scheme.Combine. The scheme must allow these beside its other methods, which of package scheme
	// only paillier does.
	Background bool
	// Slack extends the wait for silent dealers by that many ticks. A hospital can say nothing in a round while it is still
	// reconstructing the previous sum, which under scheme paillier may take long.
	Slack uint32
	// IdleTimeout, unless it is 0, replaces Deadlines.Stall once all hospitals that are present have answered, and abstentions leave
	// them too few updates for a set.
	IdleTimeout uint64
	// StepOpened says that this hospital has already sent an opening of the step that the round attempts. It then sends none, except
	// the one that this round's log holds.
	StepOpened bool
	// MinRate is the slowest line that the round waits for, in bytes a tick. While downloads advance (Ticked.Progress), a deadline
	// for content is extended by up to the time that the content takes at this rate. With 0 all deadlines are fixed.
	MinRate uint64
}

// maxLimit is the largest Description.Limit that a round accepts.
const maxLimit = 1 << 60

// Validate returns an error if the configuration is incomplete or inconsistent.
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
		return fmt.Errorf("a sum over at least %d hospitals is impossible in a federation of %d", c.Description.Smallest, t.Parties)
	case c.Description.Length < 1:
		return fmt.Errorf("the length of an update, %d values, is out of range", c.Description.Length)
	case c.Description.Limit < 1 || c.Description.Limit > maxLimit:
		return fmt.Errorf("the limit of the values is %d, and must be from 1 to 2⁶⁰", c.Description.Limit)
	case c.Description.Wraps && (c.Description.Limit > math.MaxInt32 || c.Description.Modulus > 32):
		return fmt.Errorf("words that wrap have 32 bits, not a limit of %d and a modulus of %d", c.Description.Limit, c.Description.Modulus)
	case c.Description.Sliced && c.Description.Scheme != SchemeMasked:
		return fmt.Errorf("scheme %s has no slices", c.Description.Scheme)
	case c.Description.Hybrid && c.Description.Scheme != SchemePaillier:
		return fmt.Errorf("scheme %s has no hybrid encryption", c.Description.Scheme)
	}
	return nil
}

// Event is an input to a round: Received, Fetched, Trained, Computed, Ticked or Recalled.
type Event interface{ event() }

// Received delivers a message from the network. Any hospital may have relayed it.
type Received struct{ Message Message }

// Fetched delivers a requested part, or the requested chunks of it, verified against its Merkle root. The content must be durable
// before the messages of a later step are sent.
type Fetched struct {
	Ref    Ref // as in the Want
	First  uint32
	Count  uint32 // as in the Want; 0: the whole part
	Source Source // has at least these chunks
}

// Trained delivers this hospital's own update. A hospital without one still votes and opens, but does not deal.
type Trained struct {
	Update Vector // nil: there is none
}

// Ticked advances the round's local clock by one tick. Its fields only shorten or extend timeouts, and safety does not depend on
// them.
type Ticked struct {
	// Absent is the output of a failure detector: the hospitals that are believed to be unreachable.
	Absent Set
	// SittingOut lists the hospitals that have said that they sign nothing in this round, as after a restore from a backup.
	// Unlike absent hospitals they can take part in a retry.
	SittingOut Set
	// Rejected lists the hospitals that have refused the study for good, without ever signing a message of it. Unlike the other sets it
	// affects secrecy, so it must rest on their own signed statements.
	Rejected Set
	// Progress reports that new chunks of a wanted part have arrived since the last tick.
	Progress bool
	// Skipped is the number of ticks that have passed undelivered before this one. It lets a simulation cross an idle period in a
	// few steps.
	Skipped uint64
}

// Recalled tells a hospital that has lost its log that a peer in the same round has delivered all the messages it holds, in a pass of
// anti-entropy that began after the loss was known. With enough such witnesses the hospital helps a bare quorum to give the round up. A
// caller that never delivers Recalled keeps it silent.
type Recalled struct{ From Party }

func (Received) event() {}
func (Recalled) event() {}
func (Fetched) event()  {}
func (Trained) event()  {}
func (Ticked) event()   {}

// Effects are what the caller must do after a step, in the order of the fields.
type Effects struct {
	// Save must be durable, in this order, before any message is sent.
	Save []Record
	// Serve lists parts of this hospital's posts that others will request. Read them at once, since the sources may change later.
	Serve []Part
	// Send lists messages to broadcast, except that a message goes only to its recipient if [Message.For] names one.
	Send []Message
	// Want lists parts to fetch. Each is answered with Fetched, at any time.
	Want []Want
	// Compute lists tasks to run. It is empty without Config.Background.
	Compute []Task
	// Outcome ends the round. It is returned once.
	Outcome *Outcome
	// Behind is the description of a later round that a quorum has begun. Fetch its State, then begin that round. Only a Session
	// sets it.
	Behind *Description
}

// add appends the effects of a later step.
func (e *Effects) add(more Effects) {
	e.Save = append(e.Save, more.Save...)
	e.Serve = append(e.Serve, more.Serve...)
	e.Send = append(e.Send, more.Send...)
	e.Want = append(e.Want, more.Want...)
	e.Compute = append(e.Compute, more.Compute...)
	if more.Outcome != nil {
		e.Outcome = more.Outcome
	}
	if more.Behind != nil {
		e.Behind = more.Behind
	}
}

// Part is content together with its content address.
type Part struct {
	Ref    Ref
	Source Source
}

// Want requests a part, or a range of its chunks, from the hospital that announced it or from any other that has it. A part whose
// chunks do not have the expected length must not be delivered.
type Want struct {
	From  Party
	Ref   Ref
	First uint32
	Count uint32 // number of chunks; 0: the whole part
	Each  uint32 // bytes of every chunk but the part's last; 0 if all are wanted

	// Transient chunks may be lost in a crash, and dropped when the round ends, unless [Round.NeedsCopies].
	Transient bool
}

// Split divides the effects just before the first message of the given phase or a later one, or else before the end of the round,
// so that a fault can be injected at that point. If there is no such point, found is false and before holds everything.
func (e Effects) Split(phase Phase) (before, after Effects, found bool) {
	reaches := func(m Message) bool { return m.Slot.Phase >= phase }
	send := slices.IndexFunc(e.Send, reaches)
	if send < 0 && e.Outcome != nil && phase <= Combine { // the round ends without such a message
		before = e
		after = Effects{Outcome: e.Outcome, Behind: e.Behind}
		before.Outcome = nil
		before.Behind = nil
		return before, after, true
	}
	if send < 0 {
		return e, Effects{}, false
	}

	self := e.Send[send].From
	save := slices.IndexFunc(e.Save, func(rec Record) bool {
		return rec.Message != nil && rec.Message.From == self && reaches(*rec.Message)
	})
	// A message that is retransmitted after a restart has no new record, and IndexFunc then returns −1.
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
		Compute: e.Compute,
		Outcome: e.Outcome,
		Behind:  e.Behind,
	}
	return before, after, true
}

// Outcome says how the round ended.
type Outcome struct {
	Sum      Vector  // nil if there is no sum, for one of the reasons below
	Hash     Hash    // identifies the sum, or a spoiled result; signed by a quorum unless the study continues (GoesOn)
	Set      Hash    // identifies the certified set
	Included []Party // hospitals whose updates are in the sum
	Holders  []Party // hospitals that attested all included updates
	Aborted  string  // why the round was aborted, or empty
	Unopened string  // why a quorum ended the round without a set, or empty: no sum of it was opened, or ever will be
	Idle     []Party // hospitals without an update, if that is why
	Spoiled  string  // why the opened values cannot be a sum of honest updates, or empty
}

// Record is an entry of the write-ahead log: a message that was sent or received, or a secret. Secrets must be encrypted under a
// key that is erased when the round ends.
type Record struct {
	Message *Message // nil for a secret
	Secret  []byte
}

// Refusal is the error for a rejected message, after which the round continues. From is the sender, or 0 if that is unknown.
type Refusal struct {
	From Party
	Why  string
	// Lie reports Byzantine behaviour: From signed a message that no honest hospital signs. Otherwise the message may merely have
	// been damaged in transit.
	Lie bool
	// Unsigned reports an invalid signature, which proves nothing about From. The hospital that relayed the message is at fault.
	Unsigned bool
	// Own reports that this hospital's own key has signed a message that is not in its log: the log was restored from a backup, or
	// another process uses the key.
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
