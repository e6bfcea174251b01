package daemon

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/store"
	"consilium/protocol"
)

// These are the schedules on which the search has failed, reduced to the events that matter.

var four = protocol.Thresholds{Parties: 4, Dropouts: 1}

// begin lets the first of some hospitals propose a study, and the others approve it.
func (s *schedule) begin(hospitals []*hospital, name string, kind, keys draft) {
	s.t.Helper()
	_, err := s.desk.propose(hospitals[0].member, kind.with(keys).text(occasion{name: name, rounds: trainingRounds, seed: 1}))
	require.NoError(s.t, err)
	s.each(membersOf(hospitals[1:]), (*member).approve, name)
}

func TestAStudyNamesTheHospitalThatHasRejectedItAndThatItsSumNeeds(t *testing.T) {
	newDesk(t).play(t, four, 1, func(s *schedule) {
		s.begin(s.remaining, "first", loopKind, draft{"rounds": "1"})
		s.settle()
		s.begin(s.remaining[:3], "second", loopKind, draft{"needs": "3"})
		s.each(s.members[3:], (*member).reject, "second")

		s.until(func() error {
			return s.members[0].lists("second", func(l *service.Listed) bool {
				return l.Paused != nil && l.Paused.EarlierStudy == "first" && slices.Equal(l.Paused.Missing, []string{"h4"}) &&
					strings.Contains(l.Now, "needs H4, which takes no further part")
			})
		})

		// No operator does anything.
		s.pass(30 * time.Second)
		for _, m := range s.members {
			require.NoError(s.t, m.lists("second", func(l *service.Listed) bool {
				return l.Ended != nil && l.Ended.By == "h4" && strings.Contains(l.Now, "An earlier sum included H4. Propose it again")
			}))
		}
		s.settle()
	})
}

func TestWaitingForAHospitalThatASumNeedsIsNoFailure(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		s.begin(s.remaining, "first", loopKind, draft{"rounds": "1"})
		s.settle()
		absent := s.remaining[3]
		absent.stop()
		s.begin(s.remaining[:3], "second", loopKind, draft{"needs": "3", "rounds": "1"})

		waitsForH4 := func(l *service.Listed) bool {
			return !l.Troubled && l.Paused != nil && l.Paused.EarlierStudy == "first" && slices.Equal(l.Paused.Missing, []string{"h4"})
		}
		s.until(func() error { return s.members[0].lists("second", waitsForH4) })
		for range 20 {
			s.pass(7 * time.Second)
			for _, m := range s.members[:3] {
				require.NoError(s.t, m.lists("second", waitsForH4))
			}
		}

		absent.start()
		s.each(s.members[3:], (*member).approve, "second")
		s.pass(15 * time.Second) // half of the pause after a failure
		require.NoError(s.t, s.members[0].lists("second", func(l *service.Listed) bool { return l.Results != "" }))
	})
}

func TestAStudyGivesWayIfItsSumNeedsAHospitalThatHasRejectedIt(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		await := func(name string, ok func(*service.Listed) bool) {
			s.until(func() error { return s.members[0].lists(name, ok) })
		}

		s.begin(s.remaining, "first", loopKind, draft{"rounds": "1"})
		s.settle()
		s.begin(s.remaining[:3], "second", loopKind, draft{"needs": "3"})
		s.each(s.members[3:], (*member).reject, "second")
		await("second", func(l *service.Listed) bool { return l.Paused != nil && l.Paused.EarlierStudy == "first" })

		s.begin(s.remaining, "third", loopKind, draft{"rounds": "1"})
		await("second", func(l *service.Listed) bool { return l.Ended != nil })
		await("third", func(l *service.Listed) bool { return l.Results != "" })
		s.settle()
	})
}

func TestTwoRestoresInOneRoundAreAPauseThatWillNotEnd(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		restored, absent := s.remaining[1:3], s.remaining[3]
		for _, h := range restored {
			s.backUp(h)
		}

		// The round stays open, since its sum needs the absent hospital.
		s.stepTime.Store(int64(time.Second))
		s.begin(s.remaining, "pilot", loopKind, draft{"smallest_set": "4"})
		s.until(func() error { return absent.hasTrained("pilot", 1) })
		absent.stop()
		s.pass(5 * time.Second)
		for _, h := range restored {
			s.restore(h)
		}
		absent.start()

		isHopeless := func(l *service.Listed) bool {
			return l.Paused != nil && slices.Equal(l.Paused.Lost, []string{"h2", "h3"}) && strings.Contains(l.Now, "study stop")
		}
		s.pass(2 * time.Minute)
		for _, h := range s.remaining {
			require.NoError(s.t, h.lists("pilot", isHopeless))
		}
		s.settle()
	})
}

func TestRestoredHospitalsTakeTheRosterOfAMemberThatTheyDoNotKnow(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		founders := slices.Clone(s.remaining)
		for _, h := range founders {
			s.backUp(h)
		}
		s.beginInvitation(founders[0])
		s.settle()

		for _, h := range founders {
			h.stop()
		}
		for _, h := range founders {
			s.restore(h)
		}
		s.settle()
	})
}

func TestAStudyWhoseFilesAreLostSaysHowToEndIt(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, four, 1, func(s *schedule) {
		proposer := s.remaining[0]
		s.backUp(proposer)
		s.begin(s.remaining[:1], "lost", loopKind, draft{"start": "'loop.safetensors'"})
		s.each(s.members, (*member).knows, "lost")

		// Hospitals fetch the files only once they have approved.
		s.restore(proposer)
		s.each(s.members[1:], (*member).approve, "lost")
		s.until(func() error {
			return proposer.lists("lost", func(l *service.Listed) bool { return strings.Contains(l.Now, "`hospital-node study stop lost`") })
		})
		s.settle()

		s.begin(s.remaining, "again", loopKind, draft{"start": "'loop.safetensors'", "rounds": "1"})
		s.each(s.members, (*member).hasResult, "again")
	})
}

func TestAStudyEndsIfEarlierSumsLeaveItNoQuorum(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, protocol.Thresholds{Parties: 5, Dropouts: 1}, 1, func(s *schedule) {
		// The first gradient has the patients of three hospitals. Its quorum of four includes the helper.
		absent := s.remaining[1]
		s.stepTime.Store(int64(4 * time.Second))
		s.begin(s.remaining, "helped", fitKind, draft{"helpers": "['h3']", "rounds": "1"})
		s.until(func() error {
			if sums, _ := store.ReadSums(absent.dir); len(sums) == 0 {
				return errors.New("h2 is in no sum yet")
			}
			return nil
		})
		absent.stop()
		s.each(s.members[:1], (*member).hasResult, "helped")
		absent.start()
		s.settle()

		s.begin(s.remaining, "again", fitKind, draft{"rounds": "1"})
		s.until(func() error {
			return s.members[0].lists("again", func(l *service.Listed) bool {
				return l.State.Closed() && strings.Contains(l.Now, "together with an earlier study")
			})
		})
		s.settle()
	})
}
