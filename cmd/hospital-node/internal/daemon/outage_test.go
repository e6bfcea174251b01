package daemon

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

var three = protocol.Thresholds{Parties: 3}

// look returns a study as a hospital lists it.
func (h *hospital) look(name string) *service.Listed {
	h.t.Helper()
	l, err := h.client.Look(h.t.Context(), name)
	require.NoError(h.t, err)
	return l
}

// expectHeldUp checks that all hospitals show a study as stalled by some of them, which alone know why.
func (s *schedule) expectHeldUp(name string, failing ...*hospital) {
	s.t.Helper()
	for _, h := range s.remaining {
		l := h.look(name)
		if l.State != proposal.Running || !l.Health.IsStalled() || len(l.Health.Failing) != len(failing) {
			s.t.Fatalf("%s lists %s with the health %+v: %s", h.name, l.State, l.Health, l.Now)
		}
		if got, want := strings.Contains(l.Now, "the training program: "), slices.Contains(failing, h); got != want {
			s.t.Errorf("%s says: %s", h.name, l.Now)
		}
		if !strings.Contains(l.Now, "The program is retried ") || !strings.Contains(l.Now, "at once by `hospital-node study approve "+name) {
			s.t.Errorf("%s does not say when the program is retried: %s", h.name, l.Now)
		}
	}
}

// expectEnd checks that a study is ended for lack of updates within a time.
func (s *schedule) expectEnd(name string, within time.Duration) {
	s.t.Helper()
	s.ledger.studies[0].mayLackUpdates = true
	s.pass(within)
	for _, h := range s.remaining {
		if l := h.look(name); l.Ended == nil || !strings.Contains(l.Ended.Reason, tooFewUpdates) {
			s.t.Fatalf("%s says: %s", h.name, l.Now)
		}
	}
}

// mendPrograms ends all faults at once.
func (s *schedule) mendPrograms() {
	for len(s.faults) > 0 {
		s.relieve(s.faults[0].hospital, s.faults[0].what)
	}
}

func TestAStudyWaitsForFailingPrograms(t *testing.T) {
	long.SkipIfShort(t)

	d := newDesk(t)
	for i, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
		for j, thresholds := range []protocol.Thresholds{three, four} {
			for k, how := range []failure{cannotStart, crashes} {
				if (i+j+k)%2 == 1 && !long.Run() {
					continue
				}
				t.Run(fmt.Sprint(scheme, " ", thresholds.Parties, " ", how), func(t *testing.T) {
					d.play(t, thresholds, 1, func(s *schedule) {
						failing := s.remaining[2:]
						for _, h := range failing {
							s.breakProgramFor(h, how, 8*time.Minute) // beyond the deadline for training
						}
						s.begin(s.remaining, "pilot", loopKind, draft{"scheme": "'" + scheme + "'"})

						for range 2 {
							s.pass(200 * time.Second)
							s.expectHeldUp("pilot", failing...)
						}
						s.remaining[0].expectEvents("stalled")

						s.pass(3 * time.Minute)
						s.each(s.members, (*member).hasResult, "pilot")
						s.checkSameResult(s.members, "pilot")
					})
				})
			}
		}
	}
}

func TestOthersWhoSufficeDoNotWaitForAFailingProgram(t *testing.T) {
	long.SkipIfShort(t)

	private := fitKind.with(draft{"privacy.epsilon": "2.0", "program.sampling": "0.2", "program.clip": "2.0"})
	for name, kind := range map[string]draft{"exact": loopKind, "private": private} {
		t.Run(name, func(t *testing.T) {
			newDesk(t).play(t, four, 1, func(s *schedule) {
				// The first fault makes the second hospital hold its answer back, too.
				s.breakProgramFor(s.remaining[2], crashes, 15*time.Second)
				s.breakProgramFor(s.remaining[3], crashes, time.Hour)
				s.begin(s.remaining, "pilot", kind, draft{})

				s.pass(2 * time.Minute) // less than the deadline for training
				for _, m := range s.members {
					require.NoError(s.t, m.hasResult("pilot"))
				}
				s.mendPrograms()
			})
		})
	}
}

func TestAProgramsOwnFailureEndsAStudyAtOnce(t *testing.T) {
	long.SkipIfShort(t)

	for _, how := range []failure{crashesAtOnce, reportsError} {
		t.Run(string(how), func(t *testing.T) {
			newDesk(t).play(t, three, 1, func(s *schedule) {
				s.breakProgramFor(s.remaining[2], how, time.Hour)
				s.begin(s.remaining, "pilot", loopKind, draft{})
				s.expectEnd("pilot", 30*time.Second)
				s.mendPrograms()
			})
		})
	}
}

func TestAFailingProgramGivesWayToAnotherStudy(t *testing.T) {
	long.SkipIfShort(t)

	newDesk(t).play(t, three, 1, func(s *schedule) {
		s.breakProgramFor(s.remaining[2], cannotStart, time.Hour)
		s.begin(s.remaining, "pilot", loopKind, draft{})
		s.pass(5 * time.Second)
		s.begin(s.remaining, "next", questionsKind, draft{})

		s.pass(14 * time.Minute)
		s.expectHeldUp("pilot", s.remaining[2])
		s.expectEnd("pilot", 90*time.Second)
		s.each(s.members, (*member).hasResult, "next")
		s.mendPrograms()
	})
}
