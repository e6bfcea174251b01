package driver

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"sync"
	"syscall"
	"testing"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/protocol"
)

// syncedParts knows which files of a hospital's parts have been synced, by their inodes, since files are renamed.
type syncedParts struct {
	dir    string
	inodes sync.Map
}

func inodeOf(info os.FileInfo) uint64 { return info.Sys().(*syscall.Stat_t).Ino }

func watchParts(t *testing.T, study string) *syncedParts {
	s := &syncedParts{dir: filepath.Join(study, partsFolder)}
	t.Cleanup(durable.ObserveSyncs(s.dir, func(f *os.File) {
		if info, err := f.Stat(); err == nil {
			s.inodes.Store(inodeOf(info), true)
		}
	}))
	return s
}

// cutPower removes the files that were never synced, and counts them. It also counts the others by their extension.
func (s *syncedParts) cutPower() (left map[string]int, lost int, err error) {
	entries, err := os.ReadDir(s.dir)
	left = map[string]int{}
	for _, e := range entries {
		info, errInfo := e.Info()
		if errInfo != nil {
			return nil, 0, errInfo
		}
		if _, synced := s.inodes.Load(inodeOf(info)); synced {
			left[filepath.Ext(e.Name())]++
		} else {
			lost++
			err = errors.Join(err, os.Remove(filepath.Join(s.dir, e.Name())))
		}
	}
	return left, lost, err
}

// The power fails at all hospitals when each is about to open the sum, which rests on their attestations. The slices are too large
// for the log.
func TestWhatAHospitalHasAttestedSurvivesAPowerCut(t *testing.T) {
	long.SkipIfShort(t)
	const n = 4

	for name, needsCopies := range map[string]bool{"masked sum": false, "copies": true} {
		runVirtually(t, name, func(t *testing.T) {
			f, check := slicedFederation(t, n, 0, 1, 1, 270_000)
			defer f.Simulate().Close()
			f.addsFirst()

			f.runAll(func(ctx context.Context, i int) ([]byte, error) {
				cfg := f.config(i)
				cfg.Hooks.Round = func(c *protocol.Config, s protocol.Scheme) protocol.Scheme {
					c.AddFirst = !needsCopies || i > 0 // the others begin to add first, and fall back
					return s
				}
				disk := watchParts(t, f.dir(i))
				doomed := cfg
				doomed.Hooks.BeforePhase = crashAt(0, protocol.Open)
				if _, err := f.run(ctx, doomed, i); !errors.Is(err, errCrash) {
					return nil, fmt.Errorf("it did not crash: %v", err)
				}

				// With copies it has written its own masked update, which the log reproduces, and synced its slices of the others'.
				left, lost, err := disk.cutPower()
				if err != nil || needsCopies != (lost > 0) || needsCopies != (left[".slices"] > 0) || !needsCopies && left[""] == 0 {
					t.Errorf("hospital %d keeps the files %v, and loses %d: %v", i+1, left, lost, err)
				}
				return f.run(ctx, cfg, i)
			})
			check(everybody(n)...)
		})
	}
}
