package rounds

import (
	"consilium/node/store"
)

// Reached is where a study stands between two rounds. It is the same at all hospitals. Its slices must not be changed.
type Reached struct {
	Round    uint64 // the next one
	State    []byte
	Absences []Absence
}

func (p position) public() Reached {
	return Reached{Round: p.round, State: p.state, Absences: p.absences}
}

// ReadReached returns the position that is saved in the folder of a study. found is false before the first round has ended.
func ReadReached(dir string) (r Reached, found bool, err error) {
	_, encoded, found, err := store.ReadState(dir)
	if !found || err != nil {
		return r, false, err
	}

	p, err := decodePosition(encoded)
	return p.public(), err == nil, err
}

// tellReached reports the present position.
func (n *Node) tellReached() {
	if n.cfg.Reached != nil {
		n.cfg.Reached(n.position.public())
	}
}
