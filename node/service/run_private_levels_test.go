package service

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/table"
	"consilium/node/job"
	"consilium/node/study/proposal"
	"consilium/node/tables"
	"consilium/protocol"
)

// wardFlags is enough that a row with own words for all raises the threshold of the nominations beyond any text's patients.
const wardFlags = 25

// federationOfWards has three hospitals of 400. The second also has a ward with a name, and writes some flags in its own words.
func federationOfWards(t *testing.T, ward string, respelt int) (*federation, map[string][]byte) {
	head, dictionary := "ward,died", "[variable]\nward = { levels = ['east', 'west', 'south'] }\ndied = { levels = ['no', 'yes'] }\n"
	for j := range wardFlags {
		head += fmt.Sprint(",f", j)
		dictionary += fmt.Sprintf("f%d = { levels = ['no', 'yes'] }\n", j)
	}

	f := newFederation(t, 3)
	f.realResults = true
	for i := range 3 {
		text := head
		for row := range 400 {
			wards := []string{"east", "west"}
			if i == 1 && row == 0 {
				wards[0] = "one patient's own"
			} else if i == 1 {
				wards[1] = ward
			}

			text += fmt.Sprintf("\n%s,%s", wards[row%2], []string{"no", "yes"}[min(1, row%2+row%5/4)])
			for j := range wardFlags {
				if i == 1 && j < respelt {
					text += []string{",ne", ",ano"}[row/(2+j)%2]
				} else {
					text += []string{",no", ",yes"}[row/(2+j)%2]
				}
			}
		}

		f.end(i)
		file := filepath.Join(t.TempDir(), "table.csv")
		require.NoError(t, os.WriteFile(file, []byte(text+"\n"), 0o600))
		_, err := tables.Add(t.Context(), f.Homes[i], file)
		require.NoError(t, err)
		f.start(i)
	}

	text := "name = 'net'\ndictionary = 'd.toml'\ntick = '20ms'\n[privacy]\nepsilon = 3\n[analysis]\n" +
		"Q = 'nnet(died ~ ., adaptive = TRUE, revision = 6)'\n"
	return f, map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(dictionary)}
}

func (f *federation) proposeAndShow(files map[string][]byte, to int) *Shown {
	f.t.Helper()
	_, err := NewClient(f.Homes[0]).Propose(f.t.Context(), Wanted{Files: files})
	require.NoError(f.t, err)
	f.wait(to, "net", proposal.Asked)
	shown, err := NewClient(f.Homes[to]).Show(f.t.Context(), "net", "")
	require.NoError(f.t, err)
	return shown
}

func TestAnApproverSeesTheNominationsWhichStayTextAtThePeers(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		const ward = "=<b>north</b>"
		f, files := federationOfWards(t, ward, 1)
		shown := f.proposeAndShow(files, 1)
		if !strings.Contains(shown.Text, "“"+ward+"”") || !strings.Contains(shown.Text, "“ano”") || len(shown.Reasons) > 0 {
			t.Fatalf("want the ward and the flag's words, and no obstacle:\n%s", shown.Text)
		}
		f.wait(2, "net", proposal.Asked)
		f.answer(1, "net", true)
		f.answer(2, "net", true)

		if text := f.resultsAt(0, "net").Text; !strings.Contains(text, "[ward = "+ward+"]") || strings.Contains(text, "patient's own") {
			t.Errorf("want a weight for the common ward, and no trace of the single one:\n%s", text)
		}
		folder := f.wait(0, "net", proposal.Finished).Results
		for name, raw := range map[string][]string{"*.html": {"<b>north"}, "*.csv": {",=<b>", "\n=<b>", "\"=<b>"}} {
			paths, _ := filepath.Glob(filepath.Join(folder, name)) // the pattern is valid
			for _, path := range paths {
				text, err := os.ReadFile(path)
				require.NoError(t, err)
				for _, markup := range raw {
					if strings.Contains(string(text), markup) {
						t.Errorf("%s has the peer's text as markup: %q", filepath.Base(path), markup)
					}
				}
			}
			if paths == nil {
				t.Errorf("the results have no %s", name)
			}
		}
	})
}

func TestAProposerReadsItsNominationsBeforeItApproves(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f, files := federationOfWards(t, "struck from the draft", 0)
		shown, err := NewClient(f.Homes[1]).Propose(t.Context(), Wanted{Files: files})
		require.NoError(t, err)
		if shown.Mine != "" || !strings.Contains(shown.Text, "“struck from the draft”") {
			t.Fatalf("the proposer's decision is %q, want none yet, and its ward in:\n%s", shown.Mine, shown.Text)
		}

		for i := range f.Homes {
			f.wait(i, "net", proposal.Asked)
			f.answer(i, "net", true)
		}
		if text := f.resultsAt(0, "net").Text; !strings.Contains(text, "[ward = struck from the draft]") {
			t.Errorf("the model lacks the ward:\n%s", text)
		}
	})
}

func TestFlagsThatStayUnlistedNeedAnAnswer(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f, files := federationOfWards(t, "west", wardFlags)
		shown := f.proposeAndShow(files, 1)
		if len(shown.Questions) < wardFlags/2 || shown.Questions[0].Answers[0].Line != `recode.f0 = { ne = "…", ano = "…" }` {
			t.Fatalf("the questions are %+v, want those on the flags' words", shown.Questions)
		}

		// The command that takes an answer reads the table by itself, and has to find the same questions.
		spec, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{})
		require.NoError(t, err)
		read := func(m *table.Mapping) (*table.Report, error) {
			_, report, err := job.Read(t.Context(), m, spec)
			return report, err
		}
		for answered := 0; shown.Questions != nil; answered++ {
			words := strings.NewReplacer(`ne = "…"`, `ne = "no"`, `ano = "…"`, `ano = "yes"`)
			_, err := tables.Answer(t.Context(), f.Homes[1], []string{words.Replace(shown.Questions[0].Answers[0].Line)}, read)
			require.NoError(t, err)

			before := len(shown.Questions)
			shown, err = NewClient(f.Homes[1]).Show(t.Context(), "net", "")
			require.NoError(t, err)
			if len(shown.Questions) >= before {
				t.Fatalf("answer %d leaves %d of %d questions", answered+1, len(shown.Questions), before)
			}
		}
	})
}
