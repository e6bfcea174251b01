package testnet

import (
	"fmt"
	"slices"

	"consilium/model/analysis"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/rig"
)

// countRounds answers the questions in the clear, to learn in how many rounds faults can be injected.
func (q *questions) countRounds() error {
	defer q.progress.forgetLoss() // the nodes restart the training

	q.rounds = 0
	all := protocol.AllOf(q.t.Parties).Parties()
	work := q.work(1, nil)
	state, err := work.Start()
	for ; err == nil; q.rounds++ {
		step, more, err := work.Next(state)
		if err != nil || !more {
			q.unused = max(0, q.traits().trainingRounds-len(q.trainingSteps()))
			return err
		}

		q.steps = append(q.steps, step)
		if _, state, err = q.plain().Round(state, all); err != nil {
			return err
		}
	}
	return err
}

// trainingSteps returns the rounds of a run without faults that train a network.
func (q *questions) trainingSteps() (numbers []uint64) {
	for round, step := range q.steps {
		if step.Trains > 0 {
			numbers = append(numbers, uint64(round))
		}
	}
	return numbers
}

// lastPossibleRound returns the last round that a fault may name. Absences can prolong a training that would end early, up to all its
// planned rounds and a vote after each.
func (q *questions) lastPossibleRound() uint64 {
	if q.unused == 0 {
		return q.lastRound()
	}
	return q.lastRound() + uint64(q.unused) + uint64(q.traits().trainingRounds)
}

// placeFault keeps the loss of a hospital out of the final test of a training that ends early, since that test could wait for it for
// ever. Nobody can foresee these rounds, so the fault gets the round of training that its number has in a training of full length.
func (q *questions) placeFault(f protocoltest.Fault) protocoltest.Fault {
	if q.unused == 0 || f.Training || !f.ForGood() || !isAbsence(&f) || f.Round > q.lastRound() {
		return f
	}

	if training := q.trainingSteps(); training != nil && f.Round > training[len(training)-1] {
		f.Round -= training[0] - 1
		f.Training = true
	}
	return f
}

// checkFault refuses a fault after which the questions could never be answered. Only the training of a network continues without a
// hospital.
func (q *questions) checkFault(f protocoltest.Fault) error {
	name := q.hospitals[f.Party-1].Name
	training := q.trainingSteps()
	switch {
	case f.Training && training == nil:
		return fmt.Errorf("fault %s: only nnet(…) has rounds of training; name one of the rounds 0 to %d by its number alone", f, q.lastRound())
	case f.Training && f.Round > uint64(len(training)+q.unused):
		return fmt.Errorf("fault %s: the training has rounds 1 to %d", f, len(training)+q.unused)
	case f.Round > q.lastPossibleRound():
		return fmt.Errorf("fault %s: the questions have rounds 0 to %d", f, q.lastPossibleRound())
	case f.Lie():
		return fmt.Errorf("fault %s: a Byzantine hospital is excluded, but a question needs all hospitals: without %s there is no answer", f, name)
	case f.ForGood() && protocoltest.KindOf(f.Kind).Away:
		if err := q.checkLoss(f, training); err != nil {
			return err
		}
	}
	return protocoltest.CheckFault(f, q.study.Scheme)
}

// checkLoss refuses an absence that never ends, unless the questions can finish in spite of it. training is as trainingSteps returns it.
func (q *questions) checkLoss(f protocoltest.Fault, training []uint64) error {
	round := f.Round
	switch isLater := f.Round > q.lastRound() || f.Training && f.Round > uint64(len(training)); {
	case isLater && len(training) < 2: // the first round waits for all, so no absence can prolong this training
		return nil
	case isLater: // a training that is prolonged needs as many hospitals as in its last round
		round = training[len(training)-1]
	case f.Training:
		round = training[f.Round-1]
	}

	remain := q.remainingAfter(f)
	needed := q.neededFrom(round)
	trains := q.steps[round].Trains > 0
	isPrivate := q.private != nil // then no sum waits for a particular hospital
	if (trains || isPrivate) && remain >= needed {
		return nil
	}

	name := q.hospitals[f.Party-1].Name
	respelled := rig.TrainingProgress{IsNetwork: true}.Respell(f)
	switch {
	case isPrivate, trains && round > training[0] && (needed < q.t.Parties || q.onlyTrains()):
		return fmt.Errorf("fault %s: without %s the training loses its quorum for good, since it needs %d of the %d hospitals and %d "+
			"would remain: say for how many rounds it is away, as in %[1]s+1", f, name, needed, q.t.Parties, remain)
	case len(training) < 2 || round > training[0]:
	case !f.Training:
		return fmt.Errorf("fault %s: its round also counts the sums before the training. These and the first round of training wait for "+
			"every hospital, but %s would not come back: to count only training rounds, write %s", f, name, respelled)
	default:
		return fmt.Errorf("fault %s: the first round of an nnet waits for every hospital, but %s would not come back: write %s", f, name, respelled)
	}
	return fmt.Errorf("fault %s: a question waits for every hospital, but %s would not come back: say for how many rounds it is "+
		"away, as in %[1]s+1", f, name)
}

// remainingAfter counts the hospitals that are left if those of a fault never return, nor those of the faults before it.
func (q *questions) remainingAfter(f protocoltest.Fault) int {
	gone := len(f.Parties())
	for _, earlier := range q.faults {
		if earlier.ForGood() && protocoltest.KindOf(earlier.Kind).Away {
			gone += len(earlier.Parties())
		}
	}
	return q.t.Parties - gone
}

// neededFrom returns how many hospitals it takes to finish the questions from a round on.
func (q *questions) neededFrom(round uint64) int {
	needed := max(q.t.Parties-q.t.Dropouts, q.study.MinMembers(q.t))
	for _, step := range q.steps[round:] {
		needed = max(needed, step.Smallest)
	}
	return needed
}

// onlyTrains reports whether all questions are networks.
func (q *questions) onlyTrains() bool {
	return !slices.ContainsFunc(q.Questions, func(one *analysis.Question) bool { return analysis.Together{one}.Weights() == 0 })
}
