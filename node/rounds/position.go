package rounds

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"

	"consilium/node/store"
	"consilium/protocol"
)

// position is where a study stands before a round. It is the same at all hospitals, byte for byte: one that was offline fetches
// it from any other.
type position struct {
	round    uint64
	tries    uint32    // rounds just before it that have no sum
	state    []byte    // of the work
	absences []Absence // in all earlier rounds
}

const (
	positionHead = 8 + 4
	hasAbsences  = 1 << 31 // flag in the encoding of tries; a position without absences is encoded as in release 0.2.0
)

func (p position) encode() store.State {
	b := binary.BigEndian.AppendUint64(nil, p.round)
	if len(p.absences) == 0 {
		b = binary.BigEndian.AppendUint32(b, p.tries)
	} else {
		b = appendAbsences(binary.BigEndian.AppendUint32(b, p.tries|hasAbsences), p.absences)
	}
	return store.State{Head: b, Body: p.state}
}

func decodePosition(data []byte) (position, error) {
	if len(data) < positionHead {
		return position{}, errors.New("a state that ends early")
	}

	tries := binary.BigEndian.Uint32(data[8:])
	p := position{round: binary.BigEndian.Uint64(data), tries: tries &^ hasAbsences, state: data[positionHead:]}
	var err error
	if tries&hasAbsences != 0 {
		p.absences, p.state, err = cutAbsences(p.state)
	}
	return p, err
}

// after returns the position after a round that led to a state, without the updates of the missing hospitals.
func (p position) after(state []byte, missing protocol.Set, trained int) position {
	return position{round: p.round + 1, state: state, absences: p.absencesAfter(missing, trained)}
}

// again returns the position after a round without a sum: the next round repeats its step.
func (p position) again() position { return position{p.round + 1, p.tries + 1, p.state, p.absences} }

// fetched is the position from which a quorum has begun a round.
type fetched struct {
	position
	anew bool // this hospital is in that round, and came to it from another model
}

// follow fetches the position of a round that a quorum has begun. The driver continues from there.
func (n *Node) follow(ctx context.Context, d protocol.Description) error {
	anew := n.round == d.Round
	if n.follows >= d.Round && !anew {
		return nil
	}
	r := n.hospital.Roster.Settled()
	if d.Federation != r.Federation || d.Epoch != r.Epoch || d.Roster != r.Hash() || d.Study != n.cfg.Study.Hash() {
		mine := d
		mine.Federation, mine.Epoch, mine.Roster, mine.Study = r.Federation, r.Epoch, r.Hash(), n.cfg.Study.Hash()
		return &DiffersError{r.Thresholds().Quorum(), mine.Differences(d)}
	}
	n.follows = d.Round
	n.hospital.Logger.Info("behind: fetching the model of a later round", "round", n.round, "later", d.Round)
	n.tasks.Go(func() {
		next, err := n.fetchPosition(ctx, d)
		if err != nil {
			hand(ctx, n.failures, fmt.Errorf("fetch the model of round %d: %w", d.Round, err))
			return
		}
		hand(ctx, n.positions, fetched{next, anew})
	})
	return nil
}

// takePosition continues from a fetched position, unless this hospital has reached its round meanwhile.
func (n *Node) takePosition(f fetched) error {
	if n.finished || n.round > f.round || n.round == f.round && !f.anew {
		return nil
	}
	return n.turnTo(f.position)
}

// fetchPosition gets the position that a description names, from any hospital.
func (n *Node) fetchPosition(ctx context.Context, d protocol.Description) (position, error) {
	part, err := n.bulk.Fetch(ctx, 0, d.State)
	if err != nil {
		return position{}, err
	}
	defer part.Close()
	return readPosition(part, d.Round)
}

// readPosition decodes a position, which has to be that before a round.
func readPosition(part *store.Part, round uint64) (position, error) {
	encoded, room := make([]byte, 0, part.Chunks()*protocol.ChunkSize), make([]byte, protocol.ChunkSize)
	for i := range part.Chunks() {
		chunk, err := part.ChunkInto(i, room)
		if err != nil {
			return position{}, err
		}
		encoded = append(encoded, chunk...)
	}
	p, err := decodePosition(encoded)
	if err == nil && p.round != round {
		err = fmt.Errorf("it is of round %d", p.round)
	}
	return p, err
}
