package health

import (
	"errors"
	"testing"
	"time"
)

func TestEachStepWaitsForADayOrWhileNothingElseDoes(t *testing.T) {
	var w OutageWait
	for _, c := range []struct {
		step       uint64
		at         time.Duration
		isBlocking bool
		want       bool
	}{
		{0, 0, false, true},
		{0, 24*time.Hour - 1, false, true},
		{0, 24 * time.Hour, false, false},
		{0, 25 * time.Hour, false, false},
		{7, 26 * time.Hour, true, true},
		{7, 26*time.Hour + 15*time.Minute - 1, true, true},
		{7, 26*time.Hour + 15*time.Minute, true, false},
		{7, 27 * time.Hour, false, true}, // the other study has been stopped
		{7, 40 * time.Hour, true, true},  // a third has been approved
		{7, 40*time.Hour + 15*time.Minute - 1, true, true},
		{7, 40*time.Hour + 15*time.Minute, true, false},
	} {
		w.Release()
		w.SetBlocking(c.isBlocking)
		got := w.Hold(errors.New("it ended"), c.step, time.Unix(0, 0).Add(c.at))
		if got != c.want || (w.Cause() != nil) != c.want {
			t.Errorf("%+v: it holds: %t, with the cause %v", c, got, w.Cause())
		}
	}
}
