package service

import (
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/node/health"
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

func TestOutsidersReadNoLocalErrorHoweverItIsWorded(t *testing.T) {
	const now = "The value 4711 keeps H1 from going on: correct it."
	for want, l := range map[string]Listed{
		now:                                   {},
		"This hospital cannot take part yet.": {Troubled: true},
		"Finished, but this hospital could not write the results.": {Troubled: true, Unwritten: true},
	} {
		l.Now = now
		if got := l.Outside().Now; got != want {
			t.Errorf("an outsider reads %q, want %q", got, want)
		}
	}
}
