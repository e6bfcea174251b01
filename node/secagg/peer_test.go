package secagg

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/roster"
	"consilium/node/simhost"
	"consilium/paillier/testkey"
	"consilium/protocol"
)

func TestMain(m *testing.M) { nodetest.Main(m) }

// federation has members h1, h2, … on a simulated network.
type federation struct {
	*nodetest.Federation
	t   *testing.T
	cfg Config
}

func virtually(t *testing.T, n int, scheme string, test func(t *testing.T, f federation)) {
	synctest.Test(t, func(t *testing.T) {
		f := federation{nodetest.Honest(t, n), t, Config{Scheme: scheme, Length: 2, Limit: 1000, Timeout: 5 * time.Second}}
		f.Simulate()
		test(t, f)
	})
}

// join joins with member i, from 0.
func (f federation) join(i int) *Peer { return f.joinSeries("test", i) }

func (f federation) joinSeries(name string, i int) *Peer {
	f.t.Helper()
	f.cfg.Node = f.Options(i)
	f.cfg.Node.Dial = func(p protocol.Party) []string { return []string{nodetest.VirtualAddress(int(p) - 1)} }
	p, err := Join(f.Homes[i], name, f.cfg)
	require.NoError(f.t, err)
	f.t.Cleanup(func() { _ = p.Close() })
	return p
}

func (f federation) joinAll() (peers []*Peer) {
	for i := range f.Homes {
		peers = append(peers, f.join(i))
	}
	return peers
}

// vectorOf returns a vector whose sums show the set and the round.
func vectorOf(p *Peer, round int) []int64 { return []int64{1 << p.hospital.Self, -int64(round)} }

// sum has the peers sum a round, and expects a result over exactly them.
func (f federation) sum(round int, peers ...*Peer) Result {
	f.t.Helper()
	want := Result{Round: round, Sum: make([]int64, 2)}
	for _, p := range peers {
		want.Included = append(want.Included, p.hospital.Name(p.hospital.Self))
		for i, x := range vectorOf(p, round) {
			want.Sum[i] += x
		}
	}

	var all sync.WaitGroup
	for _, p := range peers {
		all.Go(func() { f.expect(p, round, want) })
	}
	all.Wait()
	return want
}

func (f federation) expect(p *Peer, round int, want Result) {
	ctx, cancel := context.WithTimeout(f.t.Context(), 5*time.Minute)
	defer cancel()
	if got, err := p.Sum(ctx, round, vectorOf(p, round)); err != nil || fmt.Sprint(got) != fmt.Sprint(want) {
		f.t.Errorf("h%d in round %d: got %v, %v, want %v", p.hospital.Self, round, got, err, want)
	}
}

// waits expects that Sum has no result within a time.
func (f federation) waits(p *Peer, round int, d time.Duration) {
	ctx, cancel := context.WithTimeout(f.t.Context(), d)
	defer cancel()
	if got, err := p.Sum(ctx, round, vectorOf(p, round)); !errors.Is(err, context.DeadlineExceeded) {
		f.t.Errorf("h%d does not wait in round %d: %v, %v", p.hospital.Self, round, got, err)
	}
}

// crash stops a peer without the farewell of Close.
func crash(p *Peer) {
	_ = p.hospital.Close()
	<-p.stopped
}

func TestAMemberThatWasAwayContinuesFromTheLatestSum(t *testing.T) {
	for _, scheme := range []string{"shamir", "masked"} {
		virtually(t, 4, scheme, func(t *testing.T, f federation) {
			peers := f.joinAll()
			first := f.sum(1, peers...)
			crash(peers[3])
			f.sum(2, peers[:3]...)
			f.sum(3, peers[:3]...)
			latest := f.sum(4, peers[:3]...)

			// The member that has made the quorum leaves as another returns, so the two in between can only go on with that one.
			require.NoError(t, peers[2].Close())
			peers[3] = f.join(3)
			f.expect(peers[3], 1, first)
			f.expect(peers[3], 2, latest)
			f.sum(5, peers[0], peers[1], peers[3])
		})
	}
}

func TestAllCrashWithinARound(t *testing.T) {
	for _, after := range []int{10, 30, 50, 70} { // milliseconds; a message takes 20
		virtually(t, 3, "shamir", func(t *testing.T, f federation) {
			peers := f.joinAll()
			f.sum(1, peers...)
			time.Sleep(time.Second)
			for _, p := range peers {
				require.NoError(t, p.series.offer(2, vectorOf(p, 2)))
			}
			time.Sleep(time.Duration(after) * time.Millisecond)
			for _, p := range peers {
				crash(p)
			}

			peers = f.joinAll()
			f.sum(2, peers...)
			f.sum(3, peers...)
		})
	}
}

// Callers may pause for much longer than every deadline, all of them or all but one.
func TestPausesEndNoSeries(t *testing.T) {
	long.SkipIfShort(t)

	virtually(t, 3, "shamir", func(t *testing.T, f federation) {
		peers := f.joinAll()
		f.sum(1, peers...)
		time.Sleep(30 * time.Second)
		f.waits(peers[0], 2, 30*time.Second)
		f.waits(peers[1], 2, 8*time.Minute) // two of three end rounds without a sum, more than three in a row
		f.sum(2, peers...)
	})
}

func TestALateVectorIsLeftOutAndEntersNoLaterRound(t *testing.T) {
	virtually(t, 4, "masked", func(t *testing.T, f federation) {
		peers := f.joinAll()
		first := f.sum(1, peers[:3]...)
		f.expect(peers[3], 1, first)
		f.sum(2, peers[:3]...)
	})
}

// Two majorities of five share one member, so three must not sum, although the roster tolerates two dropouts.
func TestFiveMembersNeedFour(t *testing.T) {
	virtually(t, 5, "shamir", func(t *testing.T, f federation) {
		peers := []*Peer{f.join(0), f.join(1), f.join(2)}
		var all sync.WaitGroup
		for _, p := range peers {
			all.Go(func() { f.waits(p, 1, 30*time.Second) })
		}
		all.Wait()
		f.sum(1, append(peers, f.join(3))...)
	})
}

// The third member hears nothing for two seconds, in which the two others get the sum and close.
func TestCloseStrandsNobody(t *testing.T) {
	virtually(t, 3, "shamir", func(t *testing.T, f federation) {
		peers := f.joinAll()
		f.sum(1, peers...)
		time.Sleep(time.Second)

		heals := time.Now().Add(2 * time.Second)
		cut := time.Now().Add(30 * time.Millisecond) // the deals and attestations are on their way by then, and the openings are not
		f.Delay(func(_, to int) time.Duration {
			if to == 2 && time.Now().After(cut) && time.Now().Before(heals) {
				return simhost.Lost
			}
			return 20 * time.Millisecond
		})

		var all sync.WaitGroup
		for _, p := range peers {
			all.Go(func() {
				f.expect(p, 2, Result{2, []int64{14, -6}, []string{"h1", "h2", "h3"}})
				began := time.Now()
				if err := p.Close(); err != nil || time.Since(began) >= maxLinger {
					t.Errorf("closed after %v: %v", time.Since(began), err)
				}
			})
		}
		all.Wait()

		if _, err := peers[0].Sum(t.Context(), 3, []int64{0, 0}); !errors.Is(err, ErrClosed) {
			t.Errorf("after Close: %v", err)
		}
	})
}

// In real time, because the driver holds a mutex while it fetches the others' configuration, which stops a virtual clock.
func TestAnotherConfigIsNamed(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, Found(dir, threeLocal, 0))
	join := func(name string, limit int64) *Peer {
		p, err := Join(filepath.Join(dir, name), "test", Config{Length: 1, Limit: limit})
		require.NoError(t, err)
		t.Cleanup(func() { _ = p.Close() })
		return p
	}
	join("a", 1000)
	join("b", 1000)

	ctx, cancel := await.Context(t)
	defer cancel()
	_, err := join("c", 999).Sum(ctx, 1, []int64{0})
	if !errors.Is(err, ErrConfigMismatch) || !strings.Contains(err.Error(), "limit=999 timeout=1m0s` here") ||
		!strings.Contains(err.Error(), "limit=1000") {
		t.Error(err)
	}
}

// Nobody has a quorum here, so neither side knows that it is the one in the wrong. In real time, like the previous test.
func TestAWaitNamesTheMemberWithAnotherConfig(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, Found(dir, threeLocal, 0))
	a, err := Join(filepath.Join(dir, "a"), "test", Config{Length: 1, Limit: 1000})
	require.NoError(t, err)
	defer crash(a)
	b, err := Join(filepath.Join(dir, "b"), "test", Config{Length: 1, Limit: 999})
	require.NoError(t, err)
	defer crash(b)

	await.State(t, "a names b", func() (string, bool) {
		ctx, cancel := context.WithTimeout(t.Context(), 50*time.Millisecond)
		defer cancel()
		_, err = a.Sum(ctx, 1, []int64{0})
		return fmt.Sprint(err), errors.Is(err, ErrConfigMismatch) && strings.Contains(err.Error(), "limit=999")
	})
	const want = "waiting for b (another name or Config) and c (not connected)"
	if !errors.Is(err, context.DeadlineExceeded) || !strings.Contains(err.Error(), want) {
		t.Errorf("got %v, want an exceeded deadline while %s", err, want)
	}
}

func TestAWaitNamesTheMemberWithoutAVector(t *testing.T) {
	virtually(t, 3, "shamir", func(t *testing.T, f federation) {
		peers := f.joinAll()
		f.sum(1, peers...)
		require.NoError(t, peers[1].series.offer(2, vectorOf(peers[1], 2)))

		for _, wait := range []time.Duration{time.Second, 10 * time.Second, time.Minute} {
			ctx, cancel := context.WithTimeout(t.Context(), wait)
			_, err := peers[0].Sum(ctx, 2, vectorOf(peers[0], 2))
			cancel()
			if !strings.HasSuffix(fmt.Sprint(err), "while waiting for h3") {
				t.Errorf("after %v: got %v, want a wait for h3", wait, err)
			}
		}
	})
}

// refusesAnotherTimeout expects that member i cannot start the series again with a longer Timeout.
func (f federation) refusesAnotherTimeout(i int) {
	f.t.Helper()
	f.cfg.Node = f.Options(i)
	f.cfg.Timeout += time.Minute
	p, err := Join(f.Homes[i], "test", f.cfg)
	if err == nil {
		crash(p)
	}
	if !errors.Is(err, ErrConfigMismatch) {
		f.t.Errorf("h%d joins with another Timeout: got %v, want %v", i+1, err, ErrConfigMismatch)
	}
}

// Otherwise three of four members could sum their first vectors again, and the difference would be the vector of the fourth.
func TestANameIsBoundByTheFirstDeal(t *testing.T) {
	for _, scheme := range []string{"shamir", "masked"} {
		virtually(t, 3, scheme, func(t *testing.T, f federation) {
			mistaken := f
			mistaken.cfg.Timeout += time.Minute
			alone := mistaken.join(0)
			f.waits(alone, 1, 2*time.Minute)
			crash(alone)

			peers := f.joinAll()
			f.waits(peers[0], 1, 3*time.Second) // it deals, but there is no sum
			crash(peers[0])
			f.refusesAnotherTimeout(0)

			f.sum(1, f.join(0), peers[1], peers[2])
		})
	}
}

func TestSeriesOfAnEarlierReleaseResumeAndAreBound(t *testing.T) {
	virtually(t, 3, "shamir", func(t *testing.T, f federation) {
		second := f
		second.cfg.Limit++

		var want Result
		for _, each := range []federation{f, second} {
			peers := each.joinAll()
			want = each.sum(1, peers...)
			for _, p := range peers {
				crash(p)
				bindings, err := filepath.Glob(filepath.Join(p.hospital.Home, "series-*"))
				require.NoError(t, errors.Join(err, os.Remove(bindings[0])))
			}
		}

		for _, each := range []federation{f, second} {
			p := each.join(0)
			each.expect(p, 1, want)
			crash(p)
			each.refusesAnotherTimeout(0)
		}
	})
}

func TestASeriesOfAnEarlierReleaseIsBoundWithinItsFirstRound(t *testing.T) {
	virtually(t, 3, "shamir", func(t *testing.T, f federation) {
		peers := f.joinAll()
		f.waits(peers[0], 1, 3*time.Second) // it deals, but there is no sum
		crash(peers[0])
		bindings, err := filepath.Glob(filepath.Join(f.Homes[0], "series-*"))
		require.NoError(t, errors.Join(err, os.Remove(bindings[0])))

		resumed := f.join(0)
		f.sum(1, resumed, peers[1], peers[2])
		crash(resumed)
		f.refusesAnotherTimeout(0)
	})
}

func TestSumsAtTheLimitDoNotOverflow(t *testing.T) {
	for _, scheme := range []string{"shamir", "masked"} {
		virtually(t, 3, scheme, func(t *testing.T, f federation) {
			f.cfg.Limit = maxSum / 3
			var all sync.WaitGroup
			for _, p := range f.joinAll() {
				all.Go(func() {
					ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
					defer cancel()
					got, err := p.Sum(ctx, 1, []int64{f.cfg.Limit, -f.cfg.Limit})
					if err != nil || !slices.Equal(got.Sum, []int64{3 * f.cfg.Limit, -3 * f.cfg.Limit}) {
						t.Errorf("%s: %v, %v", scheme, got, err)
					}
				})
			}
			all.Wait()
		})
	}
}

func TestBadSumsAreRefused(t *testing.T) {
	virtually(t, 3, "shamir", func(t *testing.T, f federation) {
		p := f.join(0)
		for _, c := range []struct {
			round  int
			vector []int64
			want   string
		}{
			{0, []int64{1, 2}, "the next round is 1"},
			{2, []int64{1, 2}, "the next round is 1"},
			{1, []int64{1}, "the vector has 1 values, and the Length is 2"},
			{1, []int64{1, -7777}, "index 1 is beyond the Limit of ±1000"},
		} {
			_, err := p.Sum(t.Context(), c.round, c.vector)
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "7777") {
				t.Errorf("round %d, %v: %v", c.round, c.vector, err)
			}
			if errors.Is(err, ErrOverLimit) != strings.Contains(c.want, "Limit") {
				t.Errorf("%v: only a value beyond the Limit should be ErrOverLimit", err)
			}
		}
	})
}

var threeLocal = map[string]string{"a": "127.0.0.1:0", "b": "127.0.0.1:0", "c": "127.0.0.1:0"}

func TestBadJoinsAreRefused(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, Found(dir, threeLocal, 0))

	// Each refusal has to release the home for the next.
	for want, cfg := range map[string]Config{
		"choose shamir, masked or paillier": {Scheme: "rsa", Length: 1, Limit: 1},
		"has no hybrid encryption":          {Hybrid: true, Length: 1, Limit: 1},
		"set both to at least 1":            {Length: 1},
		"choose from 1s to 24h":             {Length: 1, Limit: 1, Timeout: 30},
		"could overflow":                    {Length: 1, Limit: 1 << 58},
		"has no Paillier key":               {Scheme: "paillier", Length: 1, Limit: 1},
	} {
		if _, err := Join(filepath.Join(dir, "a"), "test", cfg); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v", cfg, err)
		}
	}
}

func TestAPublishedPaillierKeyIsRefused(t *testing.T) {
	f := nodetest.Honest(t, 3)
	public, _, err := testkey.Deal(2048, 3, 2)
	require.NoError(t, err)
	f.Roster.Signatures = nil
	require.NoError(t, f.Roster.SetPaillierKey(public))
	for _, id := range f.Identities {
		require.NoError(t, f.Roster.Sign(id))
	}

	_, err = Join(f.Homes[0], "test", Config{Scheme: "paillier", Length: 1, Limit: 1, Node: f.Options(0)})
	if err == nil || !strings.Contains(err.Error(), "protects nothing") {
		t.Error(err)
	}
}

func TestFoundWritesAddresses(t *testing.T) {
	dir := t.TempDir()
	require.NoError(t, Found(dir, map[string]string{
		"a": "node.example.org:443", "b": "192.0.2.1:4001", "c": "[2001:db8::1]:4001", "d": "127.0.0.1:4001", "e": "[::1]:4001",
	}, 0))

	for name, want := range map[string]string{
		"a": "[/dns4/node.example.org/tcp/443] [/ip4/0.0.0.0/tcp/443]",
		"b": "[/ip4/192.0.2.1/tcp/4001] [/ip4/0.0.0.0/tcp/4001]",
		"c": "[/ip6/2001:db8::1/tcp/4001] [/ip6/::/tcp/4001]",
		"d": "[/ip4/127.0.0.1/tcp/4001] [/ip4/127.0.0.1/tcp/4001]",
	} {
		s, err := node.ReadSettings(filepath.Join(dir, name))
		if got := fmt.Sprint(s.Addresses, s.Listen); err != nil || got != want {
			t.Errorf("%s: %s, %v", name, got, err)
		}
	}
	if r, err := roster.Read(filepath.Join(dir, "e", node.RosterFile)); err != nil || r.Dropouts != 1 {
		t.Errorf("five members tolerate one dropout with the safe quorum: %+v, %v", r, err)
	}
}

func TestARefusedFoundLeavesNothingAndKeepsWhatWasThere(t *testing.T) {
	for _, c := range []struct {
		name, address string
		bits          int
		want          string
	}{
		{"", "", 0, "three is the least"},
		{"../c", "127.0.0.1:0", 0, "lower-case letters"},
		{"c", "127.0.0.1", 0, "write a host and a port"},
		{"c", "node.example.org:0", 0, "only a loopback address"},
		{"c", "127.0.0.1:4001", 0, "b and c have the same address"},
		{"c", "127.0.0.1:0", 1024, "2048"},
		{"old", "127.0.0.1:0", 0, "exists already"},
	} {
		dir := t.TempDir()
		old := filepath.Join(dir, "old", identity.KeyFile)
		require.NoError(t, errors.Join(os.Mkdir(filepath.Dir(old), 0o700), os.WriteFile(old, nil, 0o600)))
		addresses := map[string]string{"a": "127.0.0.1:0", "b": "127.0.0.1:4001", c.name: c.address}
		delete(addresses, "")

		if err := Found(dir, addresses, c.bits); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
		left, err := fs.Glob(os.DirFS(dir), "*")
		if _, statErr := os.Stat(old); err != nil || statErr != nil || len(left) != 1 {
			t.Errorf("%+v leaves %v: %v", c, left, statErr)
		}
	}
}
