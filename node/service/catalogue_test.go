package service

import (
	"fmt"
	"path/filepath"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/job"
	"consilium/node/store/studyfiles"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// inLaterWeeks runs a test in virtual time, on three hospitals that have tables and write real results.
func inLaterWeeks(t *testing.T, test func(*testing.T, *federation)) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		f.realResults = true
		for i := range 3 {
			f.addTable(i, 150)
			f.alter(i, func(s *Service) { s.writeResults = job.Place.Write })
		}
		test(t, f)
	})
}

// requestOf returns the request of a client for a study called risk. keys follow its question.
func requestOf(question, keys string) Wanted {
	text := fmt.Sprintf("name = 'risk'\ndictionary = 'd.toml'\ntick = '20ms'\n[analysis]\nQ = %q\n%s", question, keys)
	return Wanted{Ask: true, Files: map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(askedDictionary)}}
}

func (f *federation) send(w Wanted) *Shown {
	f.t.Helper()
	time.Sleep(time.Second) // studies of one second are ordered by their hashes
	w.Accept = exactly
	shown, err := NewClient(f.Homes[0]).Propose(f.t.Context(), w)
	require.NoError(f.t, err)
	return shown
}

// conduct runs a study until all hospitals have its results.
func (f *federation) conduct(w Wanted) (hash string) {
	f.t.Helper()
	hash = f.send(w).Hash
	for i := 1; i < 3; i++ {
		f.read(i, hash)
		f.answer(i, hash, true)
	}
	for i := range 3 {
		f.awaitFolder(i, hash)
	}
	return hash
}

func (f *federation) read(i int, hash string) *Shown {
	f.t.Helper()
	return await.State(f.t, "the study has arrived", func() (*Shown, bool) {
		shown, err := f.services[i].Read(f.t.Context(), hash, "")
		return shown, err == nil
	})
}

func (f *federation) awaitFolder(i int, hash string) string {
	f.t.Helper()
	return await.State(f.t, "the results have arrived", func() (string, bool) {
		l, err := f.services[i].Look(f.t.Context(), hash)
		return filepath.Base(l.Results), err == nil && l.Results != "" && l.State == proposal.Finished
	})
}

func TestARestoreNumbersNamesakesAsBefore(t *testing.T) {
	inLaterWeeks(t, func(t *testing.T, f *federation) {
		restore := f.backUp(1)
		w := requestOf("table1(sex)", "")
		w.Again = true
		hashes := []string{f.conduct(w), f.conduct(w), f.conduct(w), f.conduct(w)}

		restore()
		for i, want := range []string{"risk", "risk-2", "risk-3", "risk-4"} {
			if got := f.awaitFolder(1, hashes[i]); got != want {
				t.Errorf("study %d is in %s, want %s", i+1, got, want)
			}
		}
	})
}

func TestALostResultHoldsUpNoNamesake(t *testing.T) {
	inLaterWeeks(t, func(t *testing.T, f *federation) {
		restore := f.backUp(1)
		lost := f.conduct(requestOf("table1(sex)", ""))
		later := f.conduct(requestOf("table1(old)", ""))
		for _, i := range []int{0, 2} {
			request := studyfiles.DeleteRequest{Confirmed: true}
			require.NoError(t, NewClient(f.Homes[i]).Do(t.Context(), "/studies/"+lost+"/delete", request, &studyfiles.Deletion{}))
		}

		restore()
		if got := f.awaitFolder(1, later); got != "risk" {
			t.Errorf("the later study is in %s, want the first free folder", got)
		}
	})
}

func TestOnlyTheHospitalThatRefreshedIsWarned(t *testing.T) {
	inLaterWeeks(t, func(t *testing.T, f *federation) {
		first := f.conduct(requestOf("table1(sex)", ""))
		used, _ := tables.Latest(f.Homes[1])
		f.addTable(1, 200)
		require.NoError(t, used.Remove(f.Homes[1], "Office"))
		if shown := f.read(1, first); !strings.Contains(shown.Text, "150 of 150 patients") || !strings.Contains(shown.Text, used.Hash[:12]) {
			t.Errorf("the first study has forgotten its table:\n%s", shown.Text)
		}

		for _, c := range []struct {
			question, keys string
			warns          bool
		}{
			{"table1(sex)", "", true},
			{"table1(age ~ sex)", "", true},
			{"table1(age)", "", false},
			{"table1(sex)", "[privacy]\nepsilon = 1\n", false},
		} {
			w := requestOf(c.question, c.keys)
			w.Again = true
			hash := f.send(w).Hash
			for i := range 3 {
				text := f.read(i, hash).Text
				if got, want := strings.Contains(text, "reveal the totals of your new"), c.warns && i == 1; got != want {
					t.Errorf("%v: hospital %d is warned: %v, want %v:\n%s", c, i+1, got, want, text)
				}
			}
		}
	})
}

func TestARepeatedDraftLearnsNothingOfTheTable(t *testing.T) {
	inLaterWeeks(t, func(t *testing.T, f *federation) {
		finished := requestOf("table1(sex)", "[privacy]\nepsilon = 1\n")
		f.conduct(finished)
		f.addTable(0, 200)
		if shown := f.send(finished); !shown.Known || len(shown.Provenance.Changes) != 1 {
			t.Errorf("the staff are not told of the new table: %+v", shown.Provenance)
		}

		for _, w := range []Wanted{finished, requestOf("table1(age)", "")} {
			w.Draft = true
			f.send(w)
			if shown := f.send(w); !shown.Known || shown.Text != "" || shown.All+shown.Rows != 0 || !reflect.ValueOf(shown.Provenance).IsZero() {
				t.Errorf("the author of a draft gets %+v", shown)
			}
		}
	})
}

func TestARepeatedRequestFindsItsStudyUnderAnEarlierRoster(t *testing.T) {
	inLaterWeeks(t, func(t *testing.T, f *federation) {
		released := requestOf("nnet(sex ~ age, hidden = 1, rounds = 3)", "")
		hash := f.conduct(released)
		f.alter(0, func(s *Service) { // as the next roster would
			s.history = []*epoch{{roster: f.Roster, self: 1, book: s.book, notices: s.notices}}
			s.book = proposal.NewBook(f.Roster.Thresholds(), f.Roster.Hash(), f.Roster.Keys())
		})
		defer f.alter(0, func(s *Service) { s.history = nil }) // the notices must be closed only once

		for range 2 {
			if shown := f.send(released); !shown.Known || shown.Hash != hash {
				t.Errorf("%s gives the study %s, want %s", released.Files, shown.Hash, hash)
			}
			delete(released.Files, "d.toml")
		}
	})
}

func TestAListTellsStudiesApart(t *testing.T) {
	inLaterWeeks(t, func(t *testing.T, f *federation) {
		for question, want := range map[string]string{
			"table1(sex)": `^Finished\. Asks table1\(sex\)$`,
			"nnet(sex ~ age, hidden = 1, rounds = 3)": `^Finished\. Trains nnet\(sex ~ .*\): 450 patients, test AUC 0\.\d\d$`,
			"glm(ancient ~ sex, binomial)":            `^No answer: its question was refused\. .* Asks glm`,
		} {
			w := requestOf(question, "")
			w.Files["d.toml"] = []byte(askedDictionary + "ancient = { levels = ['no', 'yes'], value = 'age > 110' }\n")
			l := f.read(1, f.conduct(w))
			if got := l.Now + " " + l.Summary; !regexp.MustCompile(want).MatchString(got) || l.State != proposal.Finished {
				t.Errorf("%s is %s and listed as %q, want %s", question, l.State, got, want)
			}
		}
	})
}
