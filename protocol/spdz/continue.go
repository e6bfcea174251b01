package spdz

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// This file lets a training resume after an interruption. The remaining parties find the latest Checkpoint that all of them hold, and
// reshare it if the parties or the threshold have changed.

// PausedError reports that too few parties remain to continue. No data is lost: training resumes when enough have returned.
type PausedError struct {
	Left   int
	Needed int
}

func (e *PausedError) Error() string {
	return fmt.Sprintf("training pauses: %d parties are left, %d are needed; it resumes when enough are back", e.Left, e.Needed)
}

// ThresholdAfter returns the threshold with which the left remaining parties can continue from shares of the given threshold. It
// keeps the threshold if an honest majority allows that, and otherwise lowers it, but never below 1 or below least, the minimum
// that the study signed. If too few parties remain, it returns a PausedError.
func ThresholdAfter(left, threshold, least int, passive bool) (int, error) {
	least = max(1, least)
	now := min(threshold, (left-1)/2)
	// Resharing takes t+1 old shares, and with malicious security as many more as the new threshold, to detect wrong ones.
	needed := threshold + 1
	if !passive {
		needed += max(now, least)
	}
	if needed = max(needed, 2*least+1); now < least || left < needed {
		return 0, &PausedError{Left: left, Needed: needed}
	}
	return now, nil
}

// Continued is the state of a training, restored from a checkpoint.
type Continued struct {
	Kept    int // index of that checkpoint among the arguments of Continue
	Epoch   int
	Rate    float64
	X       *Secret
	Y       *Secret
	Weights Weights
}

// syncForCheckpoint prepares a checkpoint. It verifies everything computed so far, because a resumed run will not. It also acts as
// a barrier, so that no party gets more than one checkpoint ahead. That needs an extra round only if the engine is passive and some
// parties are not senders.
func (e *Engine) syncForCheckpoint() error {
	if e.active() || e.plain || len(e.senders) == e.n {
		return e.Check()
	}
	return e.Meet()
}

// Meet is a barrier: it returns when all parties have called it.
func (e *Engine) Meet() error {
	_, err := e.exchangeAll(nil)
	return err
}

// Apply returns t set to resume at the epoch and the learning rate of c.
func (c *Continued) Apply(t Training) Training {
	t.First = c.Epoch
	t.Rate = c.Rate
	return t
}

// maxAnnounced limits the number of checkpoints that a party announces.
const maxAnnounced = 8

// checkpointID identifies a checkpoint to the other parties.
type checkpointID struct {
	epoch     int
	party     int
	parties   int
	threshold int
	run       [32]byte
}

const checkpointIDSize = 4*4 + 32

func (c *Checkpoint) id() checkpointID {
	return checkpointID{c.Epoch, c.Party, c.Parties, c.Threshold, c.Run}
}

func (m checkpointID) append(b []byte) []byte {
	for _, v := range []int{m.epoch, m.party, m.parties, m.threshold} {
		b = binary.LittleEndian.AppendUint32(b, uint32(v))
	}
	return append(b, m.run[:]...)
}

func decodeCheckpointIDs(body []byte) (list []checkpointID, ok bool) {
	if len(body) == 0 || len(body)%checkpointIDSize != 0 || len(body) > maxAnnounced*checkpointIDSize {
		return nil, false
	}
	for d := (decoder{rest: body}); len(d.rest) > 0; {
		list = append(list, checkpointID{d.number(), d.number(), d.number(), d.number(), [32]byte(d.take(32))})
	}
	return list, true
}

// ErrBeginAnew reports that the parties hold only initial checkpoints, none of them common to all. That happens when parties crash
// repeatedly while saving the first one. The training can restart without losing progress.
var ErrBeginAnew = errors.New("resume: the parties have no common computation yet")

// Continue restores the latest epoch for which every party holds a checkpoint of the same computation. kept holds this party's
// checkpoints in any order. Parties that stopped at slightly different times may be one checkpoint apart, so each must keep two.
//
// Shares from different computations are incompatible even at the same epoch, so Continue rejects a home restored from an old
// backup. If the parties or the threshold have changed since the checkpoint, the secrets are reshared. Masks come from this
// computation's fresh seeds, so none is reused, however often a training resumes.
func (e *Engine) Continue(kept ...*Checkpoint) (*Continued, error) {
	var body []byte
	for _, c := range kept {
		body = c.id().append(body)
	}
	if len(kept) == 0 || len(kept) > maxAnnounced {
		return nil, errors.New("resume: no checkpoint; reshare to restore this party")
	}

	bodies, err := e.broadcast(body)
	if err != nil {
		return nil, fmt.Errorf("resume: %w", err)
	}

	all := make([][]checkpointID, e.n+1)
	for party := 1; party <= e.n; party++ {
		var ok bool
		if all[party], ok = decodeCheckpointIDs(bodies[party]); !ok {
			return nil, &CheatError{Party: party, What: "sent a malformed list of checkpoints"}
		}
	}

	chosen, before := latestCommon(all)
	if chosen != nil {
		at, err := e.restore(kept[chosen[e.self]], before)
		if err != nil {
			return nil, err
		}
		at.Kept = chosen[e.self]
		return at, nil
	}

	if !slices.ContainsFunc(slices.Concat(all...), func(m checkpointID) bool { return m.epoch > 0 }) {
		return nil, ErrBeginAnew
	}
	return nil, fmt.Errorf("resume: no checkpoint is common to all: %s; a home was restored from an old copy, or is another study's",
		describeEpochs(all))
}

// latestCommon finds the latest checkpoint that all parties hold. It returns, by party, its index in that party's list and the
// number that the party had at the time. Both are nil if there is none.
func latestCommon(all [][]checkpointID) (chosen, before []int) {
	latest := checkpointID{epoch: -1}
	for _, m := range all[1] {
		// Parties count from 1, so entry 0 is a placeholder. A common checkpoint is also one of party 1, whose list gives the
		// candidates.
		indexes := []int{0}
		parties := []int{0}
		for _, list := range all[1:] {
			i := slices.IndexFunc(list, func(o checkpointID) bool {
				return o.epoch == m.epoch && o.run == m.run && o.parties == m.parties && o.threshold == m.threshold
			})
			if i < 0 {
				break
			}
			indexes = append(indexes, i)
			parties = append(parties, list[i].party)
		}

		// The session identifier breaks ties, so that all parties choose the same.
		newer := m.epoch > latest.epoch || m.epoch == latest.epoch && string(m.run[:]) > string(latest.run[:])
		if len(indexes) == len(all) && newer {
			latest = m
			chosen = indexes
			before = parties
		}
	}
	return chosen, before
}

func describeEpochs(all [][]checkpointID) string {
	var parts []string
	for party, list := range all {
		var epochs []string
		for _, m := range list {
			epochs = append(epochs, strconv.Itoa(m.epoch))
		}
		if party > 0 {
			parts = append(parts, fmt.Sprintf("party %d holds epoch %s", party, strings.Join(epochs, " and ")))
		}
	}
	return strings.Join(parts, ", ")
}

// restore imports the shares of a checkpoint, resharing them if the parties or the threshold have changed.
func (e *Engine) restore(c *Checkpoint, before []int) (*Continued, error) {
	if len(c.Shares) < 3 {
		return nil, errors.New("resume: the checkpoint lacks rows, labels or weights")
	}

	same := c.Parties == e.n && c.Threshold == e.Threshold
	for party := 1; party <= e.n; party++ {
		same = same && before[party] == party
	}

	list := e.Resume(c.Shares...)
	if !same {
		var err error
		if list, err = e.Reshare(before, c.Threshold, c.Shares...); err != nil {
			return nil, err
		}
	}

	return &Continued{
		Epoch:   c.Epoch,
		Rate:    c.Rate,
		X:       list[0],
		Y:       list[1],
		Weights: Weights(list[2:]),
	}, nil
}
