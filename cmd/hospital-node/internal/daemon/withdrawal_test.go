package daemon

import (
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/proposal"
)

// In these schedules the witness fails the test if a hospital deals after its no.

// restoreOff restores a hospital, and leaves its node off.
func (s *schedule) restoreOff(h *hospital) {
	s.suffer(h, switchedOff, time.Hour, func() {})
	s.restore(h)
	s.relieve(h, switchedOff)
}

// said returns the statement about a study that a member has stored as its own.
func (m *member) said(name string) proposal.Statement {
	study, self := m.stored(name)
	return *study.Said(self)
}

func TestARestoredHomeSignsItsNoOnlyWhenItKnowsHowFarItHadCome(t *testing.T) {
	for _, c := range []struct {
		name     string
		isOnline bool // the node runs when its operator withdraws
		hasEnded bool
	}{
		{"it had begun", false, false},
		{"it had begun, and its node runs", true, false},
		{"it had ended", false, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			newDesk(t).play(t, four, 1, func(s *schedule) {
				h, others := s.remaining[1], []*hospital{s.remaining[0], s.remaining[2], s.remaining[3]}
				s.stepTime.Store(int64(time.Second))
				s.begin(s.remaining[:2], "pilot", taskKind, draft{"rounds": "3"})
				s.backUp(h)
				s.each(s.members[2:], (*member).approve, "pilot")
				s.awaitFact(func(f *facts) bool { return f.sets[0] != nil })
				if c.hasEnded {
					s.each(s.members, (*member).hasResult, "pilot")
					s.pass(time.Second)
				}

				for _, other := range others {
					other.stop()
				}
				s.restoreOff(h)
				if c.isOnline {
					h.start()
					s.sayNo(h, s.ledger.studies[0])
				} else {
					s.withdrawOffline(h, s.ledger.studies[0])
				}
				h.restart()
				s.pass(5 * time.Second)
				require.NoError(s.t, h.lists("pilot", func(l *service.Listed) bool { return l.Mine == "no" }))

				others[0].start()
				s.pass(5 * time.Second)
				if said := h.said("pilot"); said.Stage == proposal.No {
					s.t.Fatalf("it has signed %+v on the word of one member of three", said)
				}

				s.startAll()
				s.settle()
				if said := h.said("pilot"); (said.Stage == proposal.Ended) != c.hasEnded || said.Begun == c.hasEnded {
					s.t.Errorf("it has signed %+v, want its end (%t) or else a no with Begun", said, c.hasEnded)
				}
			})
		})
	}
}

func TestAWithdrawalThatNobodyHasHeardIsRepeatedAfterARestore(t *testing.T) {
	long.SkipIfShort(t)

	for _, c := range []struct {
		name                   string
		hospital               int // see repeatUnheardRefusals
		isListed, isOverlooked bool
	}{
		{"the restore lists the study", 2, true, false},
		{"the study is newer than the backup", 1, false, false},
		{"the operator overlooks the list", 1, true, true},
	} {
		t.Run(c.name, func(t *testing.T) {
			newDesk(t).play(t, four, 1, func(s *schedule) {
				h := s.remaining[c.hospital]
				s.backUp(h)
				s.begin(s.remaining[:3], "pilot", taskKind, draft{"rounds": "1"})
				s.begin(s.remaining[:3], "other", taskKind, draft{"rounds": "2"})
				if c.isListed {
					s.backUp(h)
				}
				s.pass(time.Second)

				s.cutLine(h)
				s.sayNo(h, s.ledger.studies[0])
				s.restore(h)
				s.settle()

				require.NoError(s.t, h.hasResult("other"))
				if said := h.said("pilot"); (said.Stage == proposal.No) == c.isOverlooked || s.excuses.has(unheardRefusal) != c.isOverlooked {
					s.t.Errorf("it has signed %+v, and the excuse was used: %t", said, s.excuses.has(unheardRefusal))
				}
			})
		})
	}
}

func TestANodeKnowsWhetherAMemberHasHeardItsNo(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		h := s.remaining[1]
		expect := func(want bool) {
			s.t.Helper()
			isHeard := !want
			require.NoError(s.t, h.client.Do(s.t.Context(), "/studies/pilot/heard", nil, &isHeard))
			if isHeard != want {
				s.t.Errorf("a member has heard it: %t, want %t", isHeard, want)
			}
		}
		s.begin(s.remaining[:2], "pilot", taskKind, nil)

		// Its peers still count as connected.
		s.cutOff[hostOf(h.name)].Add(1)
		s.sayNo(h, s.ledger.studies[0])
		expect(false)

		s.cutOff[hostOf(h.name)].Add(-1)
		s.settle()
		expect(true)
	})
}

// Among four, a restored hospital needs the word of all three others, and one that has withdrawn no longer gives it.
func TestAStudyEndsIfItsRoundNeedsAHospitalThatHasWithdrawn(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		restored, leaver := s.remaining[2], s.remaining[3]
		s.backUp(restored)
		s.stepTime.Store(int64(time.Second))
		s.begin(s.remaining, "pilot", taskKind, nil)
		s.awaitFact(func(f *facts) bool { return f.revealed[1] != nil })
		s.sayNo(leaver, s.ledger.studies[0])
		s.restore(restored)

		s.until(func() error {
			return s.members[0].lists("pilot", func(l *service.Listed) bool {
				return l.Ended != nil && strings.Contains(l.Now, "The open round cannot end without H4")
			})
		})
		s.settle()
	})
}
