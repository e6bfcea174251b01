package spdz

import (
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
)

// PausedError says that too few parties are left to continue. No data is lost: training resumes when enough have returned.
type PausedError struct {
	Left   int
	Needed int
}

func (e *PausedError) Error() string {
	return fmt.Sprintf("training pauses: %d parties are left, %d are needed; it resumes when enough are back", e.Left, e.Needed)
}

// ThresholdAfter returns the threshold with which the remaining parties continue from shares of another threshold. It is the same
// if possible, and otherwise the largest possible. It is never below least, which the study signed, nor below 1. With fewer
// parties the training pauses.
func ThresholdAfter(left, threshold, least int, passive bool) (int, error) {
	least = max(1, least)
	now := min(threshold, (left-1)/2)
	needed := threshold + 1
	if !passive {
		needed += max(now, least)
	}
	if needed = max(needed, 2*least+1); now < least || left < needed {
		return 0, &PausedError{Left: left, Needed: needed}
	}
	return now, nil
}

// Continued is a training in the state of a checkpoint.
type Continued struct {
	Kept    int // index among the checkpoints that were kept
	Epoch   int
	Rate    float64
	X       *Secret
	Y       *Secret
	Weights Weights
}

// meet prepares a checkpoint. It checks everything computed so far, since a run that resumes from there does not. It also waits
// until all parties have reached this point, so that none is ahead by more than one checkpoint. Where some parties send no sums
// and there are no checks, this takes a message from each.
func (e *Engine) meet() error {
	if e.active() || e.plain || len(e.senders) == e.n {
		return e.Check()
	}
	return e.Meet()
}

// Meet waits until all parties have reached this point.
func (e *Engine) Meet() error {
	_, err := e.hear(nil)
	return err
}

// Apply sets the point from which the training continues.
func (c *Continued) Apply(t Training) Training {
	t.First, t.Rate = c.Epoch, c.Rate
	return t
}

// maxKept limits how many checkpoints a party announces.
const maxKept = 8

// moment describes a checkpoint to the other parties.
type moment struct {
	epoch     int
	party     int
	parties   int
	threshold int
	run       [32]byte
}

const momentSize = 4*4 + 32

func (c *Checkpoint) moment() moment {
	return moment{c.Epoch, c.Party, c.Parties, c.Threshold, c.Run}
}

func (m moment) append(b []byte) []byte {
	for _, v := range []int{m.epoch, m.party, m.parties, m.threshold} {
		b = binary.LittleEndian.AppendUint32(b, uint32(v))
	}
	return append(b, m.run[:]...)
}

func decodeMoments(body []byte) (list []moment, ok bool) {
	if len(body) == 0 || len(body)%momentSize != 0 || len(body) > maxKept*momentSize {
		return nil, false
	}
	for d := (decoder{rest: body}); len(d.rest) > 0; {
		list = append(list, moment{d.number(), d.number(), d.number(), d.number(), [32]byte(d.take(32))})
	}
	return list, true
}

// ErrBeginAnew says that each party has only a first checkpoint, and these belong to different computations. That happens when
// parties crash repeatedly while they save it. No progress is lost.
var ErrBeginAnew = errors.New("resume: the parties have no common computation yet")

// Continue returns to the latest epoch of which every party holds a checkpoint of the same computation. kept has this party's, in
// any order. Parties that stopped at slightly different times differ by one checkpoint, so each has to keep two.
//
// Shares of two computations do not fit together, even if they are of the same epoch. So Continue refuses a home that was
// restored from an old copy. If there are other or fewer parties than at the checkpoint, they share their shares again. Masks
// come from this computation's fresh seeds, so none is used twice, however often a training resumes.
func (e *Engine) Continue(kept ...*Checkpoint) (*Continued, error) {
	var body []byte
	for _, c := range kept {
		body = c.moment().append(body)
	}
	if len(kept) == 0 || len(kept) > maxKept {
		return nil, errors.New("resume: no checkpoint; reshare to restore this party")
	}
	bodies, err := e.broadcast(body)
	if err != nil {
		return nil, fmt.Errorf("resume: %w", err)
	}
	all := make([][]moment, e.n+1)
	for party := 1; party <= e.n; party++ {
		var ok bool
		if all[party], ok = decodeMoments(bodies[party]); !ok {
			return nil, &CheatError{Party: party, What: "sent a malformed list of checkpoints"}
		}
	}
	chosen, before := common(all)
	if chosen != nil {
		at, err := e.restore(kept[chosen[e.self]], before)
		if err != nil {
			return nil, err
		}
		at.Kept = chosen[e.self]
		return at, nil
	}
	if !slices.ContainsFunc(slices.Concat(all...), func(m moment) bool { return m.epoch > 0 }) {
		return nil, ErrBeginAnew
	}
	return nil, fmt.Errorf("resume: no checkpoint is common to all: %s; a home was restored from an old copy, or is another study's",
		epochsOf(all))
}

// common finds the latest checkpoint that all parties have. It returns its index in each list, and the parties' numbers at that
// time.
func common(all [][]moment) (chosen, before []int) {
	latest := moment{epoch: -1}
	for _, m := range all[1] {
		indexes, parties := []int{0}, []int{0}
		for _, list := range all[1:] {
			i := slices.IndexFunc(list, func(o moment) bool {
				return o.epoch == m.epoch && o.run == m.run && o.parties == m.parties && o.threshold == m.threshold
			})
			if i < 0 {
				break
			}
			indexes, parties = append(indexes, i), append(parties, list[i].party)
		}
		newer := m.epoch > latest.epoch || m.epoch == latest.epoch && string(m.run[:]) > string(latest.run[:])
		if len(indexes) == len(all) && newer {
			latest, chosen, before = m, indexes, parties
		}
	}
	return chosen, before
}

func epochsOf(all [][]moment) string {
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

// restore takes over the shares of a checkpoint.
func (e *Engine) restore(c *Checkpoint, before []int) (*Continued, error) {
	if len(c.Shares) < 3 {
		return nil, errors.New("resume: a checkpoint without rows, labels and weights")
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
