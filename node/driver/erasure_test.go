package driver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/node/driver/ratchet"
	"consilium/protocol"
)

func keyFile(dir string, round uint64) string {
	return filepath.Join(dir, fmt.Sprintf("round-%06d.key", round))
}

func hasKey(dir string, round uint64) bool {
	_, err := os.Stat(keyFile(dir, round))
	return err == nil
}

// Whoever steals the disk of a running node finds the key of one round, and a closed node has no key of the ratchet in its memory.
func TestARunningNodeKeepsOnlyTheKeyOfItsRound(t *testing.T) {
	virtually(t, 3, plan{Rounds: 3, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		f.runAll(func(ctx context.Context, i int) (state []byte, err error) {
			var n *Node
			checked := 0
			cfg := f.config(i)
			cfg.ratchets = true
			cfg.Hooks.BeforePhase = func(_ context.Context, round uint64, phase protocol.Phase) error {
				if phase != protocol.Open || round == 0 {
					return nil
				}

				time.Sleep(time.Millisecond) // the erasure runs in the background
				checked++
				if own, last := hasKey(n.dir, round), hasKey(n.dir, round-1); !own || last {
					t.Errorf("in round %d hospital %d has its key: %t, and the one before: %t; want only the first", round, i+1, own, last)
				}
				return nil
			}

			if n, err = f.start(cfg, i); err != nil {
				return nil, err
			}
			defer n.hospital.Close()
			state, err = n.Run(ctx)

			if isErased := reflect.DeepEqual(n.chains, ratchet.New(n.hospital.Self, 3)); checked == 0 || !isErased {
				t.Errorf("hospital %d was checked in %d rounds, and has erased its chains: %t", i+1, checked, isErased)
			}
			return state, err
		})
	})
}

func TestAStartingNodeErasesTheKeyThatACrashHasLeft(t *testing.T) {
	virtually(t, 3, plan{Rounds: 1, Tick: 100 * time.Millisecond}, func(t *testing.T, f *federation) {
		f.runAll(f.once)
		dir := f.Hospital(0).StudyDir(f.study.Hash)
		require.NoError(t, os.WriteFile(keyFile(dir, 0), make([]byte, 32), 0o600))

		n, err := f.start(f.config(0), 0)
		require.NoError(t, err)
		if hasKey(dir, 0) {
			t.Error("the key of a finished round is still there")
		}
		require.NoError(t, errors.Join(n.Close(), n.hospital.Close()))
	})
}
