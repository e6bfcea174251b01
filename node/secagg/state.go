package secagg

import (
	"encoding/binary"
	"fmt"

	"consilium/protocol"
)

// outcome is the latest sum of a series, and so its replicated state. The encoding has the round in 8 bytes, a byte for each member
// that is 1 if it is included, and 8 bytes for each value. The state before the first sum is empty.
type outcome struct {
	round    int
	included []protocol.Party
	sum      []int64
}

// roundOf returns the round of a state of the right size, or 0 before the first sum.
func roundOf(state []byte) int {
	if len(state) == 0 {
		return 0
	}
	return int(binary.BigEndian.Uint64(state))
}

func (s *series) stateSize() int { return 8 + s.members + 8*s.step.Length }

func (s *series) checkSize(state []byte) error {
	if len(state) != 0 && len(state) != s.stateSize() {
		return fmt.Errorf("the state has %d bytes instead of %d: join under a new name", len(state), s.stateSize())
	}
	return nil
}

func (s *series) encode(o outcome) []byte {
	state := make([]byte, 8+s.members, s.stateSize())
	binary.BigEndian.PutUint64(state, uint64(o.round))
	for _, party := range o.included {
		state[8+int(party)-1] = 1
	}
	for _, x := range o.sum {
		state = binary.BigEndian.AppendUint64(state, uint64(x))
	}
	return state
}

// decode is the inverse of encode, for a state that checkSize has accepted and that is not empty.
func (s *series) decode(state []byte) outcome {
	o := outcome{round: roundOf(state), sum: make([]int64, s.step.Length)}
	for i, flag := range state[8:][:s.members] {
		if flag != 0 {
			o.included = append(o.included, protocol.Party(i+1))
		}
	}

	values := state[8+s.members:]
	for i := range o.sum {
		o.sum[i] = int64(binary.BigEndian.Uint64(values[8*i:]))
	}
	return o
}
