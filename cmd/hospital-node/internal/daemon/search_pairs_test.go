package daemon

import (
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// trial is a study that tries some keys.
type trial struct {
	keys    draft
	text    string
	invalid error // why the file is refused before a node sees it, or nil
}

// trialThresholds describe the smallest federation in which colluders can change the quorum.
var trialThresholds = protocol.Thresholds{Parties: 5, Dropouts: 1}

func (d *desk) newTrial(number int, kind, keys draft) trial {
	text := kind.with(keys).text(occasion{name: fmt.Sprint("trial", number), rounds: 2, seed: 1, thresholds: trialThresholds})
	return trial{keys, text, d.check(text)}
}

// A value that every kind of study refuses would leave its key untested.
func TestEveryValueOfAKeyIsAccepted(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	var trials []trial
	refusals := map[string]error{}
	for _, key := range drawnKeys() {
		for _, value := range values[key] {
			refusals[fmt.Sprint(draft{key: value})] = errors.New("no study accepts it")
			for _, kind := range usualKinds() {
				trials = append(trials, d.newTrial(len(trials), kind, draft{key: value}))
			}
		}
	}

	d.try(t, trials, func(tried trial, refusal error) {
		if keys := fmt.Sprint(tried.keys); refusal == nil {
			delete(refusals, keys)
		} else if refusals[keys] != nil {
			refusals[keys] = errors.Join(refusals[keys], refusal)
		}
	})
	for keys, err := range refusals {
		t.Errorf("%s: %v", keys, err)
	}
}

// Each study has just its pair, since the defaults of a proposal depend on the keys that it lacks. The seed draws the two values, and one
// of the kinds of study whose files may have both. Only a long run takes every pair.
func TestEveryPairOfKeysIsProposed(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	random := rand.New(rand.NewPCG(long.Seed(t), 0))
	keys := drawnKeys()
	takes := long.Some(t, 7)
	if long.Run() {
		takes = long.Thin(t, 5)
	}
	var trials []trial
	for i, a := range keys {
		for _, b := range keys[:i] {
			if !takes() {
				continue
			}

			pair := draft{a: pick(random, values[a]), b: pick(random, values[b])}
			var next trial
			for _, kind := range shuffled(random, usualKinds()) {
				if next = d.newTrial(len(trials), kind, pair); next.invalid == nil {
					break
				}
			}
			trials = append(trials, next)
		}
	}

	accepted := 0
	d.try(t, trials, func(_ trial, refusal error) {
		if refusal == nil {
			accepted++
		}
	})
	t.Logf("%d of %d pairs were accepted", accepted, len(trials))
}

// try proposes each trial, and reports its refusal or nil. In a long run, the federation also computes those that it accepts.
func (d *desk) try(t *testing.T, trials []trial, report func(trial, error)) {
	trials = slices.DeleteFunc(trials, func(tried trial) bool {
		if tried.invalid == nil {
			return false
		}
		if !isReason(tried.invalid) {
			t.Errorf("the answer is %v to\n%s", tried.invalid, tried.text)
		}
		report(tried, tried.invalid)
		return true
	})

	var proposed, computed []trial
	takes := long.Thin(t, 7)
	for _, tried := range trials {
		if long.Run() && takes() {
			computed = append(computed, tried)
		} else {
			proposed = append(proposed, tried)
		}
	}

	inBatches := func(trials []trial, size int, tryBatch func(*federation, []trial, func(trial, error))) {
		for batch := range slices.Chunk(trials, size) {
			t.Run("", func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := d.found(t, trialThresholds)
					f.startAll()
					time.Sleep(time.Second) // the defaults depend on the releases that the members report
					tryBatch(f, batch, report)
				})
			})
		}
	}
	inBatches(proposed, maxOpenStudies*trialThresholds.Parties, d.proposeAll)
	inBatches(computed, 8, d.computeAll) // nodes get slower with each study that they have seen, and the privacy budget runs out
}

// maxOpenStudies is how many undecided proposals a hospital may have.
const maxOpenStudies = 20

// proposeAll lets each hospital propose its part of the trials while the others are off, which spares them the work of reading it.
func (d *desk) proposeAll(f *federation, trials []trial, report func(trial, error)) {
	for _, m := range f.members {
		m.stop()
	}

	for i, part := range slices.Collect(slices.Chunk(trials, maxOpenStudies)) {
		m := f.members[i]
		m.start()
		for _, tried := range part {
			_, err := d.propose(m, tried.text)
			report(tried, err)
		}
		m.stop()
	}
}

// computeAll runs one trial after the other. Without faults, each that is accepted has to end.
func (d *desk) computeAll(f *federation, trials []trial, report func(trial, error)) {
	proposer := f.members[0]
	for _, tried := range trials {
		shown, err := d.propose(proposer, tried.text)
		report(tried, err)
		f.t.Log(tried.text, err)
		if err != nil {
			continue
		}

		f.each(f.members, (*member).knows, shown.Name)
		for _, m := range f.members {
			if !m.isUndecided(shown.Name) {
				continue
			}
			if err := m.approve(shown.Name); err != nil { // as for a sum over other hospitals than an earlier one
				f.t.Logf("%s cannot approve it: %v", m.name, err)
				require.NoError(f.t, m.reject(shown.Name))
			}
		}
		f.each(f.members, (*member).hasEnded, shown.Name)

		l, err := proposer.client.Look(f.t.Context(), shown.Name)
		require.NoError(f.t, err)
		f.t.Log("the outcome:", l.Now)
		for _, decision := range l.Decisions {
			f.checkReasonToLeave(l.Name, decision.Reason)
		}
	}
}

// hasEnded returns an error unless a study is closed, and its result has arrived if this hospital is to get one.
func (m *member) hasEnded(name string) error {
	return m.lists(name, func(l *service.Listed) bool {
		return l.State == proposal.Over || l.State == proposal.Finished && !l.Arriving() && !l.Unwritten
	})
}
