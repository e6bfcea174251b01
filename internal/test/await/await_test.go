package await

import (
	"fmt"
	"runtime"
	"testing"
	"testing/synctest"
	"time"
)

func TestContext(t *testing.T) {
	ctx, cancel := Context(t)
	defer cancel()
	if end, ok := t.Deadline(); ok {
		if own, limited := ctx.Deadline(); !limited || !own.Before(end) {
			t.Errorf("it ends %v, and go test %v", own, end)
		}
	}
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := Context(t)
		defer cancel()
		if _, limited := ctx.Deadline(); limited || ctx.Err() != nil {
			t.Error("virtual time has a limit")
		}
		began := time.Now()
		Until(t, "a second has passed", func() bool { return time.Since(began) >= time.Second })
	})
}

// overdue is a test whose deadline has passed, and which records how it fails.
type overdue struct {
	testing.TB
	failure string
}

func (*overdue) Deadline() (time.Time, bool) { return time.Now(), true }

func (o *overdue) Fatalf(format string, args ...any) {
	o.failure = fmt.Sprintf(format, args...)
	runtime.Goexit()
}

func TestStateFailsWithWhatItSawLast(t *testing.T) {
	test, done := &overdue{TB: t}, make(chan struct{})
	go func() {
		defer close(done)
		State(test, "the study is asked", func() (string, bool) { return "finished", false })
	}()
	<-done

	if want := "waiting until the study is asked: timeout; last seen: finished"; test.failure != want {
		t.Errorf("got %q, want %q", test.failure, want)
	}
}
