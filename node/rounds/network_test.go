package rounds

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/policy"
	"consilium/protocol"
)

// wardFiles are tables of hospitals with so many patients each.
func wardFiles(t *testing.T, patients ...int) (files []string) {
	t.Helper()
	for h, n := range patients {
		var rows strings.Builder
		rows.WriteString("age,sex,died\n")
		for i := range n {
			age := 30 + (17*i+5*h)%50
			sex := []string{"f", "m"}[(i/2+h)%2]
			fmt.Fprintf(&rows, "%d,%s,%s\n", age, sex, map[bool]string{true: "yes", false: "no"}[age+(7*i)%30 > 70])
		}
		files = append(files, filepath.Join(t.TempDir(), fmt.Sprintf("%d.csv", h+1)))
		require.NoError(t, os.WriteFile(files[h], []byte(rows.String()), 0o600))
	}
	return files
}

const (
	wardDictionary = "[variable]\nage = { range = [0, 120], step = 1 }\nsex = { levels = [\"f\", \"m\"] }\n" +
		"died = { levels = [\"no\", \"yes\"] }\n"
	wardStudy = "name = \"ward\"\ndictionary = \"d.toml\"\ntick = \"20ms\"\ndeadlines.commit = 25\n[analysis]\n" +
		"Death = \"glm(died ~ age + sex, binomial)\"\nNetwork = \"nnet(died ~ age + sex, hidden = 3, rounds = 25, rate = 1)\"\n"
)

// A regression waits for who is away, because it sums the same hospitals in each round. A network goes on
// without them once nothing else is asked any more, and only if the others are enough.
func TestOnlyANetworkGoesOnWithoutAHospital(t *testing.T) {
	long.SkipUnlessSlow(t)

	for _, c := range []struct {
		name     string
		patients []int
		away     uint64 // the round in which hospital 4 leaves, until the others wait or have finished
		alone    bool   // the others go on
	}{
		{"the regression is not finished", []int{60, 60, 60, 60}, 2, false},
		{"the network is left", []int{60, 60, 60, 60}, 15, true},
		{"the others would be two with patients", []int{60, 60, 3, 60}, 15, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				files := wardFiles(t, c.patients...)
				f := asking(t, wardStudy, wardDictionary, files)
				defer f.Simulate().Close()
				f.wait = time.Hour
				who := "name = \"a test\"\nreason = \"one hospital has 3\"\n"
				require.NoError(t,
					os.WriteFile(filepath.Join(f.Homes[2], policy.File), []byte("[lift.patients]\n"+who+"[lift.read]\n"+who), 0o600))
				finished := make(chan struct{})
				once := sync.Once{}
				without := map[uint64]bool{} // rounds that hospital 4 was not in
				states := f.runAll(func(ctx context.Context, i int) ([]byte, error) {
					cfg := f.remembering(i, files[i])
					if i == 0 {
						cfg.Progress = func(p Progress) {
							if p.Finished != nil && !slices.Contains(p.Finished.Included, 4) {
								without[p.Finished.Round] = true
							}
							if p.Complete {
								once.Do(func() { close(finished) })
							}
						}
					}
					if i != 3 {
						return f.run(ctx, cfg, i)
					}
					cfg.Hooks.BeforePhase = crashAt(c.away, protocol.Commit)
					if _, err := f.run(ctx, cfg, i); !errors.Is(err, errCrash) {
						return nil, fmt.Errorf("no crash: %w", err)
					}
					if c.alone {
						<-finished
					} else {
						time.Sleep(2500 * time.Millisecond) // five times what a round waits for who may be missing
					}
					return f.run(ctx, f.remembering(i, files[i]), i)
				})
				if without[c.away] != c.alone || !c.alone && len(without) > 0 {
					t.Errorf("rounds without hospital 4: %v", without)
				}
				answers := f.answered(states[0])
				if len(answers) != 2 || answers[0].Terms == nil || answers[1].Network == nil || !(answers[1].Glance["accuracy"] > 0.7) {
					t.Errorf("%+v", answers)
				}
			})
		})
	}
}
