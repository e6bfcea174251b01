package service

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/record"
	"consilium/node/study/proposal"
)

// TestApprovalNamesItsConsents: a study that shows one hospital's own totals takes a yes that says so, at every hospital,
// also at the one that proposes it and at the one that it is about. All records have everybody's yes.
func TestApprovalNamesItsConsents(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		revealed := f.Roster.Members[2].Name
		name := f.propose(1, "name = \"baseline\"\nreveals = [\""+revealed+"\"]\n"+small)
		for i := range 4 {
			l := f.wait(i, name, proposal.Asked)
			if l.Mine != "" || Flags(l.Consents) != " --exact --reveals "+revealed {
				t.Fatalf("hospital %d is asked for %+v", i+1, l)
			}
			client := NewClient(f.Homes[i])
			shown, err := client.Show(t.Context(), name, "")
			require.NoError(t, err)
			if !strings.Contains(shown.Text, words.Name(revealed)+"'s own totals") {
				t.Errorf("it is not shown whose totals all see:\n%s", shown.Text)
			}
			for _, accept := range [][]string{nil, exactly, {Reveals(revealed)}, {Exact, "reveals:nobody"}} {
				_, err := client.Answer(t.Context(), name, Reply{Approve: true, Person: "Anna Weber", Accept: accept})
				if err == nil {
					t.Fatalf("a yes that accepts %v is taken", accept)
				}
				if refused := (*ConsentError)(nil); accept == nil &&
					(!errors.As(err, &refused) || !strings.Contains(err.Error(), "study approve baseline --exact --reveals "+revealed)) {
					t.Errorf("it does not say what to type: %v", err)
				}
			}
			_, err = client.Answer(t.Context(), name, Reply{
				Approve: true,
				Person:  "Anna Weber",
				Accept:  []string{Exact, Reveals(revealed)},
			})
			require.NoError(t, err)
		}
		for i, home := range f.Homes {
			f.wait(i, name, proposal.Finished)
			events, err := record.Read(home)
			require.NoError(t, err)
			var approved []string
			for _, e := range events {
				if e.Kind == record.Asked && !slices.Equal(e.Reveals, []string{revealed}) {
					t.Errorf("the record does not say whose totals the study shows: %+v", e)
				}
				if e.Kind == record.Answered && e.Answer == "yes" && e.Person == "Anna Weber" {
					approved = append(approved, e.Hospital)
				}
				if own := e.Hospital == f.Roster.Members[i].Name; e.Kind == record.Answered && own &&
					!slices.Equal(e.Reveals, []string{revealed}) {
					t.Errorf("the record does not say what the yes accepts: %+v", e)
				}
			}
			slices.Sort(approved)
			if len(slices.Compact(approved)) != 4 || len(approved) != 4 {
				t.Errorf("hospital %d has the yes of %v", i+1, approved)
			}
		}
	})
}

// TestARejectionHasAName: the others' part ends because of it, and nobody's record says that they said no themselves.
func TestARejectionHasAName(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(1, "name = \"pilot\"\nneeds = \"all\"\n"+small)
		f.wait(3, name, proposal.Asked)
		client := NewClient(f.Homes[3])
		_, err := client.Show(t.Context(), name, "")
		require.NoError(t, err)
		_, err = client.Answer(t.Context(), name, Reply{Person: "A. Weber"})
		require.NoError(t, err)
		rejected := words.Name(f.Roster.Members[3].Name)
		for i, home := range f.Homes {
			if l := f.wait(i, name, proposal.Over); l.Now != "Rejected by "+rejected+": “no reason given”" {
				t.Errorf("hospital %d: %s", i+1, l.Now)
			}
			events, err := record.Read(home)
			require.NoError(t, err)
			noes := 0
			for _, e := range events {
				if e.Kind != record.Answered || e.Answer != "no" {
					continue
				}
				noes++
				if e.Follows == (e.Hospital == f.Roster.Members[3].Name) || e.Follows && e.Reason != "rejected by "+rejected {
					t.Errorf("hospital %d: %s", i+1, e.Sentence())
				}
			}
			if noes == 0 {
				t.Errorf("hospital %d has no record of the rejection", i+1)
			}
		}
	})
}

// TestMistypedNameInRevealsIsRefused: nobody is asked to show the totals of a hospital that never was.
func TestMistypedNameInRevealsIsRefused(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		_, err := NewClient(f.Homes[0]).Propose(t.Context(),
			Wanted{Accept: exactly, Files: map[string][]byte{proposal.StudyFile: []byte("name = \"pilot\"\nreveals = [\"atlantis\"]\n" + small)}})
		if err == nil || !strings.Contains(err.Error(), "no hospital here has this name") {
			t.Errorf("it is proposed: %v", err)
		}
	})
}
