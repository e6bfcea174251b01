package driver

import (
	"encoding/binary"
	"errors"

	"consilium/node/store"
	"consilium/protocol"
)

// position is the replicated state of a study before a round. Its encoding is identical at all hospitals, so one that was offline
// can fetch it from any other.
type position struct {
	round    uint64
	tries    uint32    // consecutive rounds without a sum just before this one
	state    []byte    // of the work
	absences []Absence // in all earlier rounds

	pieces []protocol.Ref // names of the checkpoint and of the entries that lead here; nil for a checkpoint that has not been named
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
		return position{}, errors.New("the saved state ends early")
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
func (p position) again() position {
	return position{round: p.round + 1, tries: p.tries + 1, state: p.state, absences: p.absences}
}
