package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
	"consilium/testnet"
	"consilium/testnet/standing"
)

// runStudySeries runs a manifest with [[studies]], whose hospitals keep running while faults are injected during each study. lives
// and err are what testnet.ReadLives has returned.
func runStudySeries(ctx context.Context, a *cli.App, f *testnetFlags, lives *testnet.Lives, err error) (*testnet.LivesReport, error) {
	if err == nil && f.mode != testnet.Process {
		err = cli.BadInput(fmt.Errorf("--mode %s: a manifest with [[studies]] runs only as processes; leave --mode out", f.mode))
	}
	if err != nil {
		return nil, err
	}
	program, err := os.Executable()
	if err != nil {
		return nil, err
	}

	dir := filepath.Join(f.out, "homes")
	if f.out != "" {
		err = standing.FreshDir(dir)
	} else if dir, err = os.MkdirTemp("", "testnet-"); err == nil {
		defer os.RemoveAll(dir)
	}
	if err != nil {
		return nil, cli.BadInput(err)
	}

	within, cancel := context.WithTimeout(ctx, f.timeout)
	defer cancel()
	r, err := lives.Play(within, dir, program, func(text string) { a.Progressf("%s", text) })
	switch {
	case ctx.Err() != nil:
		err = errors.New("interrupted; all hospitals were stopped")
	case errors.Is(err, context.DeadlineExceeded):
		err = fmt.Errorf("%w: not finished after %v (--timeout): %w", testnet.ErrTimeout, f.timeout, err)
	}
	if r == nil {
		return nil, err
	}

	r.Replay = "hospital-node testnet run " + words.Shell(f.manifest)
	if f.out != "" {
		page, failed := r.Page(err)
		err = errors.Join(err, failed, durable.WriteJSON(filepath.Join(f.out, "report.json"), r),
			durable.WriteFile(filepath.Join(f.out, "report.html"), page, 0o644))
	}
	for _, s := range r.Studies {
		same := "all hospitals hold one result"
		if !s.OK() {
			same = s.Why
		}
		a.Printf("%s: %s, %.1f s: %s\n", s.Name, s.State, s.Seconds, same)
	}
	return r, err
}
