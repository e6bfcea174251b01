package driver

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"slices"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// A private training is charged for one sum of each of its steps. The position says which step comes next, but other hospitals can
// supply the position, and could lead this one through the same steps again. A count of sums would not do either, since it could be
// spent on the dearest steps. So each hospital keeps its own mark, and contributes to the steps in rising order, to each at most once.

// stepFile, in the folder of a study, holds its stepMark.
const stepFile = "step.json"

// stepMark is the latest step of a private training to which this hospital may have contributed.
type stepMark struct {
	Step int `json:"step"` // see Terms.Charged
	// Spent is false while no sum of the step can contain this hospital's update. Otherwise it has one in that round.
	Spent       bool   `json:"spent"`
	Round       uint64 `json:"round"`
	Description string `json:"description"` // its hash
	// Opened is the latest step of which this hospital has sent an opening, or 0.
	Opened int `json:"opened,omitzero"`
}

// loadStepMark reads the mark. A study of release 0.4.0 has none, and in a backup it may be newer than the position, so both start
// from their stored step.
func (n *Node) loadStepMark() error {
	if n.step.Charged == 0 || !n.more || n.aborted != nil {
		return nil
	}

	file := filepath.Join(n.dir, stepFile)
	data, err := durable.ReadFile(file)
	if err != nil {
		return err
	}
	if data == nil || n.restored {
		return n.saveStepMark(stepMark{Step: n.step.Charged})
	}
	if err := json.Unmarshal(data, &n.stepMark); err != nil {
		return fmt.Errorf("%s is damaged, and without it this hospital could reveal more than it was charged for: restore the home "+
			"from a backup (%w)", file, err)
	}
	return nil
}

func (n *Node) saveStepMark(m stepMark) error {
	if err := durable.WriteJSON(filepath.Join(n.dir, stepFile), m); err != nil {
		return fmt.Errorf("save the step of the private training: %w", err)
	}
	n.stepMark = m
	return nil
}

// checkStepUnspent returns an error if this hospital must not contribute to the round's step. After a restart it may contribute to the
// same round again, in which the protocol lets it deal only once.
func (n *Node) checkStepUnspent(description protocol.Hash) error {
	m := n.stepMark
	step := n.step.Charged
	resumed := m.Round == n.round && m.Description == description.String()
	if step == 0 || step > m.Step || step == m.Step && (!m.Spent || resumed) {
		return nil
	}
	return fmt.Errorf("the round sums step %d of the private training, and this hospital is past it: a second sum is not covered by the "+
		"privacy budget. If that repeats, another member may have edited its state", step)
}

// spendStep pays for the round's step, and marks it durably. It must precede the deal.
func (n *Node) spendStep() error {
	if n.step.Charged == 0 {
		return nil
	}
	if n.cfg.Guard != nil {
		if err := n.cfg.Guard.Pay(n.attempt()); err != nil {
			return err
		}
	}
	return n.saveStepMark(stepMark{
		Step:        n.step.Charged,
		Spent:       true,
		Round:       n.round,
		Description: n.describedAs.String(),
		Opened:      n.stepMark.Opened,
	})
}

// markOpened notes durably that the effects send this hospital's opening of a charged step. The round's log has the opening too, but a
// restarted hospital may follow a quorum before it has read the log.
func (n *Node) markOpened(e protocol.Effects) error {
	isOpening := func(m protocol.Message) bool { return m.From == n.hospital.Self && m.Slot.Phase == protocol.Open }
	n.sentOpening = n.sentOpening || slices.ContainsFunc(e.Send, isOpening)
	if n.step.Charged <= n.stepMark.Opened || !n.sentOpening {
		return nil
	}

	m := n.stepMark
	m.Opened = n.step.Charged
	return n.saveStepMark(m)
}

// freeStep frees the marked step if next is a retry that follows the marked round without any sum in between. The position must follow
// from the round's certificate, or have been described by a quorum. A round that this hospital has already left stays spent, whatever
// others say about it. So does a step whose opening it has sent: it has seen a certified set, so whoever claims that there was none
// has equivocated, and may hold the sum.
func (n *Node) freeStep(next position) error {
	m := n.stepMark
	if !m.Spent || m.Opened >= m.Step {
		return nil
	}

	// The last next.tries rounds before next had no sum, so the marked round has to be among them.
	if m.Round < n.round || m.Round >= next.round || next.round-m.Round > uint64(next.tries) {
		return nil
	}
	return n.saveStepMark(stepMark{Step: m.Step})
}
