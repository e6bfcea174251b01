package service

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/node/tables"
)

const stagedDictionary = `[variable]
stage = { levels = ["I", "II", "IV"] }
referred = { levels = ["no", "yes"] }
died = { levels = ["no", "yes"] }
`

// proposeOnStages lets the first of three hospitals propose a question. Only the last one's table refers patients of any stage, and it
// writes a survival as survived.
func proposeOnStages(t *testing.T, question, survived string) *federation {
	f := newFederation(t, 3)
	for i, home := range f.Homes {
		rows := "stage,referred,died\n"
		for row := range 300 {
			stage, referred, died := []string{"I", "II", "IV"}[row%3], "no", "no"
			if i < 2 && stage == "IV" || i == 2 && row%5 == 0 {
				referred = "yes"
			}
			if row%7 < 3 {
				died = "yes"
			} else if i == 2 {
				died = survived
			}
			rows += fmt.Sprintf("%s,%s,%s\n", stage, referred, died)
		}

		file := filepath.Join(t.TempDir(), "table.csv")
		require.NoError(t, os.WriteFile(file, []byte(rows), 0o600))
		_, err := tables.Add(t.Context(), home, file)
		require.NoError(t, err)
	}

	text := fmt.Sprintf("name = 'pilot'\ndictionary = 'd.toml'\n[analysis]\nQ = %q\n", question)
	files := map[string][]byte{proposal.StudyFile: []byte(text), "d.toml": []byte(stagedDictionary)}
	_, err := f.services[0].Propose(t.Context(), Wanted{Files: files, Accept: exactly})
	require.NoError(t, err)
	return f
}

func TestMergedStagesNeedTheConsentOfAContradictingPartner(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		f := proposeOnStages(t, `nnet(died ~ ., rounds = 2, missing = "typical", simplify = TRUE, tolerant = TRUE, `+
			`ordered = list(stage = c("I", "II", "IV")), merged = list(stage = c("I", "IV")), merged_by = list(stage = c("referred")))`, "no")

		for i, needsConsent := range map[int]bool{1: false, 2: true} {
			f.wait(i, "pilot", proposal.Asked)
			client := NewClient(f.Homes[i])
			shown, err := client.Show(t.Context(), "pilot", "")
			require.NoError(t, err)
			if (len(shown.Consents) == 2) != needsConsent || Flags(shown.Outside().Consents) != " --exact" {
				t.Errorf("hospital %d is asked for %+v, and an outsider reads %+v", i+1, shown.Consents, shown.Outside().Consents)
			}
			if !needsConsent {
				continue
			}

			_, err = client.Answer(t.Context(), "pilot", Reply{Approve: true, Accept: []string{Exact, "merged:referred"}})
			if _, isRefused := errors.AsType[*ConsentError](err); !isRefused || !strings.Contains(err.Error(), "--without referred") ||
				!strings.Contains(err.Error(), "study approve pilot --merged stage") {
				t.Errorf("got %v, want a refusal with both ways on", err)
			}
		}

		for _, i := range []int{1, 2} {
			_, err := NewClient(f.Homes[i]).Answer(t.Context(), "pilot", Reply{Approve: true, Accept: []string{Exact, "merged:stage"}})
			require.NoError(t, err)
		}
		f.wait(2, "pilot", proposal.Finished)
	})
}

func TestAnOutcomeOfYesOrNothingStopsTheApprovalUntilItIsAnswered(t *testing.T) {
	long.SkipIfShort(t)

	synctest.Test(t, func(t *testing.T) {
		const line = `recode.died = { "" = "no" }`
		f := proposeOnStages(t, "glm(died ~ referred, binomial)", "")
		approve := func(i int) error {
			f.wait(i, "pilot", proposal.Asked)
			_, err := f.services[i].Show(t.Context(), "pilot", "")
			require.NoError(t, err)
			_, err = f.services[i].Answer(t.Context(), "pilot", Reply{Approve: true, Accept: exactly})
			return err
		}
		require.NoError(t, approve(1))
		if err := approve(2); err == nil || !strings.Contains(err.Error(), line) || !strings.Contains(err.Error(), "data add FILE") {
			t.Fatalf("got %v, want a refusal with %s and the import", err, line)
		}

		snapshot, err := tables.Current(t.Context(), f.Homes[2])
		require.NoError(t, err)
		mapping := filepath.Join(t.TempDir(), "table.toml")
		require.NoError(t, os.WriteFile(mapping, fmt.Appendf(nil, "file = %q\n%s", snapshot.Rows(), line), 0o600))
		_, err = tables.Add(t.Context(), f.Homes[2], mapping)
		require.NoError(t, err)

		require.NoError(t, approve(2))
		f.wait(2, "pilot", proposal.Finished)
	})
}
