package service

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	libp2p "github.com/libp2p/go-libp2p/core/protocol"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/job"
	"consilium/node/nodetest"
	"consilium/node/record"
	"consilium/node/results/modelfile"
	"consilium/node/results/resultdir"
	"consilium/node/results/stopped"
	"consilium/node/rounds"
	"consilium/node/store"
	"consilium/node/streams"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// missedStop trains a network, of which the fourth hospital misses the last rounds before the first one stops it. It returns with all
// nodes shut down.
func missedStop(t *testing.T, f *federation) *ending {
	var stalled []func()
	for i := range f.Homes {
		round := uint64(10)
		if i == 3 {
			round = 6
		}
		stalled = append(stalled, f.stall(i, round))
	}

	e := newEnding(t, f, networkOf("rounds = 50"))
	for i := 1; i < len(f.Homes); i++ {
		e.answerAll(endingName, i)
	}
	stalled[3]()
	e.end(3)
	for _, wait := range stalled {
		wait()
	}

	e.answer(0, endingName, false)
	time.Sleep(idleInterval)
	for i := range f.Homes {
		e.end(i)
	}
	return e
}

// meet starts hospitals, and gives them time to compare their models.
func (e *ending) meet(hospitals ...int) {
	for _, i := range hospitals {
		e.start(i)
	}
	time.Sleep(3 * idleInterval)
}

// keptIn returns the model and the learning curve in a folder of results.
func keptIn(t *testing.T, folder string) string {
	return readResult(t, folder, modelfile.Chosen) + readResult(t, folder, curve.JointFile)
}

// expectModel checks whether a hospital has the first one's model, and how its results caution their readers.
func (e *ending) expectModel(i int, same bool, caution string) {
	e.t.Helper()
	kept := func(i int) string { return keptIn(e.t, filepath.Join(e.Homes[i], "results", endingName)) }
	reports, err := curve.Read(filepath.Join(e.Homes[i], "results", endingName))
	require.NoError(e.t, err)

	r := reports[0]
	if (kept(i) == kept(0)) != same || (r.Caution == "") != (caution == "") || !strings.Contains(r.Text(), caution) {
		e.t.Errorf("hospital %d: want the same model: %v, and the caution %q; got\n%s", i+1, same, caution, r.Text())
	}
}

func (e *ending) expectLacking(i int, want ...string) {
	e.t.Helper()
	if d, err := e.delete(i, endingName, false); err != nil || !slices.Equal(d.Lacking, want) {
		e.t.Errorf("deleting at hospital %d names %q, want %q: %v", i+1, d.Lacking, want, err)
	}
}

// request returns what the second hospital answers to the fourth.
func (e *ending) request(id libp2p.ID, body string) (response []byte) {
	var study protocol.Hash
	require.NoError(e.t, study.UnmarshalText([]byte(e.wait(1, endingName, proposal.Over).Hash)))
	_ = streams.Fetch(e.t.Context(), e.Hospital(3), 2, id, time.Second, append(study[:], body...), func(r io.Reader) (err error) {
		response, err = io.ReadAll(r)
		return err
	})
	return response
}

const knownLater = "reports a later model"

func TestAStoppedTrainingLeavesOneModel(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		for i := range 3 {
			e.expectModel(i, true, "not final, and a later one could still replace it. H4 has yet to confirm it.")
		}

		makeRoom := durable.SimulateFull(e.Homes[1], func(string) bool { return true })
		e.start(1)
		e.expectLacking(1, "h4")
		e.end(1)
		makeRoom()

		e.meet(0, 3) // the proposer has withdrawn, and so sends no model
		e.expectModel(3, false, knownLater)
		e.expectLacking(0, "h4")

		e.meet(1)
		e.expectModel(3, true, stopped.Unconfirmed) // the third may have finished one more round
		e.expectModel(3, true, "H3 has yet to confirm it.")
		e.meet(2)
		e.expectModel(3, true, "")
		e.expectLacking(0)
		e.expectLacking(1)

		for _, claim := range []string{`{"round": 99, "trained": 99}`, "{", strings.Repeat("[", 5000)} {
			if response := e.request(stopped.ClaimProtocol, claim); len(response) > 0 {
				t.Errorf("%.30s is answered", claim)
			}
		}
		time.Sleep(time.Second)
		e.expectModel(1, true, "")
	})
}

func TestAWithdrawnHospitalGetsNoLaterModel(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		e.start(3)
		e.answer(3, endingName, false)
		time.Sleep(time.Second)
		e.expectModel(3, false, stopped.Unconfirmed)

		e.meet(1, 2)
		e.expectModel(3, false, knownLater)
		e.expectLacking(1)

		_, state, _, err := store.ReadState(e.dir(1))
		require.NoError(t, err)
		plain := protocol.Hash(sha256.Sum256(state)).String()
		if claim := string(e.request(stopped.ClaimProtocol, "")); claim == "" || strings.Contains(claim, `"salt"`) || strings.Contains(claim, plain) {
			t.Errorf("got %q, want a claim without the salt and the plain hash", claim)
		}
		if response := e.request(stopped.StateProtocol, ""); len(response) > 0 {
			t.Errorf("it is sent %d bytes of the state", len(response))
		}
	})
}

func TestADeletedTrainingIsNeitherFetchedNorServed(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		e.start(1)
		_, err := e.delete(1, endingName, true)
		require.NoError(t, err)
		e.meet(3)
		e.expectModel(3, false, stopped.Unconfirmed)

		_, err = e.delete(3, endingName, true)
		require.NoError(t, err)
		e.meet(2)
		if exists(filepath.Join(e.Homes[3], "results", endingName)) || exists(filepath.Join(e.dir(3), "state")) {
			t.Error("the model has come back")
		}
	})
}

func TestTheStoppedModelOfAnEarlierReleaseIsNotReplaced(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		e.meet(0, 3)
		e.end(3)
		for _, i := range []int{1, 3} {
			require.NoError(t, os.Remove(filepath.Join(e.dir(i), "stopped.json")))
		}

		// Such a release wrote neither a ledger nor a caution.
		folder := filepath.Join(e.Homes[1], "results", endingName)
		reports, err := curve.Read(folder)
		require.NoError(t, err)
		reports[0].Caution = ""
		require.NoError(t, curve.Write(folder, endingName, reports))

		e.meet(1, 3)
		e.expectModel(1, true, "")
		e.expectModel(3, false, knownLater)
	})
}

// falsify starts a hospital so that it signs and serves another state.
func (e *ending) falsify(i int, change func([]byte) []byte) {
	round, state, _, err := store.ReadState(e.dir(i))
	require.NoError(e.t, err)
	other := change(bytes.Clone(state))

	var ledger map[string]any
	require.NoError(e.t, json.Unmarshal([]byte(readResult(e.t, e.dir(i), "stopped.json")), &ledger))
	ledger["own"].(map[string]any)["digest"] = protocol.Hash(sha256.Sum256(other))
	require.NoError(e.t, durable.WriteJSON(filepath.Join(e.dir(i), "stopped.json"), ledger))

	e.meet(i) // its own clean-up would notice the damage
	require.NoError(e.t, durable.WriteFiles(0o600, store.State{Body: other}.File(e.dir(i), round)))
}

func TestAFalseLaterModelIsRefused(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]struct {
		thresholds protocol.Thresholds
		change     func([]byte) []byte
	}{
		"only f have signed it": {protocol.Thresholds{Parties: 6, Dropouts: 1, Liars: 1}, func(state []byte) []byte {
			state[7]++ // its round, so that it still decodes
			return state
		}},
		"it cannot be decoded": {protocol.Thresholds{Parties: 4, Dropouts: 1}, func(state []byte) []byte { return state[:len(state)/2] }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				homes := nodetest.New(t, c.thresholds)
				homes.Simulate()
				e := missedStop(t, startFederation(t, homes))
				e.falsify(1, c.change)

				e.meet(0, 3)
				e.expectModel(3, false, knownLater)
				e.meet([]int{2, 4, 5}[:len(e.Homes)-3]...)
				e.expectModel(3, true, "")
			})
		})
	}
}

// abortsLater is a Work whose sums abort the study from a round of training on.
type abortsLater struct{ rounds.StudyWork }

func (w abortsLater) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	if step, _, _ := w.Next(state); step.Trains >= 8 {
		return nil, errors.New("the sum is unusable")
	}
	return w.StudyWork.Apply(state, sum, included)
}

func TestAHospitalThatMissedAnAbortSaysSo(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		stalled := f.stall(3, 6)
		for i := range 3 {
			f.configure(i, func(_ context.Context, cfg *rounds.Config) { cfg.StudyWork = abortsLater{cfg.StudyWork} })
		}
		e := newEnding(t, f, networkOf("rounds = 50"))
		e.answerAll(endingName, 1, 2, 3)
		stalled()
		e.end(3)
		e.wait(0, endingName, proposal.Over)
		time.Sleep(idleInterval)

		e.meet(3)
		e.expectModel(0, true, "")
		e.expectModel(3, false, "may have a later model")
	})
}

// Release 0.8.0 has left this ledger, and no results, in a home that was restored after a change of members.
func TestAHomeWithoutAModelIsNotPinned(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		require.NoError(t, os.RemoveAll(filepath.Join(e.Homes[2], "results")))
		require.NoError(t, os.Remove(filepath.Join(e.dir(2), "state")))
		require.NoError(t, os.WriteFile(filepath.Join(e.dir(2), "stopped.json"), []byte(`{"why": "", "pinned": true}`), 0o600))

		e.meet(0, 1, 2, 3)
		e.expectModel(2, true, "")
	})
}

// replaceState gives a hospital, which is shut down, another state to sign and serve.
func (e *ending) replaceState(i int, state string) {
	require.NoError(e.t, os.WriteFile(filepath.Join(e.dir(i), "state"), []byte(state), 0o600))
	require.NoError(e.t, os.Remove(filepath.Join(e.dir(i), "stopped.json")))
	require.NoError(e.t, os.RemoveAll(filepath.Join(e.Homes[i], "results")))
}

// adoptions returns the sentences of a hospital's record about models that it has fetched.
func (e *ending) adoptions(i int) (sentences []string) {
	for _, event := range readIntactEvents(e.Homes[i]) {
		if event.Kind == record.Adopted {
			sentences = append(sentences, event.Sentence())
		}
	}
	return sentences
}

// All four agree on the early model of the fourth hospital. Then the second comes back with the later state, as a cheat would with any.
func TestAConfirmedModelIsNeverReplaced(t *testing.T) {
	long.SkipIfShort(t)

	for _, release := range []string{"this one", "0.8.0"} {
		synctest.Test(t, func(t *testing.T) {
			e := missedStop(t, newFederation(t, 4))
			early, later := readResult(t, e.dir(3), "state"), readResult(t, e.dir(1), "state")
			for i := range 3 {
				e.replaceState(i, early)
			}
			e.meet(0, 1, 2, 3)
			e.expectModel(3, true, "")

			e.end(1)
			e.end(3)
			if release == "0.8.0" {
				ledger := strings.Replace(readResult(t, e.dir(3), "stopped.json"), `"final":true,`, "", 1)
				require.NoError(t, os.WriteFile(filepath.Join(e.dir(3), "stopped.json"), []byte(ledger), 0o600))
			}
			e.replaceState(1, later)
			e.meet(1, 3)

			for _, i := range []int{2, 3} {
				e.expectModel(i, true, "All hospitals had confirmed")
				if adopted := e.adoptions(i); adopted != nil {
					t.Errorf("with a ledger of %s, hospital %d has recorded %q", release, i+1, adopted)
				}
			}
		})
	}
}

func TestNoResultReplacesAConfirmedModel(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		e.meet(0, 1, 2, 3)
		e.end(3) // it will hear of the result during its start

		e.inBook(1, func(p *proposal.Study) {
			if err := e.services[1].signer.publish(proposal.Statement{Study: p.ID, Stage: proposal.Ended, Result: protocol.Hash{1}}); err != nil {
				t.Error(err)
			}
		})
		e.meet(3)

		for _, i := range []int{2, 3} {
			var state proposal.State
			e.inBook(i, func(p *proposal.Study) { state = p.State() })
			if refusals := e.Hospital(i).Refusals(); state != proposal.Over || refusals["h2"] == 0 {
				t.Errorf("at hospital %d the study is %s, want over; it has refused %v", i+1, state, refusals)
			}
			e.expectModel(i, true, "")
		}
	})
}

// A model is not final without the absentee.
func TestAReplacedModelIsKeptAndRecorded(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		e.meet(0, 3) // the proposer has withdrawn, and so sends no model
		folder := filepath.Join(e.Homes[3], "results", endingName)
		model, round := keptIn(t, folder), resultdir.ReadAbout(folder).Round
		if ledger := readResult(t, e.dir(1), "stopped.json"); strings.Contains(ledger, `"final"`) {
			t.Errorf("the model is final although the absentee has not been heard: %s", ledger)
		}

		// Each attempt to replace the results fails at its last write.
		makeRoom := durable.SimulateFull(folder, func(name string) bool {
			return filepath.Dir(name) == folder && strings.Contains(name, resultdir.AboutFile) && e.adoptions(3) != nil
		})
		e.meet(1)
		makeRoom()
		e.end(3)
		e.meet(3)

		want := fmt.Sprintf("This hospital fetched a later model of pilot from H2: round %d, in place of round %d, which is kept in the "+
			"folder replaced-1.", resultdir.ReadAbout(filepath.Join(e.Homes[1], "results", endingName)).Round, round)
		if got := e.adoptions(3); !slices.Equal(got, []string{want}) {
			t.Errorf("the record says %q, want %q", got, want)
		}
		if keptIn(t, filepath.Join(folder, "replaced-1")) != model || keptIn(t, folder) == model {
			t.Error("the earlier model is not beside the later one")
		}

		_, err := e.delete(3, endingName, true)
		require.NoError(t, err)
		if exists(folder) {
			t.Error("the replaced model outlives the deletion of its study")
		}
	})
}

// Until the model is final, a member that has left with the others may still sign an end, and where f is 0 its word is enough.
func TestALateResultKeepsTheStoppedModel(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		e := missedStop(t, newFederation(t, 4))
		e.meet(0, 3)
		folder := filepath.Join(e.Homes[3], "results", endingName)
		model := readResult(t, folder, modelfile.Chosen)

		var p *proposal.Study
		e.inBook(3, func(found *proposal.Study) { p = found })
		s := e.services[3]
		s.writeResults = func(_ job.Place, folder string, _ *study.Study, state []byte) error {
			return os.WriteFile(filepath.Join(folder, modelfile.Chosen), state, 0o600)
		}
		require.NoError(t, s.saveResult(p, e.Roster, result{State: []byte("another model")}, nil))

		if readResult(t, filepath.Join(folder, "replaced-1"), modelfile.Chosen) != model {
			t.Error("the stopped model is lost")
		}
	})
}
