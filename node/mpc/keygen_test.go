package mpc

import (
	"os"
	"path/filepath"
	"strconv"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/node/ceremony"
	"consilium/node/identity"
	"consilium/node/nodetest"
	"consilium/node/roster"
	"consilium/paillier"
	"consilium/protocol/keygen"
)

// TestHospitalsMakeAKeyAndOneIsKilled: three hospitals make a key over loopback. One is killed on the way and resumes from its
// home's checkpoint. The others begin again with it. All end with shares of one key, and a roster that all have signed. Until the
// key is shared out, they continue with the modulus that they have found. After that they look for another one.
func TestHospitalsMakeAKeyAndOneIsKilled(t *testing.T) {
	long.SkipIfShort(t)

	for _, at := range nodetest.Sample(t, keygen.StageShare, keygen.StageTrial) {
		t.Run(string(at), func(t *testing.T) { makeAKeyAndKillOne(t, at, at == keygen.StageShare) })
	}
}

func makeAKeyAndKillOne(t *testing.T, at keygen.Stage, sameModulus bool) {
	p := newParties(t, 3)
	homes := append([]string{""}, p.Homes...)
	next := make([]*roster.Roster, 4)
	reports := make([]*KeyReport, 4)
	errs := make([]error, 4)
	ctx, cancel := await.Context(t)
	defer cancel()
	work := func(party int, report func(keygen.Progress)) {
		c, err := ceremony.Open(homes[party], p.Identities[party-1], p.Roster, paillier.InsecureTestBits, true)
		if err != nil {
			t.Error(err)
			return
		}
		next[party], reports[party], errs[party] = p.mesh(party).MakeKey(ctx, c, report, func(error) {})
	}
	for party := 1; party <= 3; party++ {
		p.begin(party)
	}
	var all sync.WaitGroup
	found := 0
	others := sync.WaitGroup{}
	others.Add(2)
	arrives := func() func(keygen.Progress) {
		once := sync.OnceFunc(others.Done)
		return func(progress keygen.Progress) {
			if progress.Stage == at {
				once()
			}
		}
	}
	all.Go(func() { // hospital 2 dies when all have connected
		work(2, func(progress keygen.Progress) {
			if progress.Stage == at {
				others.Wait()
				found = progress.Products
				p.kill(2)
			}
		})
		p.begin(2)
		work(2, nil)
	})
	all.Go(func() { work(1, arrives()) })
	all.Go(func() { work(3, arrives()) })
	all.Wait()
	for party := 1; party <= 3; party++ {
		if errs[party] != nil {
			t.Fatalf("hospital %d: %v", party, errs[party])
		}
		checkNext(t, p, party, next)
	}
	if reports[1].Attempts < 2 || (reports[2].Result.Products == found) != sameModulus {
		t.Errorf("%d attempts; %d candidates when the hospital was killed, %d in the end", reports[1].Attempts, found,
			reports[2].Result.Products)
	}
}

// checkNext checks what a hospital has of a new key: its share, and a roster with all signatures.
func checkNext(t *testing.T, p *parties, party int, next []*roster.Roster) {
	t.Helper()
	home := p.Homes[party-1]
	missing, err := next[party].Unsigned()
	if err != nil || len(missing) > 0 || next[party].Hash() != next[1].Hash() || next[party].Previous != p.Roster.Hash().String() ||
		!next[party].JointKey {
		t.Errorf("hospital %d: %v are missing in %s, %v", party, missing, next[party].Hash(), err)
	}
	key, err := next[party].PaillierKey()
	require.NoError(t, err)
	if share, err := identity.LoadShare(home, key); err != nil || share.Holder() != party {
		t.Errorf("hospital %d: %v", party, err)
	}
	if _, err := os.Stat(filepath.Join(home, ceremony.RecordFile)); err != nil {
		t.Error(err)
	}
}

// TestVirtualHospitalsMakeAKey makes a key on a simulated network, in virtual time, where a message takes 20 ms.
// CONSILIUM_KEY_BITS sets the size of the key, and then there are ten hospitals.
func TestVirtualHospitalsMakeAKey(t *testing.T) {
	long.SkipIfShort(t)

	n := 4
	bits := paillier.InsecureTestBits
	if s := os.Getenv("CONSILIUM_KEY_BITS"); s != "" {
		parsed, err := strconv.Atoi(s)
		require.NoError(t, err)
		n = 10
		bits = parsed
	}
	synctest.Test(t, func(t *testing.T) {
		p := newParties(t, n)
		defer p.Simulate().Close()
		defer p.endAll()
		for party := 1; party <= n; party++ {
			p.begin(party)
		}
		next := make([]*roster.Roster, n+1)
		began := time.Now()
		var all sync.WaitGroup
		for party := 1; party <= n; party++ {
			all.Go(func() {
				c, err := ceremony.Open(p.Homes[party-1], p.Identities[party-1], p.Roster, bits, true)
				if err != nil {
					t.Error(err)
					return
				}
				made, report, err := p.meshes[party].MakeKey(t.Context(), c, nil, func(error) {})
				if err != nil {
					t.Errorf("hospital %d: %v", party, err)
					return
				}
				next[party] = made
				if party == 1 {
					t.Logf("%d hospitals, %d bits: %v of virtual time, %d candidates, %d tested, %d rounds, %.1f MB sent", n, bits,
						time.Since(began).Round(time.Millisecond),
						report.Result.Products, report.Result.Tested, report.Cost.Rounds, float64(report.Cost.BytesSent)/1e6)
				}
			})
		}
		all.Wait()
		for party := 1; party <= n && !t.Failed(); party++ {
			if missing, err := next[party].Unsigned(); err != nil || len(missing) > 0 || next[party].Hash() != next[1].Hash() {
				t.Errorf("hospital %d: %v are missing, %v", party, missing, err)
			}
		}
	})
}
