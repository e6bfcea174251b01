package rig

import (
	"context"
	"errors"
	"strings"
	"testing"
	"time"

	"go.uber.org/goleak"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(m, goleak.IgnoreAnyFunction("consilium/testnet/rig.standStill"))
}

// Virtual time works in a program that is no test. The clock jumps, errors are returned, the end of the context arrives, and a
// standstill is an error.
func TestVirtualTime(t *testing.T) {
	wrong := errors.New("wrong")
	err := InVirtualTime(t.Context(), func(ctx context.Context) error {
		start := time.Now()
		select {
		case <-time.After(time.Hour):
		case <-ctx.Done():
			return ctx.Err()
		}
		if time.Since(start) != time.Hour {
			t.Errorf("an hour lasted %v", time.Since(start))
		}
		return wrong
	})
	if !errors.Is(err, wrong) {
		t.Errorf("got %v, want %v", err, wrong)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	err = InVirtualTime(ctx, func(inside context.Context) error {
		<-inside.Done()
		return inside.Err()
	})
	if !errors.Is(err, context.Canceled) {
		t.Errorf("the end of the context: %v", err)
	}
	err = InVirtualTime(t.Context(), func(context.Context) error {
		go standStill()
		return nil
	})
	if err == nil || !strings.Contains(err.Error(), "standstill") {
		t.Errorf("a standstill: %v", err)
	}
}

// standStill waits for ever. TestMain knows it.
func standStill() { <-make(chan struct{}) }

// A goroutine that waits for something outside stops the virtual clock. The end of the context still ends the call.
func TestAFrozenClockIsAbandoned(t *testing.T) {
	t.Parallel()

	outside := make(chan struct{})
	defer close(outside)
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	err := InVirtualTime(ctx, func(context.Context) error {
		<-outside
		return nil
	})
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
