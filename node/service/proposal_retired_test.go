package service

import (
	"bytes"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

// Release 0.2.0 accepted glmer with differential privacy, which this one refuses. A home that holds such a study must go on
// listing it and must keep its notices, while nobody can approve it or propose it again.
func TestStoredStudyThatIsRefusedNowStaysListed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const text = `name = "mixed"
dictionary = "dictionary.toml"
[privacy]
epsilon = 1
[analysis]
Odds = "glmer(died ~ age + (1 | hospital), binomial)"
`
		const dictionary = "[variable]\nage = { range = [0, 120] }\ndied = { levels = [\"no\", \"yes\"] }\n"

		f := newFederation(t, 3)
		older := f.badMember(2)
		stored := older.study(1, 1, text, func(p *proposal.Proposal) { p.Files["dictionary.toml"] = []byte(dictionary) })
		f.end(0)
		notices := filepath.Join(f.Homes[0], "notices-"+f.Roster.Hash().Short()+".jsonl")
		require.NoError(t, os.WriteFile(notices, append(stored, '\n'), 0o600))
		f.start(0)

		f.wait(0, "mixed", proposal.Asked)
		if kept, err := os.ReadFile(notices); err != nil || !bytes.Contains(kept, stored) {
			t.Errorf("the proposal is gone from the disk: %v", err)
		}

		client := NewClient(f.Homes[0])
		shown, err := client.Show(t.Context(), "mixed", "")
		require.NoError(t, err)
		_, err = client.Answer(t.Context(), "mixed", Reply{Approve: true, Hash: shown.Hash})
		if err == nil || !strings.Contains(err.Error(), "no longer answers") {
			t.Errorf("approving it: %v", err)
		}
		f.until(0, "mixed", "has ended here", func(l Listed) bool { return strings.Contains(l.Now, methodIsGone) })

		files := map[string][]byte{proposal.StudyFile: []byte(text), "dictionary.toml": []byte(dictionary)}
		if again, err := client.Propose(t.Context(), Wanted{Person: "L. Keller", Files: files}); err == nil && !again.Known {
			t.Error("it is proposed again")
		}
		files[proposal.StudyFile] = []byte(strings.Replace(text, "mixed", "other", 1))
		if _, err := client.Propose(t.Context(), Wanted{Person: "L. Keller", Files: files, Again: true}); err == nil {
			t.Error("it is proposed under another name")
		}
	})
}
