package driver

import (
	"encoding/json"
	"fmt"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/protocol"
)

// A round that an earlier release has begun under another description cannot be finished from its log. What a hospital does instead
// depends on how far it had come:
//
//   - If it had sent its opening, it waits for all hospitals that it had heard in the round, and follows one that has the sum.
//   - If none has, an exact sum is repeated, over the set that the guard against differencing has recorded.
//   - A charged step is never repeated, because a member may have kept the first sum, and the second would have fresh noise. A hospital
//     that had sent its opening therefore stays silent, and skips the step. A hospital that had only attested waits, too. A quorum
//     attests before anybody opens, so no quorum is left that could sum the step again.

// restartFile, in the folder of a study, holds its restart.
const restartFile = "restarted.json"

// restart describes the latest round that an upgrade has restarted. Only out of that round does a hospital follow fewer others than a
// quorum: see protocol.SessionConfig.Restarted.
type restart struct {
	Round   *uint64          `json:"round"` // nil if there is none
	Awaited []protocol.Party `json:"awaited"`
}

// of returns the hospitals that a round awaits, and reports whether an upgrade has restarted it.
func (r *restart) of(round uint64) (awaited protocol.Set, restarted bool) {
	if r.Round == nil || *r.Round != round {
		return protocol.Set{}, false
	}
	return protocol.NewSet(r.Awaited...), true
}

func (n *Node) loadRestart() error {
	file := filepath.Join(n.dir, restartFile)
	data, err := durable.ReadFile(file)
	if data == nil || err != nil {
		return err
	}
	if err := json.Unmarshal(data, &n.restart); err != nil {
		return fmt.Errorf("%s is damaged: restore the home from a backup (%w)", file, err)
	}
	return nil
}

// markRestarted saves what must be remembered of the log that an earlier release has written for the current round, and sets
// openedBeforeUpgrade.
func (n *Node) markRestarted(records []protocol.Record) error {
	heard := protocol.Set{}
	attested := false
	opened := false
	for _, record := range records {
		if m := record.Message; m != nil {
			heard.Add(m.From)
			own := m.From == n.hospital.Self
			attested = attested || own && m.Slot.Phase >= protocol.Attest
			opened = opened || own && m.Slot.Phase >= protocol.Open
		}
	}

	n.restart = restart{Round: new(n.round)}
	n.hospital.Logger.Info("this version sums other numbers: the round restarts", "round", n.round)
	// An optional sum awaits nobody, because the study continues without it.
	if charged := n.step.Charged > 0; !n.step.IsOptional() && (opened || attested && charged) {
		n.restart.Awaited = heard.Parties()
		n.openedBeforeUpgrade = opened && charged
		n.hospital.Logger.Info("the round was about to end, and waits until its hospitals run this version", "round", n.round,
			"hospitals", n.hospital.Roster.Names(heard.Minus(protocol.NewSet(n.hospital.Self)).Parties()))
	}

	if n.openedBeforeUpgrade { // so that no position from another member can lead this hospital into the step again
		if err := n.saveStepMark(stepMark{Step: n.step.Charged, Spent: true, Round: n.round, Opened: n.step.Charged}); err != nil {
			return err
		}
	}
	return durable.WriteJSON(filepath.Join(n.dir, restartFile), n.restart)
}

// nobodyHasFinished reports whether all awaited hospitals have come back, and none of them from a later round.
func (n *Node) nobodyHasFinished() bool {
	awaited, _ := n.restart.of(n.round)
	return awaited.Minus(protocol.NewSet(n.hospital.Self)).Within(n.peersSeen) && n.roundAtStart <= n.round
}

// skipOpenedStep ends a round whose charged step was opened before an upgrade, and whose sum no hospital has stored. All hospitals
// that had sent their openings reach the same position, and the others follow them.
func (n *Node) skipOpenedStep() error {
	if !n.step.Skippable {
		return fmt.Errorf("an upgrade interrupted step %q while its sum was being revealed, and no hospital has stored the sum. The "+
			"privacy budget does not cover a second one: end the study with `hospital-node study stop %s`, and propose it again",
			n.step.Name, n.study.Name)
	}

	state, err := n.cfg.Work.Apply(n.state, nil, nil)
	if err != nil {
		return fmt.Errorf("skip round %d: %w", n.round, err)
	}
	n.hospital.Logger.Warn("an upgrade interrupted this round while its sum was being revealed, and no hospital has stored the sum: "+
		"the private training skips the step", "round", n.round)
	next := n.position.after(state, protocol.AllOf(n.hospital.Parties()), n.step.Trains) // the model has nobody's update
	return n.turnTo(next, asCheckpoint(next))
}
