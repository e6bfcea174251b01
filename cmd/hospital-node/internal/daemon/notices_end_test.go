package daemon

import (
	"bytes"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/service"
	"consilium/node/study/noticelog"
	"consilium/node/study/proposal"
)

// editNotices replaces the file of a stopped node's notices by a function of it.
func (m *member) editNotices(edit func(text []byte) []byte) {
	file := noticelog.File(m.dir, m.network.Roster)
	text, err := os.ReadFile(file)
	require.NoError(m.t, err)
	require.NoError(m.t, os.WriteFile(file, edit(text), 0o600))
}

// zeroFrom returns an edit that turns a file into zeros, from the last line that has a prefix and contains a text.
func zeroFrom(prefix, containing string) func([]byte) []byte {
	return func(text []byte) []byte {
		end := len(text)
		for _, line := range slices.Backward(slices.Collect(bytes.Lines(text))) {
			if end -= len(line); bytes.HasPrefix(line, []byte(prefix)) && bytes.Contains(line, []byte(containing)) {
				break
			}
		}
		clear(text[end:])
		return text
	}
}

func TestAPowerCutAtTheEndOfTheNoticesNeedsNoPeer(t *testing.T) {
	simulate(t, 3, func(t *testing.T, f *federation) {
		m := f.members[0]
		require.NoError(t, f.members[1].propose("theirs", training))
		f.each(f.members, (*member).knows, "theirs")
		f.members[1].stop()
		f.members[2].stop()

		// The record has decisions about two studies that the book rightly lacks: a rejected draft, and a replaced proposal.
		files := map[string][]byte{proposal.StudyFile: []byte("name = 'draft'\n" + training)}
		_, err := m.client.Propose(t.Context(), service.Wanted{Files: files, Draft: true, Accept: []string{service.Exact}})
		require.NoError(t, err)
		require.NoError(t, m.reject("draft"))
		require.NoError(t, m.propose("replaced", training))
		require.NoError(t, m.reject("replaced"))
		require.NoError(t, m.propose("replacing", training))
		m.restart()

		zeros := string(make([]byte, 300))
		var theirs []byte
		m.stop()
		m.editNotices(func(text []byte) []byte {
			theirs, _, _ = bytes.Cut(text[bytes.Index(text, []byte(`{"by":2,`)):], []byte("\n"))
			return text
		})

		for i, end := range []string{zeros, `{"by":1,"sta`, `{"by":2,"sta` + zeros, "stale\n", zeros + "}\n" + string(theirs) + "\n"} {
			m.editNotices(func(text []byte) []byte { return append(text, end...) })
			m.start()
			if err := m.propose(fmt.Sprint("next-", i), training); err != nil {
				t.Fatalf("with the end %q: %v", end, err)
			}
			m.stop()
		}
	})
}

func TestZerosOverARecordedStatementPauseTheStudyAndAreNamed(t *testing.T) {
	long.SkipIfShort(t)

	simulate(t, 3, func(t *testing.T, f *federation) {
		m := f.members[0]
		f.agree(f.members, "pilot", endless)
		f.each(f.members, (*member).computes, "pilot")
		f.members[2].stop()
		m.stop()

		m.editNotices(zeroFrom(`{"by":1,`, `"stage":"began"`))
		m.start()
		time.Sleep(time.Minute)
		require.NoError(t, m.lists("pilot", func(l *service.Listed) bool {
			return l.Troubled && l.Paused == nil && strings.Contains(l.Now, "waits for the copies of h3") && !strings.Contains(l.Now, "study stop")
		}))

		f.members[2].start()
		f.each(f.members, (*member).computes, "pilot")
	})
}
