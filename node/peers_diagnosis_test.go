package node_test

import (
	"errors"
	"fmt"
	"net"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/require"

	"consilium/node"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/roster"
	"consilium/protocol"
)

// listen opens hospital i, from 0, and lets it listen.
func listen(t *testing.T, f *nodetest.Federation, i int, o node.Options) *node.Hospital {
	t.Helper()
	h, err := f.Open(i, o)
	if err == nil {
		err = h.Listen()
	}
	require.NoError(t, err)
	return h
}

// closedPort returns an address on which no program listens.
func closedPort(t *testing.T) string {
	t.Helper()
	l, err := net.Listen("tcp", "127.0.0.1:0")
	require.NoError(t, err)
	defer l.Close()
	return fmt.Sprintf("/ip4/127.0.0.1/tcp/%d", l.Addr().(*net.TCPAddr).Port)
}

// TestWhyAHospitalCannotBeReached: each address fails for a different reason, which people can read.
func TestWhyAHospitalCannotBeReached(t *testing.T) {
	for _, transport := range []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"} {
		f := nodetest.Honest(t, 5)
		another := nodetest.Honest(t, 3)
		f.Listen = transport
		another.Listen = transport
		h2 := listen(t, f, 1, f.Options(1))
		stranger := listen(t, another, 0, another.Options(0))
		defer h2.Close()
		defer stranger.Close()
		o := f.Options(0)
		o.Dial = func(p protocol.Party) []string {
			return [][]string{nil, nil, h2.Addresses(), append(h2.Addresses(), closedPort(t)), {closedPort(t)}, stranger.Addresses()}[p]
		}
		s, err := node.Look(t.Context(), f.Homes[0], o)
		if err != nil || s.Running || fmt.Sprint(s.Connected) != "[h2]" {
			t.Fatalf("%+v, %v", s, err)
		}
		for name, why := range map[string]string{
			"h3": "the node of h2 answers at 127.0.0.1:", "h4": "connection refused at 127.0.0.1:",
			"h5": "another hospital's node answers at 127.0.0.1:",
		} {
			if !strings.HasPrefix(s.Unreachable[name], why) {
				t.Errorf("%s, %s: %q, want %q", transport, name, s.Unreachable[name], why)
			}
		}
		if ahead, told := s.Clocks["h2"]; !told || ahead < -60 || ahead > 60 {
			t.Errorf("clocks %v", s.Clocks)
		}
	}
}

// rosterOf makes a roster of the hospitals with these keys, signed by all.
func rosterOf(t *testing.T, ids []*identity.Identity) *roster.Roster {
	t.Helper()
	var cards []roster.Card
	for i, id := range ids {
		card, err := roster.NewCard(id, fmt.Sprintf("h%d", i+1), nil)
		require.NoError(t, err)
		cards = append(cards, card)
	}
	r, err := roster.New("test", cards, 0, 1)
	for _, id := range ids {
		err = errors.Join(err, r.Sign(id))
	}
	require.NoError(t, err)
	return r
}

// TestDiagnosisOfRosterMismatch: a hospital with another roster refuses this one, which pauses before it dials again.
func TestDiagnosisOfRosterMismatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 4)
		defer f.Simulate().Close()
		others := f.Options(1)
		others.Roster = rosterOf(t, f.Identities[1:])
		defer listen(t, f, 1, others).Close()
		dials := atomic.Int64{}
		o := f.Options(0)
		o.Connected = func([]protocol.Party) { dials.Add(1) } // called when a connection has come, and when it has ended
		h1 := listen(t, f, 0, o)
		defer h1.Close()
		time.Sleep(time.Minute)
		await.Until(t, "h1 knows why h2 is not connected", func() bool { // it is connected for moments
			return strings.Contains(h1.Unreachable(2), "refuses this hospital")
		})
		if n := dials.Load(); n < 3 || n > 200 { // without pauses there are hundreds a second
			t.Errorf("%d connections came and went in a minute", n)
		}
	})
}

// TestDoctorVisitIsNoDropout: a person's `doctor` that connects briefly does not count as a node that failed. The others still
// wait for the node.
func TestDoctorVisitIsNoDropout(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := nodetest.Honest(t, 3)
		defer f.Simulate().Close()
		h1 := listen(t, f, 0, f.Options(0))
		h2 := listen(t, f, 1, f.Options(1))
		defer h1.Close()
		s, err := node.Look(t.Context(), f.Homes[2], f.Options(2))
		if err != nil || fmt.Sprint(s.Connected) != "[h1 h2]" || len(s.Clocks) != 2 {
			t.Errorf("%+v, %v", s, err)
		}
		h2.Close()
		time.Sleep(time.Minute)
		if offline := h1.Offline(); offline != protocol.NewSet(2) {
			t.Errorf("offline for h1: %v", offline.Parties())
		}
	})
}
