package daemon

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/node/trainer/lastrun"
)

func TestAHospitalThatMissedTheEndRunsTheScriptUnlessItHasWithdrawn(t *testing.T) {
	long.SkipIfShort(t)

	for name, withdraws := range map[string]bool{"it returns": false, "it withdraws before it returns": true} {
		t.Run(name, func(t *testing.T) {
			newDesk(t).play(t, four, 1, func(s *schedule) {
				absent := s.remaining[3]
				s.begin(s.remaining, "pilot", scriptKind, draft{})
				s.awaitFact(func(f *facts) bool { return f.revealed[3] != nil })
				s.backUp(absent)
				s.restoreOff(absent)
				s.each(s.members[:3], (*member).hasResult, "pilot")

				if withdraws {
					s.withdrawOffline(absent, s.ledger.studies[0])
				}
				s.startAll()
				s.settle()
				s.pass(5 * time.Second)

				for _, h := range s.remaining {
					_, err := os.Stat(filepath.Join(h.folder("pilot"), lastrun.OutputFile))
					if want := h != absent || !withdraws; (err == nil) != want {
						s.t.Errorf("%s has run the script: %t, want %t", h.name, err == nil, want)
					}
				}
			})
		})
	}
}

func TestALastRunStaysDueUntilItHasStarted(t *testing.T) {
	long.SkipIfShort(t)

	for name, approves := range map[string]bool{"by itself": false, "at once after another approval": true} {
		t.Run(name, func(t *testing.T) {
			newDesk(t).play(t, four, 1, func(s *schedule) {
				h := s.remaining[3]
				expect := func(hasRun bool) {
					s.t.Helper()
					_, err := os.Stat(filepath.Join(h.folder("pilot"), lastrun.OutputFile))
					remarks := h.remarks("pilot")
					if (err == nil) != hasRun || strings.Contains(remarks, "stays due") == hasRun {
						s.t.Fatalf("the script's output: %v, with the remarks %q; want it to have run: %t", err, remarks, hasRun)
					}
				}

				s.breakProgramFor(h, cannotStart, time.Hour)
				s.begin(s.remaining, "pilot", scriptKind, draft{})
				s.each(s.members, (*member).hasResult, "pilot")
				s.pass(5 * time.Second)
				h.restart()
				s.pass(100 * time.Second)
				expect(false)

				s.mendPrograms()
				if approves {
					require.NoError(s.t, h.approve("pilot"))
					s.pass(time.Second)
				} else {
					s.pass(2 * time.Minute)
				}
				expect(true)
			})
		})
	}
}

// remarks returns those in a hospital's results of a training.
func (h *hospital) remarks(name string) string {
	reports, err := curve.Read(h.look(name).Results)
	require.NoError(h.t, err)
	return strings.Join(reports[0].RemarkCautions(), "\n")
}
