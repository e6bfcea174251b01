package daemon

import (
	"os"
	"path/filepath"
	"testing"
	"time"

	"consilium/internal/node/lastrun"
	"consilium/internal/test/long"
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
