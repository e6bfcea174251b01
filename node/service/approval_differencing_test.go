package service

import (
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/cases"
	"consilium/internal/test/require"
	"consilium/node/identity"
	"consilium/node/store"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// A hospital that joined later proposes what earlier members would refuse: it is told by all at once, before anybody reads the
// study, and hears nothing of the earlier study but who was in it and when.
func TestNewMemberLearnsOfEarlierSets(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		dictionary, files := cases.Ward(t, t.TempDir())
		text, err := os.ReadFile(dictionary)
		require.NoError(t, err)
		earlier := store.Sum{Time: time.Date(2026, 5, 3, 0, 0, 0, 0, time.UTC), Study: "secret-plan", At: "first"}
		for _, m := range f.Roster.Members[:3] {
			earlier.Members = append(earlier.Members, store.Member{Key: identity.Fingerprint(m.PublicKey()), Name: m.Name})
		}
		for i, file := range files {
			added, err := tables.Add(t.Context(), f.Homes[i], file)
			require.NoError(t, err)
			earlier.Table = added.Table.Cut.Name
			if i < 3 {
				require.NoError(t, store.AppendSum(f.Homes[i], earlier, true))
			}
		}
		propose := func(more string) error {
			own := []byte("name = \"ages\"\ndictionary = \"dictionary.toml\"\n" + more + "[analysis]\nBMI = \"lm(bmi ~ age + sex)\"\n")
			wanted := Wanted{Person: "L. Keller", Files: map[string][]byte{"dictionary.toml": text, proposal.StudyFile: own}}
			_, err := NewClient(f.Homes[3]).Propose(t.Context(), wanted)
			return err
		}
		s := f.services[3]
		name := f.Roster.Members[3].Name
		await.Until(t, "all four are connected", func() bool { return s.peers.reachable().Len() == 4 })
		err = propose("")
		if err == nil {
			t.Fatal("it is proposed")
		}
		for _, part := range []string{
			"H1, H2 and H3 would reject it", name + " was not in an earlier sum", "3 May 2026", `helpers = ["` + name,
		} {
			if !strings.Contains(err.Error(), part) {
				t.Errorf("it does not say %q: %v", part, err)
			}
		}
		if strings.Contains(err.Error(), earlier.Study) {
			t.Errorf("it tells of a study that %s was not in: %v", name, err)
		}
		require.NoError(t, propose("reveals = [\""+name+"\"]\n"))
	})
}

// A member that has joined without a table, perhaps as the only relay, is made a helper and not removed.
func TestNewMemberWithoutATableIsAdvisedAsHelper(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		dictionary, files := cases.Ward(t, t.TempDir())
		text, err := os.ReadFile(dictionary)
		require.NoError(t, err)
		earlier := store.Sum{Time: time.Now(), Study: "first", At: "first"}
		for _, m := range f.Roster.Members[:3] {
			earlier.Members = append(earlier.Members, store.Member{Key: identity.Fingerprint(m.PublicKey()), Name: m.Name})
		}
		for i, file := range files[:3] {
			added, err := tables.Add(t.Context(), f.Homes[i], file)
			require.NoError(t, err)
			earlier.Table = added.Table.Cut.Name
			require.NoError(t, store.AppendSum(f.Homes[i], earlier, true))
		}
		await.Until(t, "all four are connected", func() bool {
			return f.services[0].peers.reachable().Len() == 4 && f.services[0].Hospital(4).NoTable
		})

		propose := func(more string) error {
			own := []byte("name = \"ages\"\ndictionary = \"dictionary.toml\"\n" + more + "[analysis]\nBMI = \"lm(bmi ~ age + sex)\"\n")
			_, err := f.services[0].Propose(t.Context(), Wanted{Files: map[string][]byte{"dictionary.toml": text, proposal.StudyFile: own}})
			return err
		}
		const advice = `helpers = ["h4"]`
		if err := propose(""); err == nil || !strings.Contains(err.Error(), advice) || strings.Contains(err.Error(), "own totals") ||
			strings.Contains(err.Error(), "remove") {
			t.Errorf("got %v", err)
		}
		require.NoError(t, propose(advice+"\n"))
	})
}
