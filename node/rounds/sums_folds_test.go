package rounds

import (
	"regexp"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/store"
	"consilium/node/study"
)

// TestEveryFoldRunsWithTheRevealsThatItsRefusalNames leaves out each of four hospitals in turn, and then none.
func TestEveryFoldRunsWithTheRevealsThatItsRefusalNames(t *testing.T) {
	rememberingSums(t, func(t *testing.T, k *keepers) {
		s, err := OpenSums(k.Homes[0], "table", k.Homes[0]+"/table", k.Roster, k.study)
		require.NoError(t, err)

		var heldOut []string
		for fold := range len(s.members) + 1 {
			s.study = &study.Study{Name: "fold"}
			sum := store.Sum{Study: "fold", At: atFirst, Members: s.members}
			if fold < len(s.members) {
				s.study.Helpers = []string{s.members[fold].Name}
				heldOut = append(heldOut, s.members[fold].Name)
				sum.Members = slices.Delete(slices.Clone(s.members), fold, fold+1)
				sum.Missing = s.members[fold : fold+1]
			}

			if fold > 0 {
				err := s.checkFullSetLoaded()
				if err == nil || strings.Contains(err.Error(), "hospital-node remove") {
					t.Fatalf("fold %d without reveals: %v", fold, err)
				}

				named := regexp.MustCompile(`reveals = \["(.*)"\]`).FindStringSubmatch(err.Error())[1]
				needed := strings.Split(named, `", "`)
				if !slices.Equal(slices.Sorted(slices.Values(needed)), slices.Sorted(slices.Values(heldOut))) {
					t.Errorf("fold %d: %v", fold, err)
				}
				for i := range needed {
					s.study.Reveals = slices.Delete(slices.Clone(needed), i, i+1)
					if s.checkFullSetLoaded() == nil {
						t.Errorf("fold %d runs without the consent of %s", fold, needed[i])
					}
				}
				s.study.Reveals = needed
			}

			require.NoError(t, s.checkFullSetLoaded())
			s.past.add(sum)
		}
	})
}
