package service

import (
	"bytes"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"filippo.io/age"

	"consilium/internal/test/await"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/backup"
	"consilium/node/budget"
	"consilium/node/policy"
	"consilium/node/study/defaults"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

// A study with noise is proposed like any other. Where it costs more than is left it cannot be approved.
func TestAStudyWithNoiseIsProposed(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		name := f.propose(1, "name = \"noise\"\n"+small+"[privacy]\nepsilon = 1\n")
		for _, i := range []int{0, 2, 3} {
			f.wait(i, name, proposal.Asked)
		}
		policy := filepath.Join(f.Homes[0], policy.File)
		require.NoError(t, os.WriteFile(policy, []byte("[budget]\nepsilon = 0.5\n"), 0o600))
		client := NewClient(f.Homes[0])
		shown, err := client.Show(t.Context(), name, "")
		require.NoError(t, err)
		if !strings.Contains(shown.Text, "This study would cost this hospital's patients more than it allows") {
			t.Error(shown.Text)
		}
		if _, err = client.Answer(t.Context(), name, Reply{
			Approve: true,
			Hash:    shown.Hash,
			Accept:  exactly,
		}); err == nil || !strings.Contains(err.Error(), "used epsilon = 0.00 of 0.50, with this one it would be 1.00") {
			t.Errorf("an approval beyond the budget: %v", err)
		}
		wanted := Wanted{Files: map[string][]byte{proposal.StudyFile: []byte("name = \"mine\"\n" + small + "[privacy]\nepsilon = 1\n")}}
		if _, err := client.Propose(t.Context(), wanted); err == nil || !strings.Contains(err.Error(), "mine would cost") {
			t.Errorf("a proposal beyond the budget: %v", err)
		}
		require.NoError(t, os.Remove(policy))
		f.answerAll(name, 0, 2, 3)
		for i := range 4 {
			f.wait(i, name, proposal.Finished)
		}
		f.sameResults(name, 0, 1, 2, 3)
	})
}

// Hospitals that require noise refuse exact questions. Each study with noise pays and has noise of its own, but the same files
// remain the same study. A restored home charges what it has forgotten.
func TestQuestionsWithNoise(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 4)
		for _, home := range f.Homes {
			require.NoError(t, os.WriteFile(filepath.Join(home, policy.File), []byte("[require]\nnoise = true\n"), 0o600))
		}
		for _, home := range f.Homes {
			file := filepath.Join(t.TempDir(), "table.csv")
			exportOf(t, file, 80)
			_, err := tables.Add(t.Context(), home, file)
			require.NoError(t, err)
		}
		var before bytes.Buffer
		key, err := age.GenerateHybridIdentity()
		require.NoError(t, err)
		_, err = backup.Write(&before, f.Homes[3], backup.About{}, key.Recipient())
		require.NoError(t, err)

		client := NewClient(f.Homes[0])
		asked := func(name, more string) Wanted {
			return Wanted{Accept: exactly, Files: map[string][]byte{
				proposal.StudyFile: []byte("name = \"" + name + "\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\n" + more +
					"[analysis]\nAge = \"table1(age)\"\n"),
				"d.toml": []byte(askedDictionary),
			}}
		}
		if _, err := client.Propose(t.Context(), asked("exact", "")); err == nil || !strings.Contains(err.Error(), "require.noise = true") {
			t.Errorf("an exact study where noise is required: %v", err)
		}
		for i, name := range []string{"first", "again"} {
			_, err := client.Propose(t.Context(), asked(name, "[privacy]\nepsilon = 4\n"))
			require.NoError(t, err)
			for _, i := range []int{1, 2, 3} {
				f.wait(i, name, proposal.Asked)
			}
			shown, err := NewClient(f.Homes[1]).Show(t.Context(), name, "")
			require.NoError(t, err)
			if says := []string{"After it there is enough for", "Its results are in results/first"}[i]; !strings.Contains(shown.Text, says) {
				t.Errorf("%s: nothing says %q in:\n%s", name, says, shown.Text)
			}
			f.answerAll(name, 1, 2, 3)
			for i := range 4 {
				f.wait(i, name, proposal.Finished)
			}
			f.sameResults(name, 0, 1, 2, 3)
		}

		one := privacy.Rho(4, budget.Delta)
		checkSpent := func(i int, when string) {
			t.Helper()
			await.State(t, when, func() (float64, bool) {
				spent, err := budget.Spent(f.Homes[i])
				return spent, err == nil && math.Abs(spent-2*one) < 1e-9
			})
		}
		checkSpent(1, "both studies are paid for")
		first, err := os.ReadFile(filepath.Join(f.Homes[0], "results", "first", "state"))
		require.NoError(t, err)
		if again, _ := os.ReadFile(filepath.Join(f.Homes[0], "results", "again", "state")); bytes.Equal(first, again) {
			t.Error("two studies have the same noise")
		}
		if shown, err := client.Propose(t.Context(), asked("first", "[privacy]\nepsilon = 4\n")); err != nil || !shown.Known {
			t.Errorf("the same files are a new study: %v", err)
		}

		f.end(3)
		require.NoError(t, os.RemoveAll(f.Homes[3]))
		_, _, err = backup.Restore(&before, f.Homes[3], key)
		require.NoError(t, err)
		f.start(3)
		checkSpent(3, "the restored home has charged both studies")
	})
}

// A rejection replaces the hospital's earlier statements at all members, so they cannot remind it of a study that it has computed.
func TestARestoredHomeChargesAStudyThatItRejectsInDoubt(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for name, c := range map[string]struct{ hasTakenPart, signsAtOnce bool }{
		"it has forgotten the study, and rejects it alone": {true, false},
		"it signs that rejection at once, as 0.14.0 did":   {true, true},
		"it has heard the others before it rejects":        {false, false},
	} {
		hasTakenPart := c.hasTakenPart
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				f := newFederation(t, 4)
				for i := range f.Homes {
					f.addTable(i, 80)
				}
				_, err := NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: map[string][]byte{
					proposal.StudyFile: []byte("name = 'age'\ndictionary = 'd.toml'\n[privacy]\nepsilon = 4\n[analysis]\nAge = 'table1(age)'\n"),
					"d.toml":           []byte(askedDictionary),
				}})
				require.NoError(t, err)
				f.wait(3, "age", proposal.Asked)
				restore, restoreAgain := f.backUp(3), f.backUp(3)

				if hasTakenPart {
					f.answerAll("age", 3, 1, 2)
					f.wait(3, "age", proposal.Finished)
					for i := range 3 {
						f.wait(i, "age", proposal.Finished)
						f.end(i)
					}
					restore()
					f.answer(3, "age", false)
					if c.signsAtOnce {
						f.alter(3, func(s *Service) {
							no := proposal.Statement{Study: s.book.Studies()[0].ID, Stage: proposal.No}
							if err := s.signer.send(s.book.Sign(proposal.Notice{By: 4, Statement: &no}, s.hospital.Sign)); err != nil {
								t.Error(err)
							}
						})
					}
					for i := range 3 {
						f.start(i)
					}
					time.Sleep(time.Minute)
					restoreAgain()
				} else {
					restore()
					time.Sleep(time.Minute)
					f.answer(3, "age", false)
				}

				time.Sleep(time.Minute)
				if marks, _ := filepath.Glob(filepath.Join(f.Homes[3], "studies", "*", doubtFile)); (marks != nil) != c.signsAtOnce {
					t.Errorf("it has the marks %q, want one: %v", marks, c.signsAtOnce)
				}
				spent, err := budget.Spent(f.Homes[3])
				require.NoError(t, err)
				if isCharged := math.Abs(spent-privacy.Rho(4, budget.Delta)) < 1e-9; isCharged != hasTakenPart || !isCharged && spent != 0 {
					t.Errorf("it has spent ρ = %g, want the whole study charged: %v", spent, hasTakenPart)
				}
			})
		})
	}
}

// The bound on one row's contribution is no bound for a patient with several rows.
func TestNoiseIsRefusedForRepeatedRows(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := newFederation(t, 3)
		rows := "number,age,sex\n"
		for i := range 90 {
			rows += fmt.Sprintf("p%d,%d,f\n", i/3, 20+i)
		}
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], "visits.csv"), []byte(rows), 0o600))
		mapping := "file = \"visits.csv\"\npatient = \"number\"\nrow = \"all\"\n"
		require.NoError(t, os.WriteFile(filepath.Join(f.Homes[0], "table.toml"), []byte(mapping), 0o600))
		_, err := tables.Add(t.Context(), f.Homes[0], filepath.Join(f.Homes[0], "visits.csv"))
		require.NoError(t, err)

		text := "name = \"visits\"\ndictionary = \"d.toml\"\n[privacy]\nepsilon = 1\n[analysis]\nAge = \"table1(age)\"\n"
		files := map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(askedDictionary)}
		_, err = NewClient(f.Homes[0]).Propose(t.Context(), Wanted{Files: files, Accept: exactly})
		if err == nil || !strings.Contains(err.Error(), "have several") {
			t.Error(err)
		}
	})
}

const privateStudy = "name = \"net\"\n[program]\nfile = \"program.toml\"\n[privacy]\nepsilon = 1\n"

// privateProgramFiles returns a private study of a program with so many weights, which sets neither clip nor scheme.
func privateProgramFiles(weights int) map[string][]byte {
	program := fmt.Appendf(nil, "method = 'fit'\nper_patient = 'yes'\n[[tensor]]\nname = 'w'\ndtype = 'F32'\nshape = [%d]\n", weights)
	return map[string][]byte{proposal.StudyFile: []byte(privateStudy), "program.toml": program}
}

func TestAProposalOfAPrivateProgramRecordsItsDefaults(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	synctest.Test(t, func(t *testing.T) {
		withClip := strings.Replace(privateStudy, "[program]\n", "[program]\nclip = 3\n", 1)
		withRate := strings.Replace(withClip, "clip = 3\n", "clip = 3\nrate = 0.03\n", 1)
		for weights, want := range map[int]string{4: withRate, defaults.LargeModel: "scheme = \"masked\"\n" + withClip} {
			client := NewClient(newFederation(t, 3).Homes[0])
			for _, again := range []bool{false, true} {
				shown, err := client.Propose(t.Context(), Wanted{Files: privateProgramFiles(weights), Draft: true, Ask: true})
				require.NoError(t, err)
				if shown.Known != again {
					t.Errorf("sent again: %v; known: %v", again, shown.Known)
				}
			}

			if files, err := client.Files(t.Context(), "net"); err != nil || string(files[proposal.StudyFile]) != firstLine+want {
				t.Errorf("the proposal of %d weights is %q (%v)", weights, files[proposal.StudyFile], err)
			}
		}
	})
}
