package service

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/base/durable"
	"consilium/internal/core/books"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/proposal"
	"consilium/node/record"
)

// lines counts the lines of a kind that hospital i has recorded about the action of a hospital.
func (f *federation) lines(i int, kind record.Kind, hospital string) int {
	f.t.Helper()
	events, err := record.Read(f.Homes[i])
	require.NoError(f.t, err)
	return len(slices.DeleteFunc(events, func(e record.Event) bool { return e.Kind != kind || e.Hospital != hospital }))
}

// A crash between the record and the notices is imitated by a file of notices that takes no more lines, or has lost them.
func TestACrashNeitherLosesNorDoublesALineOfTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		f.end(1)
		f.end(2)
		name := f.propose(0, "name = \"pilot\"\n"+small)
		var notices []*proposal.Notice
		require.NoError(t, f.services[0].call(t.Context(), func() error { notices = f.services[0].book.Notices(); return nil }))
		f.end(0) // from here on hospital 2 is alone, and hears only what the test tells it

		receive := func() error {
			return f.services[1].call(t.Context(), func() error { return f.services[1].receive(1, notices) })
		}
		restartWithoutNotices := func() {
			f.end(1)
			require.NoError(t, os.Remove(filepath.Join(f.Homes[1], "notices-"+f.Roster.Settled().Hash().Short()+".jsonl")))
			f.start(1)
		}
		check := func(when string, answers int) {
			t.Helper()
			asked := f.lines(1, record.Asked, "h1")
			answered := f.lines(1, record.Answered, "h2")
			if asked != 1 || answered != answers {
				t.Errorf("%s: the record has %d proposals and %d own answers, want 1 and %d", when, asked, answered, answers)
			}
		}

		f.start(1)
		makeRoom := durable.SimulateFull(f.Homes[1], func(name string) bool { return name == books.File(f.Homes[1], f.Roster) })
		if receive() == nil {
			t.Fatal("the notices were stored")
		}
		check("after a crash before the notices", 0)
		makeRoom()

		for _, when := range []string{"after the notices came again", "after the answer was repeated"} {
			restartWithoutNotices()
			require.NoError(t, receive())
			f.answer(1, name, true)
			check(when, 1)
		}
	})
}

func TestAStudyIsNotAmongThoseBeforeIt(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		hash := f.wait(0, f.approved("first", ""), proposal.Finished).Hash
		if got := f.services[0].describeEarlierAggregates(hash); !strings.Contains(got, "no earlier study") {
			t.Errorf("before the study: %s", got)
		}
		if got := f.services[0].describeEarlierAggregates("of a later study"); !strings.Contains(got, "1 earlier study") {
			t.Errorf("before a later study: %s", got)
		}
	})
}
