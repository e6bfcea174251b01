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
	"consilium/node/study"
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

// While the regression iterates, all sums of its study need every hospital. They still hold the network's models to that set.
func TestAModelHasOneSetBesideAnotherQuestion(t *testing.T) {
	long.SkipIfShort(t)

	const head = "dictionary = 'd.toml'\ntick = '20ms'\ndeadlines.commit = 25\nanalysis.Network = 'nnet(died ~ age + sex, rounds = 3, test = 0)'\n"
	const beside = "name = 'beside'\n" + head + "analysis.Death = 'glm(died ~ age + sex, binomial)'\n"
	const alone = "name = 'alone'\n" + head

	// train runs a study from whose second gradient hospital 4 stays away for long, and reports whether a sum has lacked it.
	train := func(f *federation, text string, files []string) (hasLacked bool) {
		f.ask(text, files)
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.remembering(i, files[i])
			if i == 0 {
				cfg.Progress = func(p Progress) { hasLacked = hasLacked || p.Finished != nil && len(p.Finished.Included) < 4 }
			}
			if i == 3 {
				crashing := f.remembering(i, files[i])
				crashing.Hooks.BeforePhase = crashAt(4, protocol.Commit)
				if _, err := f.run(ctx, crashing, i); !errors.Is(err, errCrash) {
					return nil, fmt.Errorf("no crash: %w", err)
				}
				time.Sleep(2500 * time.Millisecond) // of virtual time: five times what a round waits for who may be missing
			}
			return f.run(ctx, cfg, i)
		})
		return hasLacked
	}

	simulate := func(name string, test func(t *testing.T, f *federation, files []string)) {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				files := wardFiles(t, 60, 60, 60, 60)
				f := asking(t, beside, wardDictionary, files)
				defer f.Simulate().Close()
				f.wait = time.Hour
				test(t, f, files)
			})
		})
	}

	simulate("the network alone waits", func(t *testing.T, f *federation, files []string) {
		train(f, beside, files)
		if train(f, alone, files) {
			t.Error("a model of the first study was summed without hospital 4")
		}
	})

	simulate("the network beside a regression is refused", func(t *testing.T, f *federation, files []string) {
		if !train(f, alone, files) {
			t.Fatal("the first study has waited for hospital 4")
		}

		f.ask(beside, files)
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			if i == 3 { // it knows nothing of the sum that it has missed, and so waits for the others
				var cancel context.CancelFunc
				ctx, cancel = context.WithTimeout(ctx, time.Minute)
				defer cancel()
			}
			_, err := f.run(ctx, f.remembering(i, files[i]), i)
			if _, isRefused := errors.AsType[*SetError](err); i < 3 && !(isRefused && strings.Contains(err.Error(), "another seed")) {
				t.Errorf("hospital %d: got %v, want a refusal that advises another seed", i+1, err)
			}
			return nil, nil
		})
	})
}

// ask replaces the study of a federation that [asking] has made with wardDictionary.
func (f *federation) ask(text string, files []string) {
	var err error
	f.study, err = study.Parse([]byte(text), func(string) ([]byte, error) { return []byte(wardDictionary), nil })
	require.NoError(f.t, err)
	_, err = f.study.Settle(f.Roster.Thresholds())
	require.NoError(f.t, err)

	for i := range files {
		q := f.work[i].(Questions)
		q.Ask = f.study.Questions()
		f.work[i] = q
	}
}
