package rig

import (
	"context"
	"errors"
	"strings"
	"syscall"
	"testing"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/node/rounds"
	"consilium/protocol"
)

// A node waits for answers until the testnet closes its end of the socket, and then ends. Without a socket there is no control.
func TestControl(t *testing.T) {
	ours, theirs, err := socketPair()
	require.NoError(t, err)
	fd, err := syscall.Dup(int(theirs.Fd()))
	require.NoError(t, err)
	theirs.Close()
	control, err := JoinControl(fd)
	require.NoError(t, err)
	hospital := node.Options{}
	cfg := rounds.Config{Progress: func(rounds.Progress) {}}
	ctx := control.Direct(t.Context(), &hospital, &cfg)
	if cfg.Linger != Linger {
		t.Errorf("a finished node leaves after %v, want it to stay", cfg.Linger)
	}
	asked := make(chan error, 1)
	go func() { asked <- cfg.Hooks.BeforePhase(ctx, 3, protocol.Deal) }()
	var line [64]byte
	n, err := ours.Read(line[:])
	if want := `{"question":1,"at":{"round":3,"phase":2}}`; err != nil || strings.TrimSpace(string(line[:n])) != want {
		t.Fatalf("%q, %v", line[:n], err)
	}
	if _, err := ours.Write([]byte(`{"answer":7}` + "\n" + `{"answer":1}` + "\n")); err != nil {
		t.Fatal(err)
	}
	require.NoError(t, <-asked)
	go func() { asked <- cfg.Hooks.BeforeRound(ctx, 4) }()
	if _, err := ours.Read(line[:]); err != nil {
		t.Fatal(err)
	}
	ours.Close()
	<-ctx.Done()
	if err := <-asked; !errors.Is(err, context.Canceled) {
		t.Errorf("a question without a testnet: %v", err)
	}
	control.Close(nil)

	none, err := JoinControl(0)
	if err != nil || none != nil {
		t.Fatalf("%v, %v", none, err)
	}
	hospital = node.Options{}
	cfg = rounds.Config{}
	if got := none.Direct(t.Context(), &hospital, &cfg); got != t.Context() || cfg.Hooks.BeforePhase != nil || hospital.Connected != nil {
		t.Error("a node in no testnet is under control")
	}
	none.Up(nil)
	none.Close(nil)
	if _, err := JoinControl(1000); err == nil {
		t.Error("joined a file that is not open")
	}
}
