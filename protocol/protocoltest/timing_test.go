package protocoltest

import (
	"testing"

	"consilium/internal/test/require"
	"consilium/protocol"
)

// startedSim returns a simulation whose hospitals are online, with no event pending.
func startedSim(t *testing.T, hospitals int) *sim {
	s, err := newSim(Options{Thresholds: majorityOf(hospitals), Scheme: protocol.SchemeShamir, Values: 1})
	require.NoError(t, err)
	s.queue = nil
	return s
}

func TestALargeFederationForwardsBoxesOnlyAfterALongAbsence(t *testing.T) {
	s := startedSim(t, 100)
	s.hospitals[2].goOffline()
	s.now = 20_000
	s.hospitals[3].goOffline()
	s.now += 2000

	if got, want := s.forwardsFor(s.hospitals[1]), protocol.NewSet(2); got != want {
		t.Errorf("boxes are forwarded for %v, want %v", got, want)
	}
}

func TestAReturningHospitalAsksNoFurtherPeerWhileAnswersArrive(t *testing.T) {
	const turn = 60
	for backlog, want := range map[int64]string{turn: "query", 10 * turn: "connect"} {
		s := startedSim(t, 4)
		s.hospitals[1].receivingUntil = backlog
		require.NoError(t, s.hospitals[1].exchangeInTurn(s.hospitals[2], turn, turn))

		if got := s.queue.pop().what; got != want {
			t.Errorf("with a backlog of %d ms the next event is %q, want %q", backlog, got, want)
		}
	}
}
