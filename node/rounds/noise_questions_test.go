package rounds

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os"
	"testing"

	"consilium/internal/test/cases"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/privacy"
	"consilium/node/budget"
	"consilium/node/study"
)

// A second study that asks the same question draws fresh noise and pays again. If it repeated the bytes, equal answers would
// show that the same patients are in both. The account ends at the budget.
func TestEveryStudyDrawsFreshNoiseAndPays(t *testing.T) {
	long.SkipIfShort(t)

	file, files := cases.Ward(t, t.TempDir())
	dictionary, err := os.ReadFile(file)
	require.NoError(t, err)
	f := asking(t, "name = \"first\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\n[analysis]\nPain = \"table(sex, died)\"\n",
		string(dictionary), files)
	ask := func(name, question string, dictionary []byte) []byte {
		t.Helper()
		text := fmt.Sprintf("name = %q\ndictionary = \"d.toml\"\ntick = \"20ms\"\n[privacy]\nepsilon = 3\n[analysis]\n%s = %q\n",
			name, name, question)
		f.study, err = study.Parse([]byte(text), func(string) ([]byte, error) { return dictionary, nil })
		require.NoError(t, err)
		_, err = f.study.Settle(f.Roster.Thresholds())
		require.NoError(t, err)
		noisy, err := f.study.Noisy(f.Roster.Thresholds())
		require.NoError(t, err)
		for i := range f.work {
			rows := f.work[i]
			if exact, ok := rows.(Questions); ok {
				f.work[i] = NoisyQuestions{Ask: noisy, Rows: exact.Rows, Hospitals: len(files)}
				continue
			}
			again := rows.(NoisyQuestions)
			again.Ask = noisy
			f.work[i] = again
		}
		return f.runAll(func(ctx context.Context, i int) ([]byte, error) { return f.run(ctx, f.remembering(i, files[i]), i) })[0]
	}
	spent := func() float64 {
		t.Helper()
		rho, err := budget.Spent(f.Homes[0])
		require.NoError(t, err)
		return rho
	}
	first := ask("A", "table(sex, died)", dictionary)
	cost := spent()
	if want := f.study.Cost(); cost < 0.999*want || cost > 1.001*want {
		t.Fatalf("it cost %v, not %v", cost, want)
	}

	again := ask("B", "table(sex, died)", dictionary)
	if bytes.Equal(again, first) {
		t.Error("the second study has the noise of the first")
	}
	if second := spent() - cost; second < 0.999*cost || second > 1.001*cost {
		t.Errorf("the second study cost %v, the first %v", second, cost)
	}

	over := (*budget.SpentError)(nil)
	if err := (budget.Bill{Study: "D", Charge: privacy.Charge{Rho: f.study.Cost() * 10}}).Afford(f.Homes[0]); !errors.As(err, &over) {
		t.Errorf("beyond the budget: %v", err)
	}
}
