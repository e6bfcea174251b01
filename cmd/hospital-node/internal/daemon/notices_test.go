package daemon

import (
	"bytes"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/roster"
	"consilium/node/service"
	"consilium/node/study/noticelog"
)

// tear cuts the notice that contains a text down to some bytes, and glues the next to it, as a full disk did up to release 0.7.0.
func (m *member) tear(containing string, keep int) (torn []byte) {
	file := noticelog.File(m.dir, m.network.Roster)
	text, err := os.ReadFile(file)
	require.NoError(m.t, err)

	lines := slices.Collect(bytes.Lines(text))
	at := slices.IndexFunc(lines, func(line []byte) bool { return bytes.Contains(line, []byte(containing)) })
	lines[at] = lines[at][:keep]
	torn = slices.Concat(lines...)
	require.NoError(m.t, os.WriteFile(file, torn, 0o600))
	return torn
}

func (m *member) hasRejected(name string) error {
	return m.lists(name, func(l *service.Listed) bool { return l.Mine == "no" })
}

func TestARejectionOutlivesItsTornProposal(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		m, proposer := f.members[0], f.members[1]
		require.NoError(t, proposer.propose("pilot", training))
		f.each(f.members, (*member).knows, "pilot")

		// No peer has a copy of the rejection.
		proposer.stop()
		f.members[2].stop()
		require.NoError(t, m.reject("pilot"))
		m.stop()
		torn := m.tear(`"proposal"`, 50)

		m.start()
		m.restart()
		require.NoError(t, m.propose("second", training)) // nothing of its own is lost, so it waits for nobody
		if aside, err := os.ReadFile(m.files("*.damaged-*")[0]); !bytes.Equal(aside, torn) {
			t.Errorf("the damaged file was not set aside: %v", err)
		}

		proposer.start()
		f.until(func() error { return m.hasRejected("pilot") })
	})
}

func TestAHospitalThatMayHaveLostADecisionAsksAllPeers(t *testing.T) {
	long.SkipIfShortUnlessRacing(t)

	for name, damage := range map[string]func(*member){
		"torn":               func(m *member) { m.tear(`{"by":1,`, 50) },
		"only in the record": func(m *member) { m.tear(`{"by":1,`, 0); m.tear(`"stage":"yes"`, 50) },
	} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 3, func(t *testing.T, f *federation) {
				m, witness, other := f.members[0], f.members[1], f.members[2]
				require.NoError(t, witness.propose("pilot", training))
				f.each(f.members, (*member).knows, "pilot")
				other.stop()
				require.NoError(t, m.reject("pilot"))
				f.until(func() error {
					return witness.lists("pilot", func(l *service.Listed) bool { return l.State.Closed() })
				})
				witness.stop()
				m.stop()
				damage(m)

				other.start()
				for range 2 {
					m.restart()
					time.Sleep(15 * time.Second)
					if err := m.propose("second", training); err == nil || !strings.Contains(err.Error(), "the copies of h2.") {
						t.Fatalf("got %v, want it to wait for h2", err)
					}
					err := m.approve("pilot")
					if study, self := m.stored("pilot"); err == nil || study.Said(self) != nil {
						t.Fatal("it has signed another answer")
					}
				}

				witness.start()
				f.until(func() error { return m.propose("second", training) })
				require.NoError(t, m.hasRejected("pilot"))
				if marks := m.files("*.incomplete"); len(marks) > 0 {
					t.Errorf("%v is left", marks)
				}
			})
		})
	}
}

// The lost decision may be the approval of a study that the next roster would have to wait for.
func TestAHospitalThatMayHaveLostADecisionSignsNoRoster(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 4, func(t *testing.T, f *federation) {
		m, witness := f.members[0], f.members[1]
		require.NoError(t, witness.propose("pilot", training))
		f.each(f.members[:1], (*member).reject, "pilot")
		witness.stop()
		m.stop()
		m.tear(`{"by":1,`, 50)
		hasSigned := func() bool {
			signed, err := roster.Consented(m.dir, f.network.Roster)
			require.NoError(t, err)
			return signed != ""
		}

		code, err := m.remove(f.members[3])
		require.NoError(t, err)
		require.NoError(t, m.confirm(code))
		if hasSigned() {
			t.Fatal("the command has signed")
		}

		m.start()
		time.Sleep(15 * time.Second)
		if hasSigned() {
			t.Fatal("the node has signed")
		}

		witness.start()
		f.each(f.members[1:3], (*member).confirm, code)
		f.each(f.members[:3], (*member).hasRoster, code)
	})
}
