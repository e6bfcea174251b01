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

// deadlineless is a test without a deadline, as in virtual time.
type deadlineless struct{ *overdue }

func (deadlineless) Deadline() (time.Time, bool) { return time.Time{}, false }

func TestStateFailsWithWhatItSawLast(t *testing.T) {
	check := func(t *testing.T, test testing.TB, failure *string) {
		done := make(chan struct{})
		go func() {
			defer close(done)
			State(test, "the study is asked", func() (string, bool) { return "finished", false })
		}()
		<-done

		if want := "waiting until the study is asked: timeout; last seen: finished"; *failure != want {
			t.Errorf("got %q, want %q", *failure, want)
		}
	}

	late := &overdue{TB: t}
	check(t, late, &late.failure)
	synctest.Test(t, func(t *testing.T) {
		virtual := &overdue{TB: t}
		check(t, deadlineless{virtual}, &virtual.failure)
	})
}
