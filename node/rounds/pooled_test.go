package rounds

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/table"
	"consilium/node/study"
	"consilium/node/trainer"
	"consilium/protocol"
)

var pooledFiles = map[string]string{
	"dictionary.toml": "[variable]\nage = { range = [0, 100], step = 1 }\n",
	"program.toml": `pooled = ["age"]
untrained = "df3f619804a92fdb4057192dc43dd748ea778adc52bc498ce80524c014b81119"
values = "AAAAAA=="
[[tensor]]
name = "w"
dtype = "F32"
shape = [1]
`,
}

// untilPooled is a program's study up to the round in which the program would be launched.
type untilPooled struct{ External }

func (w untilPooled) Next(state []byte) (Step, bool, error) {
	step, _, err := w.External.Next(state)
	return step, step.Name == model.StepStandardise, err
}

// preparePooling gives the hospitals a study that sums the statistics of consilium.pooled.
func (k *keepers) preparePooling() {
	const text = "name = \"pooled\"\ndictionary = \"dictionary.toml\"\nscheme = \"shamir\"\ntick = \"20ms\"\n" +
		"[deadlines]\ncommit = 50\ndeal = 100\nattest = 50\nview = 25\ntraining = 50\n[program]\nfile = \"program.toml\"\n"
	var err error
	k.study, err = study.Parse([]byte(text), func(name string) ([]byte, error) { return []byte(pooledFiles[name]), nil })
	require.NoError(k.t, err)
	plan, err := k.study.ExternalPlan(k.Roster.Thresholds())
	require.NoError(k.t, err)

	for i := range k.Homes { // 60 patients each, aged 10 and 20, then 20 and 30, and so on
		ages := "age\n" + strings.Repeat(fmt.Sprintf("%d\n%d\n", 10*i+10, 10*i+20), 30)
		rows, _, err := table.Read([]byte(ages), &table.Mapping{}, k.study.Variables())
		require.NoError(k.t, err)
		cfg := trainer.Config{Number: i + 1}
		cfg.SetTable(rows, []string{"age"}, make([]bool, rows.Rows))
		k.work[i] = untilPooled{External{trainer.New(k.t.Context(), plan, cfg)}}
	}
}

// Without the fourth hospital, the squares would not belong to the mean, and their difference from a later sum would be its own.
func TestAHospitalThatIsLostBetweenPooledSumsIsAwaited(t *testing.T) {
	long.SkipIfShort(t)

	rememberingSums(t, func(t *testing.T, k *keepers) {
		k.preparePooling()
		ctx, cancel := context.WithTimeout(t.Context(), 2*time.Minute) // of virtual time
		defer cancel()

		var awaited []string // according to the first hospital's status
		errs := make([]error, len(k.Homes))
		states := make([][]byte, len(k.Homes))
		var all sync.WaitGroup
		for i := range k.Homes {
			all.Go(func() {
				cfg := k.keeping(i)
				cfg.Progress = func(p Progress) {
					if i == 0 && p.Round == 2 && p.Missed != nil {
						awaited = p.Missed.Hospitals
					}
				}
				if i == 3 {
					cfg.Hooks.BeforePhase = crashAt(2, protocol.Commit)
				}
				if states[i], errs[i] = k.federation.run(ctx, cfg, i); errors.Is(errs[i], errCrash) {
					time.Sleep(20 * time.Second) // many times the round's deadlines
					states[i], errs[i] = k.federation.run(ctx, k.keeping(i), i)
				}
			})
		}
		all.Wait()

		require.NoError(t, errors.Join(errs...))
		if want := regexp.MustCompile(`"age":{"count":240,"mean":(30\b|29\.9{9})`); !want.Match(states[0]) || !slices.Contains(awaited, "h4") {
			t.Errorf("the status has awaited %v, and the state is %q, want %s", awaited, states[0], want)
		}
	})
}
