package driver

import (
	"context"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"

	"consilium/internal/test/require"

	"consilium/internal/test/long"
	"consilium/node/identity"
	"consilium/node/store"
	"consilium/protocol"
	"consilium/protocol/scheme"
)

// A hospital that says two things in one slot: the others finish without a
// difference, and each keeps a file that convinces whoever has the roster.
func TestEvidenceIsKept(t *testing.T) {
	long.SkipIfShort(t)

	rounds := 1
	if long.Run() {
		rounds = maxEvidence + 2
	}
	f := newFederation(t, 4, plan{Rounds: rounds})
	const liar = 4
	signer := identity.NewSigner(f.Identities[liar-1], f.Roster.Keys())
	d := protocol.Description{Federation: f.Roster.Federation, Epoch: f.Roster.Epoch, Thresholds: f.Roster.Thresholds()}
	twice := func(data []byte) [][]byte {
		m, err := protocol.DecodeMessage(data)
		if err != nil || m.Slot.Phase != protocol.Combine {
			return [][]byte{data}
		}
		other, _ := protocol.Forge(m, d, signer, 0, protocol.Hash{9})
		return [][]byte{data, other.Encode()}
	}
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		if i == liar-1 {
			cfg.Hooks.Outgoing = twice
		}
		return f.run(ctx, cfg, i)
	})
	for i, home := range f.Homes[:liar-1] {
		files, err := filepath.Glob(filepath.Join(home, store.EvidenceDir, "*-h4.evidence"))
		if err != nil || len(files) == 0 || len(files) > maxEvidence { // it lies in every round
			t.Errorf("hospital %d keeps %d pieces of evidence: %v", i+1, len(files), err)
		}
		for _, file := range files {
			data, err := os.ReadFile(file)
			require.NoError(t, err)
			e, err := protocol.DecodeEvidence(data)
			require.NoError(t, err)
			scheme, err := scheme.New(1, e.Description, nil)
			require.NoError(t, err)
			if err := e.Verify(identity.NewSigner(nil, f.Roster.Keys()).Verify, identity.Sealer{}, scheme); err != nil || e.Liar != liar {
				t.Errorf("%s against hospital %d: %v", file, e.Liar, err)
			}
		}
		if all, _ := os.ReadDir(filepath.Join(home, store.EvidenceDir)); len(all) != len(files) {
			t.Errorf("hospital %d accuses somebody else, too: %v", i+1, all)
		}
	}
}

// A round in which too few deal comes to nothing, and its step is taken again: two
// of three are there until the third comes, and then all have the same model.
func TestRoundThatComesToNothingIsTakenAgain(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	f := newFederation(t, 3, plan{
		Rounds: 2,
		Deadlines: protocol.Deadlines{
			Commit: 5,
			Deal:   5,
			Attest: 5,
			View:   5,
			Stall:  20,
		},
	})
	var empty atomic.Int32
	came := make(chan struct{})
	f.runAll(func(ctx context.Context, i int) ([]byte, error) {
		cfg := f.config(i)
		if i == 2 {
			select {
			case <-came:
			case <-ctx.Done():
			}
		}
		cfg.Progress = func(p Progress) {
			if r := p.Finished; r != nil && r.Unopened != "" && i == 0 {
				if empty.Add(1) == 2 {
					close(came)
				}
			}
		}
		return f.run(ctx, cfg, i)
	})
	if empty.Load() < 2 {
		t.Error("no round was aborted")
	}
}
