package service

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
)

// editLines rewrites a file line by line.
func editLines(t testing.TB, file string, edit func(line []byte) []byte) {
	t.Helper()
	text, err := os.ReadFile(file)
	require.NoError(t, err)

	var edited []byte
	for line := range bytes.Lines(text) {
		edited = append(edited, edit(line)...)
	}
	require.NoError(t, os.WriteFile(file, edited, 0o600))
}

// loseStatements cuts the statements of some stages, which a hospital has signed, down to their first bytes.
func (f *federation) loseStatements(i, keep int, stages ...proposal.Stage) {
	editLines(f.t, noticelog.File(f.Homes[i], f.Roster), func(line []byte) []byte {
		n, _ := proposal.Decode(bytes.TrimSpace(line))
		if int(n.By) == i+1 && n.Statement != nil && slices.Contains(stages, n.Statement.Stage) {
			return line[:keep]
		}
		return line
	})
}

// expectNo waits until the first hospital has the third one's no, and compares it.
func (f *federation) expectNo(name string, want proposal.Statement) {
	f.t.Helper()
	f.until(0, name, "is left", func(l Listed) bool {
		return l.State == proposal.Finished || l.Answers["h3"] != nil && *l.Answers["h3"] == "no"
	})
	f.inBook(0, func(study *proposal.Study) {
		want.Study = study.ID
		want.Stage = proposal.No
		if got := study.Said(3); got == nil || *got != want {
			f.t.Errorf("the third hospital has said %+v, want %+v", got, want)
		}
	})
}

func TestAWithdrawalThatNobodyHeardOutlivesItsNotice(t *testing.T) {
	for name, damage := range map[string]func(*federation){
		"torn":                 func(f *federation) { f.loseStatements(2, 40, proposal.No) },
		"without a trace":      func(f *federation) { f.loseStatements(2, 0, proposal.No) },
		"with the approval":    func(f *federation) { f.loseStatements(2, 40, proposal.Yes, proposal.No) },
		"and a damaged record": func(f *federation) { f.loseStatements(2, 40, proposal.No); f.damageRecord(2) },
		"and a removed mark":   func(f *federation) { f.loseStatements(2, 40, proposal.No); f.removeMark(2) },
		"and a second restart": func(f *federation) { f.loseStatements(2, 40, proposal.Yes, proposal.No); f.hearOnly(2, 0) },
	} {
		t.Run(name, func(t *testing.T) {
			if name != "torn" {
				long.SkipIfShort(t)
			}

			synctest.Test(t, func(t *testing.T) {
				f := newFederation(t, 3)
				name := f.propose(0, "name = 'pilot'\n"+small)
				f.answerAll(name, 2)
				time.Sleep(time.Second)
				f.end(0)
				f.end(1)
				f.answer(2, name, false)
				f.end(2)
				damage(f)

				f.start(0)
				f.start(1)
				f.answer(1, name, true)
				f.start(2)
				f.expectNo(name, proposal.Statement{Reason: "a reason"})
				if events := readIntactEvents(f.Homes[2]); slices.ContainsFunc(events, func(e record.Event) bool { return e.Kind == record.Began }) {
					t.Error("the study has begun at the hospital that had withdrawn")
				}
			})
		})
	}
}

// damageRecord makes the first line of a hospital's record unreadable.
func (f *federation) damageRecord(i int) {
	editLines(f.t, filepath.Join(f.Homes[i], record.File), func(line []byte) []byte {
		return bytes.Replace(line, []byte(`"event":"started"`), []byte("\x00\x00"), 1)
	})
}

// removeMark does what the operator of a hospital with damaged notices is advised to do if a member will never return.
func (f *federation) removeMark(i int) {
	f.start(i)
	mark := f.services[i].notices.Mark()
	f.end(i)
	require.NoError(f.t, os.Remove(mark))
}

// hearOnly lets a hospital get the notices of one other, and shuts both down.
func (f *federation) hearOnly(i, other int) {
	f.start(i)
	f.start(other)
	time.Sleep(exchangeInterval)
	f.end(i)
	f.end(other)
}

func TestALostNoIsSignedAgainAsItWas(t *testing.T) {
	long.SkipIfShort(t)

	for name, c := range map[string]struct {
		follows bool
		keep    int
	}{
		"by a person":     {keep: 40},
		"by the node":     {keep: 40, follows: true},
		"without a trace": {}, // the hospital then waits for no peer, and knows of its start only from the record
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFederation(t, 3)
				stalled := f.stall(2, 1)
				name := f.approved("pilot", "")
				stalled()
				f.end(0)
				f.end(1)

				want := proposal.Statement{Reason: "a reason", Begun: true}
				if c.follows {
					want = proposal.Statement{Reason: "H3" + proposal.CouldNotCompute + "a fault", Begun: true, Follows: true}
					f.alter(2, func(s *Service) {
						s.suspendStudy()
						failureHandler{s.hospital, s.book, s.signer}.withdraw(s.book.Studies()[0], errors.New("a fault"), "a fault")
					})
				} else {
					f.answer(2, name, false)
				}
				f.end(2)
				f.loseStatements(2, c.keep, proposal.Yes, proposal.Began, proposal.No)

				for _, i := range []int{2, 0, 1} {
					f.start(i)
				}
				f.expectNo(name, want)
			})
		})
	}
}

func TestARecordedRejectionHoldsWhileTheDiskIsFull(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		name := f.propose(0, "name = 'pilot'\n"+small)
		f.answerAll(name, 2)

		makeRoom := durable.SimulateFull(f.Homes[2], func(name string) bool { return strings.Contains(name, "notices-") })
		_, err := f.services[2].Answer(t.Context(), name, Reply{Reason: "a reason"})
		if err == nil || !strings.Contains(err.Error(), "recorded and holds") {
			t.Errorf("got %v, want to be told that the rejection holds", err)
		}
		if _, err := f.services[2].Answer(t.Context(), name, Reply{Approve: true, Accept: exactly}); err == nil {
			t.Error("the study can be approved again")
		}

		f.answerAll(name, 1)
		makeRoom()
		f.expectNo(name, proposal.Statement{Reason: "a reason"})
	})
}
