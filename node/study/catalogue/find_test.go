package catalogue

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"consilium/internal/base/durable"
	"consilium/internal/test/require"
	"consilium/node/results/resultdir"
	"consilium/node/study/proposal"
)

func hashOf(digit string) string { return strings.Repeat(digit, 64) }

// homeWith returns a home and its entries. Each study is "DIGIT NAME STATE FOLDER...", where the digit makes up its hash.
func homeWith(t *testing.T, studies string) (home string, entries []*Entry) {
	home = t.TempDir()
	for i, study := range strings.Split(studies, ",") {
		words := strings.Fields(study)
		e := &Entry{Hash: hashOf(words[0]), Name: words[1], State: proposal.State(words[2])}
		e.Proposed = time.Date(2026, 3, 3+i, 0, 0, 0, 0, time.UTC)
		entries = append(entries, e)

		for _, name := range words[3:] {
			folder := resultdir.Path(home, name, 1)
			about := resultdir.About{Name: e.Name, Study: e.Hash, Asked: e.Proposed}
			require.NoError(t, os.MkdirAll(folder, 0o700))
			require.NoError(t, durable.WriteJSON(filepath.Join(folder, resultdir.AboutFile), about))
		}
	}
	return home, entries
}

func TestFind(t *testing.T) {
	const three = "a risk finished risk, b risk finished risk-2, c risk over"
	for _, c := range []struct {
		studies, word string
		want          string // for each mode the study's digit and those of its namesakes, or - for an error
	}{
		{"a risk finished risk", "risk", "a a a"},
		{"a risk over, b risk finished risk", "risk", "b b b"},
		{"a risk running risk, b risk over", "risk", "a a a"},
		{"a risk asked, b risk asked", "risk", "- ba -"},
		{three, "risk", "cba bca acb"},
		{three, "risk-2", "b b b"},
		{three, "bbbbbbbbbbbb", "b b b"},
		{three, "bbbbbbbbbbb", "- - -"},
		{three, "cccccccccccc", "c c -"},
		{three, "../results/risk", "- - -"},
		{three + ", d risk-2 finished risk-2-2", "risk-2", "db db bd"},
		{three + ", d aaaaaaaaaaaa finished aaaaaaaaaaaa", "aaaaaaaaaaaa", "a a a"},
		{"a risk finished risk copy", "copy", "- - a"},
		{"a risk finished renamed", "aaaaaaaaaaaa", "a a a"},
		{"a risk finished .staged", "aaaaaaaaaaaa", "a a -"},
	} {
		home, entries := homeWith(t, c.studies)
		for mode, want := range strings.Fields(c.want) {
			got := "-"
			m, err := New(home, entries...).Find(c.word, Mode(mode))
			if err == nil {
				got = m.Hash[:1]
			}
			for _, n := range m.Namesakes {
				got += n.Hash[:1]
			}
			if got != want {
				t.Errorf("%s in mode %d among %q: got %s (%v), want %s", c.word, mode, c.studies, got, err, want)
			}
		}
	}
}

func TestFoldersAloneKnowTheirNamesakes(t *testing.T) {
	home, _ := homeWith(t, "a risk finished risk, b risk finished risk-10, c stay finished stay-2")
	require.NoError(t, os.Mkdir(resultdir.Path(home, "stay", 1), 0o700)) // as a study that is run by hand leaves it

	for word, want := range map[string]string{
		"risk": "Using risk of 3 March 2026 (aaaaaaaaaaaa). A later study has this name: --study bbbbbbbbbbbb.",
		"stay": "Using results/stay. A later study has this name: --study cccccccccccc.",
	} {
		m, err := FindFolder(home, word)
		if got := Warning(m.Namesakes); err != nil || got != want || m.Results.Base() != word {
			t.Errorf("%s is in %q with the warning %q and the error %v, want %q", word, m.Results.Path, got, err, want)
		}
	}
}

func TestACopyIsNotAStudysFolder(t *testing.T) {
	for _, folders := range []string{"risk risk-2026", "risk-3 risk-2026 risk-2.old", "risk-stopped-2 risk-2"} {
		home, entries := homeWith(t, "a risk over "+folders)
		if got, want := New(home, entries...).Entries[0].Folder().Base(), strings.Fields(folders)[0]; got != want {
			t.Errorf("among %s: got %q, want %q", folders, got, want)
		}
	}
}
