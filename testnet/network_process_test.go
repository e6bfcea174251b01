package testnet

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// Tests of the testnet that run hospital-node itself are in package main of the command.

// program writes a shell script that runs in place of hospital-node.
func program(t *testing.T, script string) Options {
	t.Helper()
	file := filepath.Join(t.TempDir(), "program")
	require.NoError(t, os.WriteFile(file, []byte("#!/bin/sh\n"+script+"\n"), 0o700))
	opt := silent()
	opt.Program = file
	return opt
}

// A process that cannot continue ends the testnet, which quotes its last output.
func TestProcessThatFails(t *testing.T) {
	t.Setenv("TMPDIR", t.TempDir()) // other processes make testnets too
	before := temporaries(t)
	_, err := Run(t.Context(), write(t, study4, nil), Process, program(t, "echo the disk is on fire >&2; exit 4"))
	if err == nil || !strings.Contains(err.Error(), "exit status 4") || !strings.Contains(err.Error(), "the disk is on fire") {
		t.Errorf("%v", err)
	}
	opt := silent()
	opt.Program = filepath.Join(t.TempDir(), "nothing")
	if _, err := Run(t.Context(), write(t, study4, nil), Process, opt); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("got %v, want %v", err, os.ErrNotExist)
	}
	if after := temporaries(t); len(after) > len(before) {
		t.Errorf("left behind: %v", after)
	}
}

// Processes that neither write nor read are gone when the testnet has ended.
func TestProcessThatHangs(t *testing.T) {
	long.SkipIfShort(t)

	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	_, err := Run(ctx, write(t, study4, nil), Process, program(t, "trap '' TERM INT HUP; while :; do read line <&3; done"))
	if !errors.Is(err, context.DeadlineExceeded) {
		t.Errorf("got %v, want %v", err, context.DeadlineExceeded)
	}
}
