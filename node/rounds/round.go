package rounds

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"sync/atomic"
	"time"

	"consilium/internal/base/panics"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/store"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// rounds is the state of the study. Only the driver's goroutine touches it.
type rounds struct {
	session *protocol.Session
	position
	step    Step // the round that the position calls for
	more    bool // there is such a round
	due     bool // the driver has not begun it
	current      // the round that runs
	begun   int  // rounds since the start

	kept      map[protocol.Hash]uint64 // parts on disk, by the round that they belong to
	proved    map[string]bool          // evidence that is on the disk
	hooked    [protocol.Done + 1]bool  // phases of the round that a testnet has let begin
	quiet     int                      // ticks since something new came
	late      bool                     // this hospital's last update came too late for its sum
	shown     protocol.Status          // the last that was reported
	follows   uint64                   // the latest round whose model was asked for
	replaced  uint64                   // one more than the last round that is restarted from the others' model
	replacing bool                     // that model is being fetched

	memoryLoss
	ending
	others
}

// current belongs to the round that runs. Its channels go with it, so nothing that a round has asked for reaches the next.
type current struct {
	ctx      context.Context
	end      context.CancelFunc
	held     chan error   // the testnet's hook before the round
	updates  chan update  // this hospital's, when it is computed
	contents chan content // what was fetched
	log      *store.Log
	opened   []*store.Part // fetched for the round, or made for it
	started  time.Time
	trained  bool     // there is an update, or none will come
	applied  *applied // the sum, if it is known
}

// ending is how the study ends here.
type ending struct {
	finished bool
	aborted  *node.AbortedError // why it ended early
	done     time.Time          // when it finished
	farewell int                // ticks since all others were known to have finished
}

// others is what is known of the other hospitals, by party.
type others struct {
	present   []presence
	reached   []uint64        // the round that each says it is in
	differing []protocol.Hash // how each describes this round, if otherwise
	compared  time.Time       // when this hospital last compared with one of them
	comparing []atomic.Bool   // an exchange is under way, or waits for its turn
	exchanges *node.Turns
	answered  []atomic.Int32 // exchanges that this hospital began and each has completed
	unsigned  []atomic.Int32 // messages that each passed on and their authors did not sign
}

// beginRound begins the round that the position calls for, or ends the study. While a testnet holds the beginning up, the driver
// answers the others.
func (n *Node) beginRound(ctx context.Context) error {
	n.due, n.held = false, nil
	if n.aborted != nil || !n.more {
		n.endStudy()
		return nil
	}
	hook, number := n.cfg.Hooks.BeforeRound, n.round
	if hook == nil {
		return n.approachRound(ctx)
	}
	held := make(chan error, 1)
	n.held = held
	n.tasks.Go(func() { held <- hook(ctx, number) })
	return nil
}

// enterRound begins a round, or resumes it after a restart. Messages that came early can end it at once.
func (n *Node) enterRound(ctx context.Context) error {
	n.current = current{contents: make(chan content), started: time.Now()}
	n.current.ctx, n.current.end = context.WithCancel(ctx)
	n.quiet, n.hooked = 0, [protocol.Done + 1]bool{}
	n.begun++
	clear(n.differing)
	description, err := n.describe()
	if err != nil {
		return err
	}
	round, err := n.restore(description)
	if err != nil {
		return err
	}
	if err := n.remind(ctx, round); err != nil {
		return err
	}
	effects, refusals := n.session.Begin(round)
	for _, refused := range refusals {
		if err := n.noteRefusal(ctx, 0, refused); err != nil {
			return err
		}
	}
	if err := n.carryOut(ctx, effects); err != nil || n.due {
		return err
	}
	if n.trained = round.Answered(); !n.trained { // before a restart
		n.train()
	}
	return n.handle(ctx, 0, protocol.Ticked{Absent: n.absent()})
}

// closeRound stops what runs for the round, and closes its files.
func (n *Node) closeRound() error {
	if n.end != nil {
		n.end()
	}
	var errs []error
	for _, part := range n.opened {
		errs = append(errs, part.Close())
	}
	if n.log != nil {
		errs = append(errs, n.log.Close())
	}
	n.current = current{}
	return errors.Join(errs...)
}

// update is what this hospital adds to the sum, or why it adds nothing.
type update struct {
	values protocol.Vector
	err    error
}

// train computes this hospital's update in the background. It adds the noise, so no sum that wants noise lacks it.
func (n *Node) train() {
	updates, round, state, noisy := make(chan update, 1), n.round, n.state, n.step.Noisy
	n.updates = updates
	if n.abstains() {
		updates <- update{}
		return
	}

	n.tasks.Go(func() {
		var values protocol.Vector
		err := panics.Catch(func() (err error) {
			if noisy {
				values, err = n.noisyUpdate(round, state)
			} else {
				values, err = n.cfg.Work.Update(state)
			}
			return err
		})
		updates <- update{values, err}
	})
}

// deal gives the round this hospital's update. Without one the hospital takes part all the same, and its operator reads why.
// After a panic it leaves the study.
func (n *Node) deal(ctx context.Context, u update) error {
	if bug := (*panics.Error)(nil); errors.As(u.err, &bug) {
		return u.err
	}

	if u.err != nil {
		u.values = nil
		n.hospital.Logger.Error("no update in this round: taking part without one", "round", n.round, "error", u.err)
		status := n.session.Round().Status()
		n.tell(Progress{
			Round:    n.round,
			Step:     n.step.Name,
			Phase:    status.Phase,
			Status:   status,
			NoUpdate: u.err.Error(),
		})
	}
	n.trained = true
	return n.handle(ctx, 0, protocol.Trained{Update: u.values})
}

// content is what was fetched for the round: a part, or some of its chunks.
type content struct {
	want   protocol.Want
	source protocol.Source
	part   *store.Part // nil for chunks
	err    error
}

// fetch gets content in the background. It is durable when the driver has it.
func (n *Node) fetch(want protocol.Want) {
	ctx, contents := n.current.ctx, n.contents
	n.kept[want.Ref.Root] = n.round
	n.tasks.Go(func() {
		c := content{want: want}
		if want.Count > 0 {
			c.source, c.err = n.bulk.FetchChunks(ctx, want)
		} else {
			c.part, c.err = n.bulk.Fetch(ctx, want.From, want.Ref)
			c.source = c.part
		}
		if !hand(ctx, contents, c) && c.part != nil {
			c.part.Close()
		}
	})
}

// takeContent gives the round what it wanted, and keeps small parts in the log.
func (n *Node) takeContent(ctx context.Context, c content) error {
	if c.err != nil {
		return fmt.Errorf("fetch a part: %w", c.err)
	}
	if c.part != nil {
		n.opened = append(n.opened, c.part)
		if small := c.part.InMemory(); small != nil && n.log != nil {
			if err := n.log.Keep(small); err != nil {
				return err
			}
		}
	}
	return n.handle(ctx, 0, protocol.Fetched{
		Ref:    c.want.Ref,
		First:  c.want.First,
		Count:  c.want.Count,
		Source: c.source,
	})
}

// describe returns the round as this hospital sees it, and serves the state that it names to hospitals that are behind.
func (n *Node) describe() (protocol.Description, error) {
	ref, err := n.nameState()
	if err != nil {
		return protocol.Description{}, err
	}

	r, s := n.hospital.Roster.Settled(), n.cfg.Study
	d := protocol.Description{
		Federation:   r.Federation,
		Epoch:        r.Epoch,
		Roster:       r.Hash(),
		Study:        s.Hash(),
		Round:        n.round,
		Step:         n.step.Name,
		State:        ref,
		Scheme:       s.Scheme,
		Thresholds:   r.Thresholds(),
		Length:       uint64(n.step.Length),
		Limit:        uint64(n.step.Limit),
		FractionBits: uint32(n.step.FractionBits),
		Deadlines:    n.deadlines(),
		Wraps:        n.step.wraps,
	}
	d.Packing, d.Smallest = s.Packing, uint32(n.smallestSet())
	d.Modulus = scheme.Modulus(d.Scheme, d.Thresholds, d.Limit)
	d.Sliced, _ = s.Slices(d.Thresholds, d.Length, d.Limit)
	if d.Scheme == protocol.SchemeMasked && (d.Wraps || s.Kind() == study.Program && d.Modulus == 32) {
		d.Modulus, d.Sliced = 32, slicesWords(s, d.Thresholds, d.Length)
	}
	if key := n.cfg.Paillier; key != nil && s.Scheme == protocol.SchemePaillier {
		d.Key = key.Digest()
	}
	return d, nil
}

// deadlines returns those of the coming round. An optional sum is given up sooner than another round is repeated, and does not wait
// for a hospital that it needs and the training does not.
func (n *Node) deadlines() protocol.Deadlines {
	planned := n.cfg.Study.RoundDeadlines()
	d := planned.Again(int(n.tries), n.hospital.Roster.Settled().Thresholds())
	if n.step.isOptional() && d.Patient {
		d.Stall, d.Patient = max(planned.Commit, planned.Deal)+planned.Attest, !n.step.exact
	}
	return d
}

// smallestSet is how many hospitals the coming sum needs. The federation may ask for more.
func (n *Node) smallestSet() int { return max(n.cfg.Study.SmallestSet, n.step.Smallest) }

// minSaving is how many bytes slices must spare each hospital to be worth their further round trips.
const minSaving = 1 << 20

// slicesWords reports whether to slice a masked sum of 32-bit words that is added before the opening. scheme.Sliced cannot
// decide that, because it has to keep the choice of the first release.
func slicesWords(s *study.Study, t protocol.Thresholds, length uint64) bool {
	if s.Sliced != nil {
		return *s.Sliced
	}

	vectors := scheme.Vectors(t, true)
	if t.Liars == 0 {
		vectors = 2 * float64(t.Parties-1) / float64(t.Parties)
	}
	return (scheme.Vectors(t, false)-vectors)*4*float64(length) >= minSaving
}

// putPart serves a small part, until the round after the one that it belongs to is over.
func (n *Node) putPart(part protocol.Chunks, round uint64) (protocol.Ref, error) {
	ref, err := protocol.RefOf(part)
	if err != nil {
		return ref, err
	}
	n.kept[ref.Root] = round
	return ref, n.parts.Put(ref, part)
}

// restore makes the round from what the log holds of it. It restarts a round that an earlier version has described differently.
func (n *Node) restore(d protocol.Description) (*protocol.Round, error) {
	scheme, err := scheme.New(n.hospital.Self, d, n.cfg.Paillier)
	if err != nil {
		return nil, err
	}
	cfg, scheme := n.roundConfig(d, scheme)
	log, kept, err := store.OpenLog(n.dir, d.Round, d.Hash())
	if errors.Is(err, store.ErrOtherRound) {
		n.hospital.Logger.Info("this version sums other numbers: the round restarts", "round", d.Round)
		if err := store.ForgetRound(n.dir, d.Round); err != nil {
			return nil, err
		}
		log, kept, err = store.OpenLog(n.dir, d.Round, d.Hash())
	}
	damaged := (*store.DamagedError)(nil)
	if errors.As(err, &damaged) && n.cfg.SitOut {
		n.hospital.Logger.Warn("sitting out a round", "round", d.Round, "why", damaged.Why)
		return protocol.Follow(cfg, scheme)
	}
	if err != nil {
		return nil, err
	}
	n.log = log
	for _, part := range kept.Parts {
		if _, err := n.putPart(part, d.Round); err != nil {
			return nil, err
		}
	}
	if len(kept.Records) > 0 {
		n.hospital.Logger.Info("going on with a round", "round", d.Round, "records", len(kept.Records))
	}
	return protocol.Restore(cfg, scheme, kept.Records)
}

func (n *Node) roundConfig(d protocol.Description, scheme protocol.Scheme) (protocol.Config, protocol.Scheme) {
	cfg := protocol.Config{
		Self:        n.hospital.Self,
		Description: d,
		Signer:      n.hospital.Signer,
		Sealer:      identity.NewSealer(),
		Random:      rand.Reader,
		Spool:       n.spool,
		AddFirst:    d.Wraps || n.cfg.Study.Kind() != study.Task, // a task is still computed together with release 0.2.0
	}
	cfg.GoesOn = func(sum protocol.Vector) bool {
		n.applied = n.applySum(sum)
		return n.applied.more
	}
	n.restrictSets(&cfg)
	if hook := n.cfg.Hooks.Round; hook != nil {
		scheme = hook(&cfg, scheme)
	}
	return cfg, scheme
}

// spool writes the large parts of this hospital's posts to the disk. They stay open until the round is over.
func (n *Node) spool(sources []protocol.Source) ([]protocol.Part, error) {
	parts, err := n.parts.Spool(sources)
	for _, part := range parts {
		n.opened = append(n.opened, part.Source.(*store.Part))
		n.kept[part.Ref.Root] = n.round
	}
	return parts, err
}
