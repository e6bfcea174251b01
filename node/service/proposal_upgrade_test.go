package service

import (
	"fmt"
	"strings"
	"testing"

	"consilium/node/study/proposal"
)

func TestAfterAnUpgradeARequestReturnsItsStudyOrAsksForAgain(t *testing.T) {
	inLaterWeeks(t, func(t *testing.T, f *federation) {
		text := func(name, question string) string {
			return fmt.Sprintf("name = %q\ndictionary = 'dictionary.toml'\ntick = '20ms'\n[analysis]\nQ = %q\n", name, question)
		}
		request := func(text string, asks, again bool) Wanted {
			files := map[string][]byte{proposal.StudyFile: []byte(text), "dictionary.toml": []byte(askedDictionary)}
			return Wanted{Ask: asks, Again: again, Files: files, Accept: exactly}
		}
		expectStop := func(w Wanted, earlier string) {
			t.Helper()
			_, err := NewClient(f.Homes[0]).Propose(t.Context(), w)
			if got := fmt.Sprint(err); !strings.Contains(got, "the study "+earlier+" of ") || !strings.Contains(got, "--again") {
				t.Errorf("%s gives %v, want it to name %s and ask for --again", w.Files[proposal.StudyFile], err, earlier)
			}
		}

		written := text("old", "nnet(sex ~ age, rounds = 3, split = rows, redraw = TRUE, fullest = TRUE)")
		f.proposeUnchecked(0, request("quorum = \"safe\"\nselection = \"fullest\"\n"+written, false, false).Files)
		if shown := f.send(request(written, false, false)); !shown.Known {
			t.Error("the file of an open study has started another")
		}
		f.answerAll("old", 0, 1, 2)
		hash := f.wait(0, "old", proposal.Finished).Hash
		if shown := f.send(request(written, true, false)); !shown.Known || shown.Hash != hash {
			t.Errorf("the request of the finished study gives %s, want %s", shown.Hash, hash)
		}
		expectStop(request(written, false, false), "old")

		other := text("new", "nnet(sex ~ age, hidden = 1, rounds = 3)")
		expectStop(request(other, true, false), "old")
		second := f.conduct(request(other, true, true))
		if shown := f.send(request(other, true, false)); shown.Hash != second {
			t.Errorf("after --again the request gives %s, want %s", shown.Hash, second)
		}
		if shown := f.send(request(other, false, false)); shown.Known {
			t.Error("an exact file that was confirmed once proposes no new study")
		}

		// The upgrade ends this one before it has begun, so it has revealed and spent nothing.
		f.proposeUnchecked(0, request(text("gone", "nnet(old ~ sex, missing = mean)"), false, false).Files)
		f.wait(0, "gone", proposal.Over)
		f.send(request(text("gone", "nnet(old ~ sex, missing = typical)"), true, false))
	})
}
