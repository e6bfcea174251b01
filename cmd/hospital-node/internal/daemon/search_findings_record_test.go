package daemon

import (
	"os"
	"slices"
	"testing"
	"time"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/noticelog"
	"consilium/protocol"
)

// In these schedules the comparison with the ledger, which restore and settle make, is the assertion. Some also show that an excuse is
// necessary.

func (s *schedule) expectExcuse(which excuse) {
	s.t.Helper()
	if !s.excuses.has(which) {
		s.t.Errorf("the schedule has not needed the excuse that %s", which)
	}
}

func TestARestoredHomeDeniesNoStudyOfAnyRoster(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		first, early, late := s.remaining[0], s.remaining[2], s.remaining[3]
		s.backUp(early)
		s.begin(s.remaining[:2], "pilot", questionsKind, draft{"privacy.epsilon": "2.0"})
		s.each(s.members, (*member).knows, "pilot")
		s.backUp(late)
		s.settle()

		// The members' numbers change, since the first one leaves.
		s.beginRemoval(early, first)
		s.settle()
		s.restore(early)
		s.restore(late)
		s.settle()
		s.expectExcuse(admitsGap)
	})
}

// A proposal of an earlier roster is recorded under the present one, whose notices rightly lack it.
func TestAFetchedProposalIsNotTakenForALostNotice(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		h := s.remaining[0]
		s.backUp(h)
		s.run(s.members, "pilot", training)
		s.beginRemoval(h, s.remaining[3])
		s.settle()
		s.restore(h)
		s.settle()

		h.stop()
		r, err := home.Roster(h.dir)
		require.NoError(s.t, err)
		require.NoError(s.t, os.WriteFile(noticelog.File(h.dir, r), []byte("\x00\x00\n\x00\x00"), 0o600))
		h.wasDamaged = true

		// After a real loss it would sign nothing until the absent member had sent its copies.
		s.switchOff(s.remaining[1])
		h.start()
		require.NoError(s.t, h.propose("next", training))
		s.settle()
	})
}

func TestARestoreErasesAnAnswerThatNobodyHasHeard(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		h := s.remaining[1]
		s.begin(s.remaining[:1], "pilot", questionsKind, nil)
		s.each(s.members, (*member).knows, "pilot")
		s.backUp(h)
		s.cutLine(h)
		s.leaveStudy(h)
		s.restore(h)
		s.settle()
		s.expectExcuse(lostAnswer)
	})
}

func TestAPowerCutCostsTheLineOfTheRunningRound(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		h := s.remaining[3]
		s.stepTime.Store(int64(time.Second))
		s.begin(s.remaining, "pilot", taskKind, nil)
		s.awaitFact(func(f *facts) bool { return f.sets[1] != nil })

		s.suffer(h, switchedOff, 2*time.Minute, h.start)
		s.cutPowerWithin(h, 0)
		s.settle()
		s.expectExcuse(lostStep)
	})
}

// awaitFact returns within a quarter of the links' delay after something has become true of the first study.
func (s *schedule) awaitFact(isTrue func(*facts) bool) {
	s.t.Helper()
	for begun, holds := time.Now(), false; !holds; {
		if time.Since(begun) > time.Minute {
			s.t.Fatal("the study has not come that far")
		}
		time.Sleep(5 * time.Millisecond)
		s.ledger.update(func() { holds = isTrue(s.ledger.studies[0]) })
	}
}

func TestRestoredHospitalsSumAModelAgainOverAnotherSet(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		three := slices.Clone(s.remaining[:3])
		for _, h := range three {
			s.backUp(h)
		}
		s.begin(s.remaining, "first", loopKind, draft{"rounds": "1"})
		s.settle()
		for _, h := range three {
			s.restore(h)
		}
		s.settle()
		s.pass(2 * time.Second)

		s.begin(three, "second", loopKind, draft{"rounds": "1", "needs": "3"})
		s.each(s.members[:3], (*member).hasResult, "second")
		s.settle()
		s.expectExcuse(secondSet)
	})
}

func TestARepetitionStallsIfTwoHospitalsAreRestoredWithinARound(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		forgetful, necessary := s.remaining[2], s.remaining[1]
		s.backUp(forgetful)
		s.backUp(necessary)
		s.begin(s.remaining, "first", nnetKind, nil)
		s.settle()

		s.stepTime.Store(int64(time.Second))
		s.begin(s.remaining, "second", nnetKind, nil)
		s.pass(4600 * time.Millisecond)
		for _, h := range []*hospital{forgetful, necessary} {
			h.stop()
			s.suffer(h, switchedOff, 16*time.Second, h.start)
			s.restore(h)
			s.pass(6 * time.Second)
		}
		s.settle()
		s.expectExcuse(forgottenSum)
	})
}

// The third hospital has the sum, and waits in the next round. The word of one is not enough for the others to follow it.
func TestTwoRestoredHospitalsOfThreeSayThatWaitingIsUseless(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, protocol.Thresholds{Parties: 3}, 1, func(s *schedule) {
		s.backUp(s.remaining[0])
		s.backUp(s.remaining[1])
		s.stepTime.Store(int64(time.Second))
		s.begin(s.remaining, "pilot", loopKind, nil)
		s.pass(1240 * time.Millisecond)

		s.restore(s.remaining[0])
		s.restore(s.remaining[1])
		s.settle()
		s.expectExcuse(waitsForGood)
	})
}

func TestALostProposalEndsInARestoredHome(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, protocol.Thresholds{Parties: 3}, 1, func(s *schedule) {
		h, others := s.remaining[0], s.remaining[1:]
		for _, other := range others {
			other.stop()
		}
		require.NoError(s.t, h.propose("lost", question))
		h.stop()
		h.tear(`"proposal"`, 10)
		h.tear(`"statement"`, 10) // its approval, so that the file ends within a line

		s.backUp(h)
		s.restore(h)
		for _, other := range others {
			other.start()
		}
		s.each(s.members[:1], recordsEnd("its proposal is lost"), "lost")
	})
}

func TestAStudyOnSharesIsAuditedWithoutItsSums(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		s.begin(s.remaining, "pilot", subsetKind, draft{"reveal": "'coefficients'"})
		s.settle()
		s.expectExcuse(unwitnessed)
	})
}

// One hospital has the result, but the others hear of it only after they have stopped the study.
func TestTheRecordCorrectsTheEndOfAStudyThatHasFinishedAfterAll(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		forgetful, absent := s.remaining[:3], s.remaining[3]
		s.begin(forgetful, "pilot", questionsKind, nil)
		for _, h := range forgetful {
			s.backUp(h)
		}
		s.settle()

		for _, h := range s.remaining {
			h.stop()
		}
		for _, h := range forgetful {
			s.restore(h)
		}
		s.stopStudy(nil)
		s.each(membersOf(forgetful), recordsEnd("stopped by h1"), "pilot")
		absent.start()
		s.pass(time.Minute)
		s.settle()
	})
}

func TestAnApprovalThatComesBackIsRecordedOnce(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		h := s.remaining[1]
		s.begin(s.remaining[:2], "pilot", questionsKind, nil)
		s.pass(time.Second)

		h.stop()
		h.tear(`"by":2`, 10)
		h.wasDamaged = true
		h.start()
		s.until(func() error { return h.lists("pilot", func(l *service.Listed) bool { return l.Mine == "yes" }) })
		s.settle()
	})
}

func TestANodeThatHasSignedTheNextRosterWithdrawsForItsHospital(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		signer := s.hospitals[1]
		s.beginRemoval(signer, s.hospitals[3])
		require.NoError(s.t, s.advanceChange([]*hospital{signer}))

		s.begin(s.hospitals, "pilot", questionsKind, nil)
		s.each(s.members[:1], recordsEnd("h2 withdrew"), "pilot")
		s.settle()
		s.expectExcuse(nodeWithdrew)
	})
}
