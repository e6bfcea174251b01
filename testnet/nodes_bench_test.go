package testnet

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/node/trainer/trainertest"
)

// BenchmarkNodeProcesses measures what a round of training costs a whole node: processor time, peak memory and bytes
// written to the disk, without the program that trains. Each hospital is a process on the loopback interface, and tolerates the most
// dropouts. It needs Linux.
//
// HOSPITAL_NODE lists the builds of hospital-node to measure, separated by colons, so that releases can be compared in one run.
func BenchmarkNodeProcesses(b *testing.B) {
	builds := filepath.SplitList(os.Getenv("HOSPITAL_NODE"))
	if len(builds) == 0 {
		b.Skip("HOSPITAL_NODE names no build")
	}

	for _, c := range []nodeCost{
		{4, 1_000_000, "quic", "average"}, {10, 1_000_000, "quic", "average"}, {4, 10_000_000, "quic", "average"},
		{4, 1_000_000, "tcp", "average"}, {10, 1_000_000, "tcp", "average"}, {4, 100_000_000, "tcp", "average"},
		{5, 60_000, "quic", "adam"}, {4, 2_000_000, "quic", "adam"}, {4, 11_000_000, "quic", "adam"},
	} {
		for _, bits := range []int{32, 8} {
			for _, build := range builds {
				name := fmt.Sprintf("n=%d/d=%d/%s/%s/bits=%d/%s", c.hospitals, c.values, c.transport, c.optimiser, bits, filepath.Base(build))
				b.Run(name, func(b *testing.B) { c.measure(b, build, bits) })
			}
		}
	}
}

type nodeCost struct {
	hospitals int
	values    int
	transport string
	optimiser string
}

func (c nodeCost) measure(b *testing.B, build string, bits int) {
	const warmUp = 2 // rounds: the count, and one of training
	rounds := min(8, max(1, 30_000_000/c.values))
	if c.optimiser == "adam" {
		rounds = 12 * max(1, 200_000/c.values) // whole cycles of the log of sums
	}
	dir := b.TempDir()
	members := c.prepare(b, dir, build, bits, rounds+2) // the last round writes the results

	var all sync.WaitGroup
	before, after := make([]usage, len(members)), make([]usage, len(members))
	for i, m := range members {
		cmd := exec.Command(build, "run", "--quiet", "--serve", "--home", m.Home, "--roster", "roster.toml", "--study", "study.toml")
		cmd.Dir, cmd.Env, cmd.Stderr = dir, []string{"PATH=" + os.Getenv("PATH")}, os.Stderr
		require.NoError(b, cmd.Start())
		defer func() { _, _ = cmd.Process.Kill(), cmd.Wait() }()

		all.Go(func() {
			before[i], after[i] = usageAfter(cmd.Process.Pid, m.Home, warmUp), usageAfter(cmd.Process.Pid, m.Home, warmUp+rounds)
		})
	}
	all.Wait()

	var cost time.Duration
	peak, written := 0, 0
	for i := range members {
		cost, written = cost+after[i].processor-before[i].processor, written+after[i].written-before[i].written
		peak = max(peak, after[i].peak)
	}
	if peak == 0 {
		b.Skip("this build does not run the study")
	}
	b.ReportMetric(0, "ns/op")
	b.ReportMetric(cost.Seconds()*1000/float64(rounds*len(members)), "cpu-ms/round")
	b.ReportMetric(float64(written)/1e6/float64(rounds*len(members)), "MB-written/round")
	b.ReportMetric(float64(peak)/1e6, "MB-peak")
}

// prepare writes the homes, the roster, the program and the study.
func (c nodeCost) prepare(b *testing.B, dir, build string, bits, rounds int) []Member {
	study := fmt.Sprintf("name = \"bench\"\nrounds = %d\nscheme = \"masked\"\n%s"+
		"[program]\nfile = \"program.toml\"\noptimiser = %q\n%s\n[program.settings]\nValues = %d\nWithoutMetrics = true\n",
		rounds, patientDeadlines, c.optimiser, map[int]string{8: "bits = 8"}[bits], c.values)
	require.NoError(b, os.WriteFile(filepath.Join(dir, "study.toml"), []byte(study), 0o600))

	program := trainertest.Command()
	settings := []string{"--setting", fmt.Sprint("Values=", c.values), "--setting", "WithoutMetrics=true", "--"}
	checkProgram(b, dir, build, append(settings, program...)...)
	return benchmarkFederation(b, dir, c.hospitals, c.transport, program[0])
}

// usageAfter waits until a node has finished some rounds. It returns zeros if its process has ended.
func usageAfter(pid int, home string, rounds int) usage {
	awaitLines(pid, filepath.Join(home, "studies", "*", "history.jsonl"), "\n", rounds)
	return usageOf(pid)
}
