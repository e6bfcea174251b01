package service

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/node/health"
)

func TestTheActivityAgreesWithTheSentence(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		stalled := f.stall(2, 1)
		name := f.approved("pilot", "")
		stalled()

		l := f.until(0, name, "waits", func(l Listed) bool { return strings.HasSuffix(l.Now, ", waiting for H3.") })
		if l.Activity.Code != health.InRound || !slices.Equal(l.Activity.Waiting, []string{"h3"}) {
			t.Errorf("%q has the activity %+v", l.Now, l.Activity)
		}

		f.end(2)
		l = f.until(0, name, "is paused", func(l Listed) bool { return l.Paused != nil })
		if l.Activity.Code != health.Otherwise {
			t.Errorf("%q has the activity %+v", l.Now, l.Activity)
		}
	})
}
