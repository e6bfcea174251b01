package node_test

import (
	"log/slog"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corenetwork "github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol"
)

// delays gives the one-way delay between two hospitals, counted from 1.
type delays func(from, to int) time.Duration

const (
	healthy = 20 * time.Millisecond
	lost    = time.Hour
)

// watchedFederation is a connected federation in virtual time, which notes every disconnection and every line of the logs.
type watchedFederation struct {
	all        []*node.Hospital
	federation *nodetest.Federation

	mu      sync.Mutex
	dropped map[int]protocol.Set // by hospital: those that it has lost at some time
	logs    map[int]string
}

type logOf struct {
	w        *watchedFederation
	hospital int
}

func (l logOf) Write(line []byte) (int, error) {
	l.w.mu.Lock()
	defer l.w.mu.Unlock()
	l.w.logs[l.hospital] += string(line)
	return len(line), nil
}

func watchFederation(t *testing.T, n int) *watchedFederation {
	f := nodetest.Honest(t, n)
	f.Simulate()
	w := &watchedFederation{federation: f, dropped: map[int]protocol.Set{}, logs: map[int]string{}}

	for i := range n {
		o := f.Options(i)
		before := protocol.Set{}
		o.Logger = slog.New(slog.NewTextHandler(logOf{w, i + 1}, nil))
		o.Connected = func(now []protocol.Party) {
			w.mu.Lock()
			defer w.mu.Unlock()
			w.dropped[i+1] = w.dropped[i+1].Or(before.Minus(protocol.NewSet(now...)))
			before = protocol.NewSet(now...)
		}
		h, err := f.Open(i, o)
		require.NoError(t, err)
		t.Cleanup(func() { h.Close() })
		require.NoError(t, h.Listen())
		w.all = append(w.all, h)
	}

	time.Sleep(10 * time.Second)
	for _, h := range w.all {
		if len(h.Connected()) != n-1 {
			t.Fatalf("%s is connected to %v", h.Name(h.Self), h.Connected())
		}
	}
	return w
}

func (w *watchedFederation) delay(d delays) {
	w.federation.Delay(func(from, to int) time.Duration { return d(from+1, to+1) })
}

// slowDown delays the packets that match, and no others.
func (w *watchedFederation) slowDown(by time.Duration, match func(from, to int) bool) {
	w.delay(func(from, to int) time.Duration {
		if match(from, to) {
			return by
		}
		return healthy
	})
}

func (w *watchedFederation) seenBy(hospital int) (dropped []protocol.Party, log string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.dropped[hospital].Parties(), w.logs[hospital]
}

// TestKilledMemberIsNoticedWithinTenSeconds: the packets of some members vanish, at any moment between two probes. The status file
// and the log of every survivor name exactly these members.
func TestKilledMemberIsNoticedWithinTenSeconds(t *testing.T) {
	for i, c := range []struct {
		members int
		killed  []protocol.Party
	}{{4, []protocol.Party{4}}, {4, []protocol.Party{1}}, {4, []protocol.Party{2, 3}}, {3, []protocol.Party{1, 3}}, {5, []protocol.Party{3}}} {
		synctest.Test(t, func(t *testing.T) {
			w := watchFederation(t, c.members)
			killed := protocol.NewSet(c.killed...)
			time.Sleep(time.Duration(i) * 700 * time.Millisecond)
			w.slowDown(lost, func(from, to int) bool { return killed.Has(protocol.Party(from)) || killed.Has(protocol.Party(to)) })
			time.Sleep(10 * time.Second)

			survivors := protocol.AllOf(c.members).Minus(killed)
			for _, p := range survivors.Parties() {
				h := w.all[p-1]
				s, err := node.ReadStatus(h.Home)
				require.NoError(t, err)
				dropped, log := w.seenBy(int(p))
				if want := h.Roster.Names(survivors.Minus(protocol.NewSet(p)).Parties()); !slices.Equal(s.Connected, want) ||
					!slices.Equal(dropped, c.killed) || h.Offline() != killed {
					t.Errorf("%v are killed: %s is connected to %v, has dropped %v, and takes %v to be offline", c.killed, s.Name,
						s.Connected, dropped, h.Offline().Parties())
				}
				for _, other := range h.Others() {
					if strings.Contains(log, h.Name(other)+" is not connected: it has stopped answering") != killed.Has(other) {
						t.Errorf("%v are killed, and %s has logged:\n%s", c.killed, s.Name, log)
					}
				}
			}

			w.slowDown(0, func(int, int) bool { return false })
			deadline := time.Now().Add(40 * time.Second)
			for _, h := range w.all {
				for len(h.Connected()) != c.members-1 && time.Now().Before(deadline) {
					time.Sleep(time.Second)
				}
				if len(h.Connected()) != c.members-1 {
					t.Errorf("after the return, %s is connected to %v", h.Name(h.Self), h.Connected())
				}
			}
		})
	}
}

// TestSlowMemberStaysConnected: hospital 4 is alive, and its packets are late.
func TestSlowMemberStaysConnected(t *testing.T) {
	for name, c := range map[string]struct {
		delay, lasts time.Duration
		match        func(from, to int) bool
	}{
		"stalls for three seconds":  {3 * time.Second, 3 * time.Second, func(from, to int) bool { return from == 4 || to == 4 }},
		"is far away":               {2 * time.Second, time.Minute, func(from, to int) bool { return from == 4 || to == 4 }},
		"uploads only to the first": {12 * time.Second, 12 * time.Second, func(from, to int) bool { return from == 4 && to != 1 }},
		"hears only the first":      {12 * time.Second, 12 * time.Second, func(from, to int) bool { return to == 4 && from != 1 }},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				w := watchFederation(t, 4)
				w.slowDown(c.delay, c.match)
				time.Sleep(c.lasts)
				w.slowDown(0, func(int, int) bool { return false })
				time.Sleep(20 * time.Second)

				for hospital := 1; hospital <= 4; hospital++ {
					if dropped, log := w.seenBy(hospital); len(dropped) > 0 {
						t.Errorf("h%d has dropped %v:\n%s", hospital, dropped, log)
					}
				}
			})
		})
	}
}

// TestFullDownlinkBlamesNobody: a transfer from hospital 1 fills the downlink of hospital 4. Its packets arrive late but steadily,
// and those of the others are dropped, so hospital 4 gets no timely answer from any witness.
func TestFullDownlinkBlamesNobody(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchFederation(t, 4)
		w.delay(func(from, to int) time.Duration {
			switch {
			case to != 4:
				return healthy
			case from == 1:
				return 1200 * time.Millisecond
			}
			return lost
		})
		time.Sleep(20 * time.Second)
		if dropped, log := w.seenBy(4); len(dropped) > 0 {
			t.Errorf("h4 has dropped %v:\n%s", dropped, log)
		}
	})
}

// A stream for each idle connection every few seconds would occupy the machine of a testnet with a hundred hospitals.
func TestIdleConnectionsNeedNoStreams(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		w := watchFederation(t, 4)
		var probes atomic.Int64
		for _, h := range w.all {
			h.Host.SetStreamHandler("/consilium/alive/1", func(s corenetwork.Stream) { probes.Add(1); _ = s.Reset() })
		}

		time.Sleep(time.Minute)
		if dropped, log := w.seenBy(1); probes.Load() > 0 || len(dropped) > 0 {
			t.Errorf("%d probes in a minute, and h1 has dropped %v:\n%s", probes.Load(), dropped, log)
		}
	})
}
