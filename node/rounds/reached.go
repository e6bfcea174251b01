package rounds

import (
	"path/filepath"

	"consilium/internal/base/curve"
	"consilium/model/analysis"
	"consilium/model/table"
	"consilium/node/store"
	"consilium/protocol"
)

// Reached is the replicated state of a study between two rounds, identical at all hospitals. Its slices must not be modified.
type Reached struct {
	Round    uint64 // the next one
	State    []byte
	Absences []Absence
}

func (p position) public() Reached {
	return Reached{Round: p.round, State: p.state, Absences: p.absences}
}

// ReadReached returns the checkpoint that is saved in the folder of a study. found is false before the first round has ended. A
// program with a large model may have come further: see [Replay].
func ReadReached(dir string) (r Reached, found bool, err error) {
	p, found, err := readCheckpoint(dir)
	return p.public(), found, err
}

func readCheckpoint(dir string) (p position, found bool, err error) {
	_, encoded, found, err := store.ReadState(dir)
	if found {
		p, err = decodePosition(encoded)
	}
	return p, found && err == nil, err
}

// Replay returns the latest position that is saved in the folder of a study. apply is the Apply of its Work.
func Replay(dir string, apply func([]byte, protocol.Vector) ([]byte, error)) (r Reached, found bool, err error) {
	p, found, err := replay(dir, apply)
	return p.public(), found, err
}

func replay(dir string, apply applyFunc) (p position, found bool, err error) {
	if p, found, err = readCheckpoint(dir); found {
		err = store.SumLog(dir).Read(p.round, func(entry []byte) (err error) {
			p, err = p.replay(entry, apply)
			return err
		})
	}
	return p, found && err == nil, err
}

// EndLog replaces the log of sums in the folder of a study by a checkpoint. A node does that itself when it finishes. EndLog is for
// a study that has ended otherwise, and will not be resumed here.
func EndLog(dir string, apply func([]byte, protocol.Vector) ([]byte, error)) error {
	if store.SumLog(dir).IsEmpty() {
		return nil
	}

	parts, err := store.OpenParts(filepath.Join(dir, partsFolder))
	if err != nil {
		return err
	}
	if err := parts.DropEntries(); err != nil {
		return err
	}
	p, found, err := replay(dir, apply)
	if !found {
		return err
	}
	return saveCheckpoint(dir, p)
}

// reportReached passes the current position to Config.Reached.
func (n *Node) reportReached() {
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

	evaluate := func(asked analysis.Together, known analysis.Known, rows *table.Table) {
		for index, e := range asked.EvaluateHere(known, rows) {
			p := e.Point()
			if p.Round == 0 { // no sum has led to it
				p.Examples, p.Hospitals = 0, 0
			}
			f(index+1, p)
		}
	}

	if private, trains := w.(PrivateNetwork); trains {
		private.seen = func(known analysis.Known) { evaluate(private.Network.Questions(), known, private.Rows) }
		return private
	}
	q, asks := w.(Questions)
	if !asks || q.Ask.Weights() == 0 {
		return w
	}
	seen := q.Seen
	q.Seen = func(known analysis.Known) {
		evaluate(q.Ask, known, q.Rows)
		if seen != nil {
			seen(known)
		}
	}
	return q
}
