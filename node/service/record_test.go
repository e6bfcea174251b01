package service

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/fstest"
	"testing/synctest"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/store"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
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
		makeRoom := durable.SimulateFull(f.Homes[1], func(name string) bool { return name == noticelog.File(f.Homes[1], f.Roster) })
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
		e, _, err := f.services[0].lookUp(t.Context(), hash)
		require.NoError(t, err)
		if got := describeEarlierAggregates(e); !strings.Contains(got, "no earlier study") {
			t.Errorf("before the study: %s", got)
		}
		e.Hash = "of a later study"
		if got := describeEarlierAggregates(e); !strings.Contains(got, "1 earlier study") {
			t.Errorf("before a later study: %s", got)
		}
	})
}

func TestMisbehaviourIsShownAndCannotFillTheRecord(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		listed := f.wait(0, f.approved("pilot", ""), proposal.Finished)
		f.end(1)
		f.end(2)
		shown, err := f.services[0].Show(t.Context(), listed.Hash, "")
		require.NoError(t, err)

		for round := range uint64(5) {
			proof := store.EvidenceFile{Study: store.StudyKey(shown.Spec.Hash()), Round: round, Hospital: "h2"}
			require.NoError(t, os.CopyFS(filepath.Join(f.Homes[0], store.EvidenceDir), fstest.MapFS{proof.Name(): {}}))
			f.Hospital(0).Refused(2, "a test")
			time.Sleep(2 * idleInterval)
		}
		if warnings := strings.Join(f.Hospital(0).Status().Warnings, "\n"); strings.Count(warnings, "evidence that h2") != 1 {
			t.Errorf("the status warns %q, want one warning about h2", warnings)
		}
		f.end(0)
		f.start(0)
		f.end(0)

		var got []string
		for _, e := range readIntactEvents(f.Homes[0]) {
			if e.Kind == record.Evidence || e.Kind == record.Refused {
				got = append(got, e.Sentence())
			}
		}
		slices.Sort(got)
		want := []string{
			"The program refused 1 message from H2.",
			"The program refused 4 messages from H2.",
			"There is evidence that messages signed by H2 broke the rules in pilot, step 1.",
		}
		if !slices.Equal(got, want) {
			t.Errorf("the record says %q, want %q", got, want)
		}
	})
}

func TestARestoreExplainsLostLinesButDoesNotExcuseThem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		home := f.Homes[2]
		saved := readResult(t, home, record.File)
		f.wait(2, f.approved("pilot", ""), proposal.Finished)
		time.Sleep(idleInterval) // the heads are signed
		f.end(2)

		expectMention := func(when string, want bool) {
			t.Helper()
			v, err := record.Verify(home, f.Homes[0])
			if err != nil || v.FirstBad == 0 || strings.Contains(v.Why, "restored from a backup") != want {
				t.Errorf("%s: got %+v and %v; want a fault that mentions a restore: %v", when, v, err, want)
			}
		}
		lines := len(readIntactEvents(home))
		require.NoError(t, os.WriteFile(filepath.Join(home, record.File), []byte(saved), 0o600))
		expectMention("without a restore", false)
		require.NoError(t, store.MarkRestored(home, time.Now().Add(-time.Hour)))
		expectMention("after a restore that is older than the lost lines", false)
		require.NoError(t, store.MarkRestored(home, time.Now()))
		expectMention("before the node starts", true)

		f.start(2)
		f.end(2)
		f.start(2)
		for range lines {
			f.services[2].Note(record.Event{Kind: record.Page})
		}
		expectMention("once the record has grown again", true)
		if got := f.lines(2, record.Restored, ""); got != 1 {
			t.Errorf("the record has %d lines on the restore, want 1", got)
		}
	})
}
