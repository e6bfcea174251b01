package rounds

import (
	"consilium/internal/base/curve"
	"consilium/model/analysis"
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

// Evaluating returns work that calls f whenever this hospital has evaluated a joint model on its own test examples. question is the
// number of a network's question, from 1, or 0 for a program. Nothing of it is sent. Work that does not train is returned as it is.
func Evaluating(w Work, f func(question int, p curve.Point)) Work {
	if program, trains := w.(interface{ OnEvaluation(func(curve.Point)) }); trains {
		program.OnEvaluation(func(p curve.Point) { f(0, p) })
	}

	q, asks := w.(Questions)
	if !asks || q.Ask.Weights() == 0 {
		return w
	}
	seen := q.Seen
	q.Seen = func(known analysis.Known) {
		for index, e := range q.Ask.EvaluateHere(known, q.Rows) {
			p := e.Point()
			if p.Round == 0 { // no sum has led to it
				p.Examples, p.Hospitals = 0, 0
			}
			f(index+1, p)
		}
		if seen != nil {
			seen(known)
		}
	}
	return q
}
