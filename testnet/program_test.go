package testnet

import (
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/trainer"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
	"consilium/testnet/cohort"
	"consilium/testnet/reference"
)

func init() { trainertest.Serve() }

func quietOptions() Options {
	return Options{Logger: slog.New(slog.DiscardHandler), Tell: func(Event) {}}
}

func programAt(how string, more map[string]any) TrainOptions {
	settings := map[string]any{"at": "hospital-4", "how": how}
	maps.Copy(settings, more)
	return TrainOptions{
		Cohort:  cohort.NoTables(4),
		Command: trainertest.Command(),
		Rounds:  3,
		Program: trainer.Settings{Settings: settings},
	}
}

// If a program fails, only its own hospital misses the round.
func TestOneProgramFails(t *testing.T) {
	long.SkipIfShort(t)

	kinds := []string{"sleeps", "dies", "prints", "garbage", "shape", "much", "nan", "fails"}
	if !long.Run() {
		kinds = kinds[1:2] // package trainer has them all
	}
	for _, how := range kinds {
		t.Run(how, func(t *testing.T) {
			t.Setenv("TMPDIR", t.TempDir())
			o := programAt(how, map[string]any{"from": 2})
			o.Wait = 3 * time.Second
			var said strings.Builder
			reader := o.reader()
			reader.demo.Progress = func(format string, args ...any) { fmt.Fprintf(&said, format, args...) }
			r, err := reader.trainProgram(t.Context(), quietOptions(), true)
			require.NoError(t, err)
			for _, round := range r.Rounds { // the count, and then two rounds for each step: its update and its metrics
				if with := slices.Contains(round.Included, "hospital-4"); with != (round.Round < 3) && round.Round < 7 ||
					len(round.Included) < 3 {
					t.Errorf("round %d sums %v", round.Round, round.Included)
				}
			}
			if r.Result.Round != 3 || *r.FedAvg > 1e-5 {
				t.Errorf("%d rounds, %v from FedAvg", r.Result.Round, *r.FedAvg)
			}
			if left := temporaries(t); len(left) > 0 {
				t.Errorf("the folders %v are left, although a program's log may have patients", left)
			}
			if !strings.Contains(said.String(), "The program has failed at hospital-4") {
				t.Errorf("the failure is not among the remarks:\n%s", &said)
			}
		})
	}
}

// If a study fails, people read the output of the hospital that failed.
func TestErrorNamesTheFailedHospitals(t *testing.T) {
	x := &programTraining{Cohort: programAt("", nil).Cohort, dir: t.TempDir(), plain: reference.FedAvg{Failed: []protocol.Party{4}}}
	for p := range x.Names {
		require.NoError(t, os.WriteFile(x.log(protocol.Party(p+1)), []byte(x.Names[p]+" wrote"), 0o600))
	}
	if words, want := x.lastOutput(), "hospital-4 wrote"; !strings.Contains(words, want) {
		t.Errorf("got %v, want it to contain %q", words, want)
	}
}

// Hospitals without examples do not hide the update of the only one that has any.
func TestOnlyOneHospitalHasExamples(t *testing.T) {
	long.SkipIfShort(t)

	t.Setenv("TMPDIR", t.TempDir())

	r, err := Train(t.Context(), programAt("", map[string]any{"alone": true}), quietOptions())
	if err == nil || !strings.Contains(err.Error(), "have no update") || r.Result != nil && r.Result.Examples > 0 {
		t.Fatalf("%v, %+v", err, r.Result)
	}
}

// When all programs fail the study ends, and gives the reason.
func TestAllProgramsFail(t *testing.T) {
	long.SkipIfShort(t)

	t.Setenv("TMPDIR", t.TempDir())
	o := programAt("dies", nil)
	o.Cohort = cohort.NoTables(3)
	o.Names = []string{"a4", "b4", "c4"}
	o.Program.Settings["everywhere"] = true
	_, err := Train(t.Context(), o, quietOptions())
	if want := "three rounds in a row have no sum"; err == nil || !strings.Contains(err.Error(), want) {
		t.Fatalf("got %v, want an error with %q", err, want)
	}
}

// The node, its program, or both are killed in each phase, and return.
func TestKilledWhileAProgramTrains(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	phases := []string{"describe", "commit", "deal", "attest", "agree", "open", "combine"}
	if !long.Run() {
		phases = phases[long.Seed(t)%uint64(len(phases)):][:1]
	}
	for _, phase := range phases {
		for _, both := range []bool{false, true} {
			t.Run(fmt.Sprintf("%s, program too: %v", phase, both), func(t *testing.T) {
				o := programAt("", nil)
				if both {
					o = programAt("dies", map[string]any{"from": 2, "once": filepath.Join(t.TempDir(), "died")})
				}
				o.Faults = []string{"kill:hospital-4@3:" + phase + "+1"}
				r, err := Train(t.Context(), o, quietOptions())
				require.NoError(t, err)
				if r.Result.Round != 3 || *r.FedAvg > 1e-5 || len(r.Rounds[len(r.Rounds)-1].Included) < 3 {
					t.Fatalf("%+v, %v from FedAvg", r.Rounds, *r.FedAvg)
				}
			})
		}
	}
}
