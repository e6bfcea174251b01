package rounds

import (
	"consilium/model/analysis"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/node/driver"
	"consilium/protocol"
)

// Reached is the replicated state of a study between two rounds, identical at all hospitals. Its slices must not be modified.
type Reached = driver.Reached

// Replay returns the latest position that is saved in the folder of a study, which for a program with a large model may be later than its
// checkpoint. apply is the Apply of its Work.
func Replay(dir string, apply func([]byte, protocol.Vector) ([]byte, error)) (r Reached, found bool, err error) {
	return driver.Replay(dir, replayer(apply))
}

// EndLog replaces the log of sums in the folder of a study by a checkpoint. A node does that itself when it finishes. EndLog is for
// a study that has ended otherwise, and will not be resumed here.
func EndLog(dir string, apply func([]byte, protocol.Vector) ([]byte, error)) error {
	return driver.EndLog(dir, replayer(apply))
}

// loggedSums is the version of the arithmetic by which a program's sums are applied, which each logged sum names. It belongs to the stored
// format, and does not follow the number that members announce.
const loggedSums = 4

// replayer returns what replays the logged sums of a training program.
func replayer(apply func([]byte, protocol.Vector) ([]byte, error)) driver.Replayer {
	return driver.Replayer{
		Computation: loggedSums,
		Apply:       apply,
	}
}

// Evaluating returns work that calls f whenever this hospital has evaluated a joint model on its own test examples. question is the
// number of a network's question, from 1, or 0 for a program. Nothing of it is sent. Work that does not train is returned as it is.
func Evaluating(w StudyWork, f func(question int, p curve.Point)) StudyWork {
	if program, trains := w.(interface{ OnEvaluation(func(curve.Point)) }); trains {
		program.OnEvaluation(func(p curve.Point) { f(0, p) })
	}

	evaluate := func(asked analysis.Together, known analysis.Known, rows *table.Table) {
		for index, p := range asked.EvaluateHere(known, rows) {
			if p.Round == 0 { // no sum has led to it
				p.Examples = 0
				p.Hospitals = 0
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
