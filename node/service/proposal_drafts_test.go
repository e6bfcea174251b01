package service

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
)

// The others hear of a draft when a person here has approved it, and not before; its hash stays.
func TestADraftWaitsForAPersonHere(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		client := NewClient(f.Homes[0])
		draft := func(name string) *Shown {
			t.Helper()
			shown, err := client.Propose(t.Context(), Wanted{
				Person: "A. Weber",
				Files:  map[string][]byte{proposal.StudyFile: []byte("name = \"" + name + "\"\n" + small)},
				Ask:    true,
				Draft:  true,
				Accept: exactly,
			})
			require.NoError(t, err)
			return shown
		}
		first := draft("pilot")
		if first.State != Draft || first.Text != "" || first.Rows != 0 || first.Known {
			t.Errorf("%+v", first)
		}
		if again := draft("pilot"); !again.Known || again.Hash != first.Hash {
			t.Errorf("the same once more: %+v", again)
		}
		f.end(0)
		f.start(0)
		f.propose(1, "name = \"other\"\n"+small)
		f.wait(0, "other", proposal.Asked) // by then the others have heard all that this hospital tells
		for i := range 3 {
			if all, err := f.services[i+1].List(t.Context()); err != nil || len(all) != 1 {
				t.Fatalf("hospital %d has heard of %d studies, %v", i+2, len(all), err)
			}
		}
		f.answer(0, "pilot", true)
		for i := range 4 {
			if there := f.wait(i, "pilot", proposal.Asked); there.Hash != first.Hash || there.Person != "A. Weber" {
				t.Errorf("hospital %d has %+v", i+1, there)
			}
		}

		draft("never")
		_, err := client.Show(t.Context(), "never", "")
		require.NoError(t, err)
		_, err = client.Answer(t.Context(), "never", Reply{Person: "B. Meier", Reason: "no ethics vote"})
		require.NoError(t, err)
		if l := f.wait(0, "never", proposal.Over); l.Ended == nil || l.Ended.By != "h1" || l.Now != "Rejected by H1: “no ethics vote”" {
			t.Errorf("%+v, %+v", l, l.Ended)
		}
		if _, err := client.Answer(t.Context(), "never", Reply{Approve: true, Accept: exactly}); err == nil {
			t.Error("a draft that was rejected is approved")
		}
	})
}

// Whoever may ask cannot fill the places of those who decide.
func TestDraftsLeavePlaces(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		for i := range maxOpenDrafts + 1 {
			_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{
				Files:  map[string][]byte{proposal.StudyFile: []byte("name = \"d" + strings.Repeat("x", i) + "\"\n" + small)},
				Draft:  true,
				Accept: exactly,
			})
			if (err == nil) != (i < maxOpenDrafts) {
				t.Errorf("draft %d: %v", i+1, err)
			}
		}
		f.propose(0, "name = \"pilot\"\n"+small)
		f.wait(1, "pilot", proposal.Asked)
	})
}

// The same files are the same study, until somebody asks again.
func TestRepeatedQuestionReturnsEarlierStudy(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		ask := func(text string, again bool) *Shown {
			t.Helper()
			shown, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{
				Files:  map[string][]byte{proposal.StudyFile: []byte(text)},
				Ask:    true,
				Again:  again,
				Accept: exactly,
			})
			require.NoError(t, err)
			return shown
		}
		text := "name = \"pilot\"\n" + small
		first := ask(text, false)
		if again := ask(text, true); !again.Known || again.Hash != first.Hash {
			t.Errorf("an open study is proposed once more: %+v", again)
		}
		f.answerAll("pilot", 1, 2)
		f.wait(0, "pilot", proposal.Finished)
		if again := ask(text, false); !again.Known || again.Hash != first.Hash || again.State != proposal.Finished {
			t.Errorf("a finished study is asked again: %+v", again)
		}
		second := ask(text, true)
		if second.Known || second.Hash == first.Hash {
			t.Errorf("again: %+v", second)
		}
		await.Until(t, "another hospital has heard of it and rejects it", func() bool {
			_, err := f.services[1].Answer(t.Context(), second.Hash, Reply{Hash: second.Hash, Reason: "enough"})
			return err == nil
		})
		await.Until(t, "it is over", func() bool {
			l, err := f.services[0].Look(t.Context(), second.Hash)
			return err == nil && l.State == proposal.Over
		})
		if back := ask(text, false); !back.Known || back.Hash != first.Hash {
			t.Errorf("the study that was rejected stands before the one that has finished: %+v", back)
		}
	})
}

// A program reads what is wrong with a question, and where.
func TestAWrongQuestionIsNamed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		ask := func(question string) error {
			_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Accept: exactly, Ask: true, Files: map[string][]byte{
				proposal.StudyFile: []byte("name = \"pilot\"\ndictionary = \"d.toml\"\n[analysis]\nAges = \"" + question + "\"\n"),
				"d.toml":           []byte("[variable]\nage = { range = [0, 120] }\n"),
			}})
			return err
		}
		wrong := (*WrongError)(nil)
		if err := ask("lm(age ~ agee)"); !errors.As(err, &wrong) || wrong.Question == nil || wrong.Question.Title != "Ages" ||
			wrong.Question.Column != 10 || err.Error() != `"Ages": column 10: unknown variable "agee"; did you mean "age"?` {
			t.Errorf("%v, %+v", err, wrong)
		}
	})
}

// Before anybody has named a dictionary there is nothing to ask about, which is no error; a question says what it needs.
func TestNoDictionaryYet(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		client := NewClient(f.Homes[0])
		if text, err := client.Dictionary(t.Context()); err != nil || text != nil {
			t.Errorf("%q, %v", text, err)
		}
		_, err := client.Propose(t.Context(), Wanted{Accept: exactly, Ask: true, Files: map[string][]byte{
			proposal.StudyFile: []byte("name = \"pilot\"\ndictionary = \"dictionary.toml\"\n[analysis]\nAges = \"lm(age ~ sex)\"\n"),
		}})
		if want := "H1 has no dictionary of its variables yet"; err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want an error with %q", err, want)
		}
	})
}

func TestOnlyAnApprovedStudyLendsItsDictionary(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		furnish(t, f.Homes[:2]...)
		propose := func(i int, name string, draft bool) {
			t.Helper()
			text := strings.Replace(askedStudy, "ages", name, 1)
			dictionary := "# " + name + "\n" + askedDictionary
			files := map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(dictionary)}
			_, err := NewClient(f.Homes[i]).Propose(t.Context(), Wanted{Files: files, Draft: draft, Accept: exactly})
			require.NoError(t, err)
		}

		propose(0, "approved", false)
		propose(1, "undecided", false)
		f.wait(0, "undecided", proposal.Asked)
		propose(0, "rejected", true)
		f.answer(0, "rejected", false)
		propose(0, "waiting", true)

		if text, err := f.services[0].Dictionary(t.Context()); err != nil || !strings.HasPrefix(string(text), "# approved") {
			t.Errorf("the dictionary is %.20q: %v", text, err)
		}
	})
}
