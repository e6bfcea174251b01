package driver

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"consilium/node/store"
	"consilium/protocol"
)

// fetched is the position from which a quorum has begun a round.
type fetched struct {
	position
	unsaved  unsaved
	replaces bool // this hospital is in the same round already, but with a different state
}

// follow starts a state transfer: it fetches, in the background, the position of a round that a quorum has begun. replaces
// means that this hospital is in that round already, with a different state.
func (n *Node) follow(ctx context.Context, d protocol.Description, replaces bool) error {
	// The session repeats its advice at every tick until the round is entered, which a restored home does not do at once.
	if max(n.round, n.fetchingRound) >= d.Round && !replaces {
		return nil
	}

	r := n.hospital.Roster.Settled()
	// A different state can be fetched, but a different roster or study cannot.
	if d.Federation != r.Federation || d.Epoch != r.Epoch || d.Roster != r.Hash() || d.Study != n.study.Hash {
		// The copy differs only in these fields, so the error names no others.
		mine := d
		mine.Federation = r.Federation
		mine.Epoch = r.Epoch
		mine.Roster = r.Hash()
		mine.Study = n.study.Hash
		return &DiffersError{n.thresholds().Quorum(), mine.Differences(d)}
	}

	n.fetchingRound = d.Round
	n.hospital.Logger.Info("behind: fetching the model of a later round", "round", n.round, "later", d.Round)
	held := n.pieces
	n.tasks.Go(func() {
		if err := n.catchUp(ctx, d, held, replaces); err != nil {
			sendOrDone(ctx, n.failures, fmt.Errorf("fetch the model of round %d: %w", d.Round, err))
		}
	})
	return nil
}

// adoptPosition continues from a fetched position, unless this hospital has reached its round meanwhile.
func (n *Node) adoptPosition(f fetched) error {
	if n.finished || n.round > f.round || n.round == f.round && !f.replaces {
		return nil
	}
	if n.step.Charged == 0 && n.repeatsOpenedStep(f.position) { // the mark of a private step makes the hospital abstain instead
		n.hospital.Logger.Error("a quorum repeats a step whose sum was already opened, so a member has equivocated: this hospital stays "+
			"out until they are past that step", "round", f.round)
		return nil
	}

	// A quorum's position can prove that a private step had no sum, and may be repeated. After an upgrade has restarted the round,
	// the position may come from fewer hospitals, and proves nothing.
	if _, restarted := n.restart.of(n.round); !restarted {
		if err := n.freeStep(f.position); err != nil {
			return err
		}
	}
	return n.turnTo(f.position, f.unsaved)
}

// repeatsOpenedStep reports whether a position claims that there was no sum in a round of which this hospital has sent an opening or
// applied the sum. If its update entered both sums, it would cancel in their difference.
func (n *Node) repeatsOpenedStep(p position) bool {
	firstAttempt := p.round - uint64(p.tries)
	return firstAttempt < n.round-uint64(n.tries) || firstAttempt <= n.round && n.round < p.round && n.sentOpening
}

// catchUp downloads the position that a description names from any hospitals, and hands it to the driver. held lists the pieces of
// this hospital's own position, which need not be fetched.
//
// The others move on meanwhile, so several calls may download at once. Only one at a time builds a state in memory, and it begins
// from what the one before it has reached.
func (n *Node) catchUp(ctx context.Context, d protocol.Description, held []protocol.Ref, replaces bool) error {
	pieces, parts, err := n.fetchPieces(ctx, d.State, held)
	defer func() {
		for _, part := range parts {
			part.Close()
		}
	}()
	if err != nil {
		return err
	}

	if !sendOrDone(ctx, n.rebuilding, struct{}{}) {
		return ctx.Err()
	}
	defer func() { <-n.rebuilding }()

	reply := make(chan position, 1)
	if !sendOrDone(ctx, n.bases, chan<- position(reply)) {
		return ctx.Err()
	}
	base := <-reply
	if base.round > d.Round || base.round == d.Round && !replaces {
		return nil
	}

	f, err := rebuild(base, pieces, parts, n.cfg.Replayer)
	switch {
	case errors.Is(err, errMoved): // the others' next round triggers another attempt
		return nil
	case err != nil:
		return err
	case f.round != d.Round:
		return fmt.Errorf("the fetched state belongs to a different round, %d", f.round)
	}
	f.replaces = replaces
	sendOrDone(ctx, n.positions, f)
	return nil
}

// fetchPieces returns the references of a position's checkpoint and entries, and downloads those that are not a held prefix.
func (n *Node) fetchPieces(ctx context.Context, name protocol.Ref, held []protocol.Ref) ([]protocol.Ref, fetchedParts, error) {
	part, err := n.bulk.Fetch(ctx, 0, name)
	if err != nil {
		return nil, nil, err
	}

	// The name stands either for a manifest, which lists a checkpoint and entries, or for a checkpoint itself.
	var pieces []protocol.Ref
	parts := fetchedParts{name: part}
	// nameState serves a manifest as a single chunk.
	if small := part.InMemory(); len(small) == 1 {
		pieces = decodeManifest(small[0])
	}
	if pieces == nil {
		return []protocol.Ref{name}, parts, nil
	}

	for _, ref := range pieces[sharedPieces(held, pieces):] {
		if part, err = n.bulk.Fetch(ctx, 0, ref); err != nil {
			return nil, parts, err
		}
		parts[ref] = part
	}
	return pieces, parts, nil
}

// sharedPieces returns len(held) if held is a proper prefix of pieces, and otherwise 0.
func sharedPieces(held, pieces []protocol.Ref) int {
	if len(held) < len(pieces) && slices.Equal(held, pieces[:len(held)]) {
		return len(held)
	}
	return 0
}

// rebuild replays a position from its pieces, starting from base if that is a prefix of them and otherwise from the checkpoint.
func rebuild(base position, pieces []protocol.Ref, parts fetchedParts, r Replayer) (f fetched, err error) {
	shared := sharedPieces(base.pieces, pieces)
	f.position = base
	if shared == 0 {
		encoded, err := parts.read(pieces[0])
		if err == nil {
			f.position, err = decodePosition(encoded)
		}
		if err != nil {
			return f, err
		}
		f.unsaved = asCheckpoint(f.position)
	}

	// Piece 0 is the checkpoint, and the others are entries.
	for _, ref := range pieces[max(shared, 1):] {
		entry, err := parts.read(ref)
		if err == nil {
			f.position, err = f.replay(entry, r)
		}
		if err != nil {
			return f, err
		}
		f.unsaved.entries = append(f.unsaved.entries, entry)
	}
	f.pieces = pieces[:shared]
	return f, nil
}

// fetchedParts holds open parts, which stay readable when the driver clears the store.
type fetchedParts map[protocol.Ref]*store.Part

var errMoved = errors.New("this hospital has moved on, so the fetched entries no longer continue its log")

func (f fetchedParts) read(ref protocol.Ref) ([]byte, error) {
	part := f[ref]
	if part == nil {
		return nil, errMoved
	}

	content := make([]byte, 0, ref.Size)
	buffer := make([]byte, protocol.ChunkSize)
	for i := range part.Chunks() {
		chunk, err := part.ChunkInto(i, buffer)
		if err != nil {
			return nil, err
		}
		content = append(content, chunk...)
	}
	return content, nil
}
