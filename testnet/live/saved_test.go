package live

import (
	"os"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/health"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/protocol"
	"consilium/testnet/standing"
)

func TestAResumedPageHasItsHoldEventsAndRounds(t *testing.T) {
	names := []string{"north", "south", "east", "west"}
	s := newScript(names...)
	s.begin(3, all...)
	s.setState(4, "kill")
	s.finish(3, three, three...)
	s.begin(4, three...)
	s.post(4, protocol.Deal, three...)

	file := filepath.Join(t.TempDir(), savedFile)
	hold := standing.Hold{Pace: standing.Stepwise, Study: s.study, Opened: &standing.Gate{Round: 4, Phase: protocol.Deal}}
	require.NoError(t, s.save(file, hold))

	resumed := &script{state: newState(names, true, func(string) {})}
	if got := resumed.restore(file); !reflect.DeepEqual(got, hold) {
		t.Errorf("got the hold %+v, want %+v", got, hold)
	}
	resumed.post(4, protocol.Deal, three...) // the nodes repeat their posts
	expectAll(t, resumed.render(t, ""), "Round 2", "North, ciphertext: 1 post", "Round 1 finished without West.",
		"The testnet was resumed. That has ended all faults, and withdrawn the armed ones.")
	expectAll(t, resumed.render(t, "round=3"), "<b>North, South and East</b>", "<small>dropped out</small>")

	require.NoError(t, os.WriteFile(file, []byte("{"), 0o600))
	resumed.restore(file)
	expectAll(t, resumed.render(t, ""), "cannot be read")
}

func TestNobodyIsSaidToBeBackWithoutAReturn(t *testing.T) {
	study := func(pause *health.Pause) overview {
		return overview{study: &service.Listed{Name: "heart", State: proposal.Running, Paused: pause}}
	}
	for _, isStarting := range []bool{false, true} {
		s := newScript("north", "south", "east", "west")
		if s.meshed = !isStarting; s.meshed {
			s.setState(4, "kill")
		}
		s.setOverview(study(&health.Pause{Online: 3, Hospitals: 4, Needed: 4}))
		s.setOverview(study(nil))

		if told := strings.Join(s.told, "\n"); strings.Contains(told, "online again") || strings.Contains(told, "Paused") == isStarting {
			t.Errorf("starting %v:\n%s", isStarting, told)
		}
	}
}

func TestAnArmedFaultShowsInItsRow(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, all...)
	v, err := s.view(selection{hospital: "west"}, controls{aims: map[string]standing.Aim{"north": {Kind: "kill", Phase: protocol.Open}}})
	require.NoError(t, err)
	expectAll(t, v.Round.Rows[0].State, "kill armed")

	s.setOverview(overview{study: &service.Listed{Name: "heart", State: proposal.Finished}})
	if page := s.render(t, ""); strings.Contains(page, lowerFirst(inAgreedSet)) {
		t.Error("a fault can be armed after the end")
	}
}

func TestAnEventIsSavedAtOnce(t *testing.T) {
	f, _, err := standing.Playground{Dir: t.TempDir()}.Found(t.Context(), "hospital-node")
	require.NoError(t, err)
	synctest.Test(t, func(t *testing.T) {
		s := &server{federation: f, console: standing.ConsoleOf(f), state: newScript("north", "south", "east", "west").state}
		go s.keepSaved(t.Context())
		synctest.Wait()
		s.state.observe(standing.Event{Hospital: "west", State: "kill"})
		synctest.Wait()

		text, err := os.ReadFile(filepath.Join(f.Dir, savedFile))
		require.NoError(t, err)
		expectAll(t, string(text), "West was killed")
	})
}
