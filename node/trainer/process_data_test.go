package trainer

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/model/curve"
	"consilium/model/table"
	"consilium/node/trainer/reads"
	"consilium/node/trainer/trainertest"
)

func TestEveryLaunchFindsItsOwnRowsInTheFile(t *testing.T) {
	long.SkipIfShort(t)
	t.Setenv("SERVE_WITH", "sh")
	socket, served, ended := serviceManager(t)

	seen := filepath.Join(t.TempDir(), "seen")
	b := &Bundle{
		Run:   append([]string{"run.sh"}, trainertest.Command()...),
		Files: []File{{"run.sh", fmt.Sprintf(`cp ../all.csv '%s' && exec "$@"`, seen)}},
		Reads: &reads.Spec{Path: "../all.csv", Delimiter: ";", Columns: []reads.Column{{Header: "Name"}, {Header: "Age", Variable: "age"}}},
	}
	cfg := Config{Folder: t.TempDir()}
	cfg.SetTable(table.Empty(&table.Dictionary{Variables: []table.Variable{{Name: "age"}}}), []string{"age"}, nil)

	for i, command := range []string{"sh", "sh", socket} {
		cfg.Command = []string{command}
		cfg.isTrial = i == 1
		cfg.Rows = fmt.Appendf(nil, "age\n5%d\n", i)
		p, model, err := cfg.handshake(t.Context(), b, Start{})
		require.NoError(t, err)
		require.NoError(t, b.takeModel(model, Start{})) // a sandbox takes only a complete bundle
		p.kill()
		<-p.exited

		if got, _ := os.ReadFile(seen); string(got) != fmt.Sprintf("Name;Age\n;5%d\n", i) {
			t.Errorf("launch %d has read %q, want the age 5%[1]d", i, got)
		}
	}

	<-ended
	for _, folder := range []string{cfg.Folder, served} {
		if left, _ := os.ReadDir(folder); len(left) > 0 {
			t.Errorf("%v is left after the program, want nothing", left)
		}
	}
}

func TestAFolderThatTheSandboxShowsToAllIsRefused(t *testing.T) {
	long.SkipIfShort(t)

	socket, _, _ := serviceManager(t) // it hides nothing that exists
	cfg := Config{Command: []string{socket}, DataFolder: t.TempDir()}
	_, err := cfg.launchWithData(&Bundle{Reads: &reads.Spec{Path: "data"}})
	if err == nil || !strings.Contains(err.Error(), "BindReadOnlyPaths") {
		t.Errorf("got %v, want a refusal with advice for the administrator", err)
	}
	require.NoError(t, reads.CheckHidden(cfg.Command, filepath.Join(cfg.DataFolder, "out of reach")))
}

// largeFolder returns a folder whose file "volume" is too large to copy.
func largeFolder(t *testing.T) string {
	volume := filepath.Join(t.TempDir(), "volume")
	require.NoError(t, os.WriteFile(volume, nil, 0o600))
	require.NoError(t, os.Truncate(volume, 257<<20))
	return filepath.Dir(volume)
}

func TestAnOriginalThatVanishesInTheLastRoundReachesTheResults(t *testing.T) {
	long.SkipIfShort(t)

	plan := planOf(t, Plan{Rounds: 1})
	plan.Reads = &reads.Spec{Path: "data"}
	folder, keep := largeFolder(t), t.TempDir()
	h := start(t, plan, "a1", func(c *Config) { c.DataFolder, c.Keep = folder, keep })
	state, err := h.Start()
	require.NoError(t, err)
	state = sum(t, state, []*Trainer{h})

	require.NoError(t, os.Remove(filepath.Join(folder, "volume")))
	for step := StepTrain; step != ""; step, _, _ = h.Next(state) {
		state = sum(t, state, []*Trainer{h})
	}

	var report curve.Report
	require.NoError(t, report.AddRemarks(keep, "a1"))
	if got := fmt.Sprint(report.Remarks); !strings.Contains(got, "1 file in the hospital's folder") {
		t.Errorf("the results say %s, want the file that has vanished", got)
	}
}

// A trial has neither a log nor a private folder, and the next launch follows at once.
func TestAnOverwrittenOriginalHoldsTheNextLaunch(t *testing.T) {
	long.SkipIfShort(t)

	for _, isTrial := range []bool{false, true} {
		folder := largeFolder(t)
		cfg := Config{Command: []string{"sh"}, Folder: t.TempDir(), Keep: t.TempDir()}
		keep := cfg.Keep
		cfg.Admit = func() (reads.Data, error) { return reads.Data{Folder: folder}, reads.Site{}.CheckApproval(keep) }
		if isTrial {
			cfg = cfg.forTrial()
		}
		b := &Bundle{
			Run:   append([]string{"run.sh"}, trainertest.Command()...),
			Files: []File{{"run.sh", `echo >>data/volume && exec "$@"`}},
			Reads: &reads.Spec{Path: "data"},
		}
		p, _, err := cfg.handshake(t.Context(), b, Start{})
		require.NoError(t, err)
		p.kill()

		if _, err := cfg.launchWithData(b); err == nil || !strings.Contains(err.Error(), "may have overwritten") {
			t.Errorf("trial %t: the next launch gets %v, want it held", isTrial, err)
		}
		<-p.exited
	}
}

// BenchmarkLaunchInPlace times a launch in the sandbox, up to the program's model. Each folder has a sparse file of the given size.
func BenchmarkLaunchInPlace(b *testing.B) {
	socket, _, _ := serviceManager(b)
	bundle := &Bundle{}
	require.NoError(b, Inspect(b.Context(), Config{Command: trainertest.Command(), Folder: b.TempDir()}, bundle, Start{}))
	bundle.Reads = &reads.Spec{Path: "data"}

	for _, c := range [][2]int64{{10, 0}, {200_000, 1 << 40}} {
		folder := b.TempDir()
		for i := range c[0] {
			require.NoError(b, os.WriteFile(filepath.Join(folder, fmt.Sprint(i)), nil, 0o600))
		}
		require.NoError(b, os.Truncate(filepath.Join(folder, "0"), c[1]))

		site := reads.NewSite(b.TempDir(), socket, []string{folder})
		cfg := Config{Command: []string{socket}, Admit: func() (reads.Data, error) { return site.Provide(folder) }}
		b.Run(fmt.Sprint(c[0], " files"), func(b *testing.B) {
			for b.Loop() {
				p, _, err := cfg.handshake(b.Context(), bundle, Start{})
				require.NoError(b, err)
				p.kill()
			}
		})
	}
}
