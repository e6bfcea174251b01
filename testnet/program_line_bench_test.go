package testnet

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
)

// BenchmarkFitStepByTheClock times whole steps at four hospitals, each in a network namespace behind a line of 100 Mbit/s in each
// direction, beside DistributedDataParallel on the same lines. The lines add no delay, and all four share this machine's processors.
// It needs root, iproute2 and an otherwise idle machine, and takes the variables of BenchmarkFitStep.
func BenchmarkFitStepByTheClock(b *testing.B) {
	builds := buildsAsRoot(b)
	for _, model := range []struct {
		name       string
		side       int
		exactSteps int // of ResNet-18, one cycle of the log of sums
	}{{"perceptron", 14, 16}, {"resnet18", 32, 4}} {
		b.Run(model.name, func(b *testing.B) {
			c := fitCase{program: "testdata/step/" + model.name + ".py", hospitals: 4, side: model.side, batch: 64, warmUp: 3}
			c.lines = shapeLines(b, c.hospitals, lineSpeed)
			for _, rank := range []int{0, 16} {
				c.steps = 16
				if rank == 0 {
					c.steps = model.exactSteps
				}
				b.Run(fmt.Sprintf("rank=%d/ddp", rank), func(b *testing.B) { c.measureDDP(b, rank) })
				for _, build := range builds {
					b.Run(fmt.Sprintf("rank=%d/%s", rank, filepath.Base(build)), func(b *testing.B) {
						c.measureNodes(b, build, fmt.Sprint("rank = ", rank))
					})
				}
			}
		})
	}
}

// BenchmarkIdleStep is BenchmarkFitStepByTheClock for 11 million weights whose gradient costs nothing, as if a GPU computed it at once.
// What remains is the sum and Adam's step. It has lines of 1 Gbit/s, too.
func BenchmarkIdleStep(b *testing.B) {
	builds := buildsAsRoot(b)
	for _, megabits := range []int{100, 1000} {
		b.Run(fmt.Sprint("Mbit=", megabits), func(b *testing.B) {
			// Five steps are a cycle of the log of sums.
			c := fitCase{program: "testdata/step/idle.py", hospitals: 4, batch: 64, warmUp: 2, steps: 5}
			c.lines = shapeLines(b, c.hospitals, megabits*1e6)

			baseline := c
			baseline.program = "testdata/step/idle_model.py"
			b.Run("ddp", func(b *testing.B) { baseline.measureDDP(b, 0) })
			for _, build := range builds {
				b.Run(filepath.Base(build), func(b *testing.B) { c.measureNodes(b, build, "") })
			}
		})
	}
}

// buildsAsRoot returns the builds to compare, and skips a benchmark that has none or cannot shape lines.
func buildsAsRoot(b *testing.B) []string {
	builds := filepath.SplitList(os.Getenv("HOSPITAL_NODE"))
	if len(builds) == 0 || os.Geteuid() != 0 {
		b.Skip("it needs root, and a build in HOSPITAL_NODE")
	}
	return builds
}

// shapedLines is the prefix of the hospitals' network namespaces. The empty value stands for the loopback interface.
type shapedLines string

func (l shapedLines) namespace(hospital int) string { return string(l) + strconv.Itoa(hospital) }

func (l shapedLines) address(hospital int) string {
	if l == "" {
		return "127.0.0.1"
	}
	return fmt.Sprint("10.77.0.", hospital+1)
}

// command returns a command that runs at a hospital. ip replaces itself with it, so the process ID is the command's.
func (l shapedLines) command(hospital int, args ...string) *exec.Cmd {
	device := "lo"
	if l != "" {
		args = append([]string{"ip", "netns", "exec", l.namespace(hospital)}, args...)
		device = "line"
	}
	cmd := exec.Command(args[0], args[1:]...)
	cmd.Env = append(os.Environ(), "GLOO_SOCKET_IFNAME="+device)
	return cmd
}

// shapeLines connects the hospitals through a bridge in a namespace of its own, so that the machine's network stays as it is.
func shapeLines(b *testing.B, hospitals, bitsPerSecond int) shapedLines {
	run := func(format string, args ...any) {
		words := strings.Fields(fmt.Sprintf(format, args...))
		if out, err := exec.Command(words[0], words[1:]...).CombinedOutput(); err != nil {
			b.Fatalf("%s: %v\n%s", words, err, out)
		}
	}
	addNamespace := func(name string) {
		run("ip netns add %s", name)
		b.Cleanup(func() { run("ip netns delete %s", name) })
		run("ip -n %s link set lo up", name)
	}

	burst := 128 * bitsPerSecond / lineSpeed // KiB, which take the line 10 ms
	lines := shapedLines(fmt.Sprintf("consilium-%d-", os.Getpid()))
	hub := string(lines) + "hub"
	addNamespace(hub)
	run("ip -n %s link add name switch up type bridge", hub)

	for i := range hospitals {
		name := lines.namespace(i)
		port := fmt.Sprint("port", i)
		addNamespace(name)
		run("ip -n %s link add name %s type veth peer name line netns %s", hub, port, name)
		run("ip -n %s link set %s master switch up", hub, port)
		run("ip -n %s address add %s/24 dev line", name, lines.address(i))
		run("ip -n %s link set line up", name)

		for _, end := range [][2]string{{name, "line"}, {hub, port}} { // a queue shapes only what leaves
			run("tc -n %s qdisc add dev %s root tbf rate %dbit burst %dkb latency 50ms", end[0], end[1], bitsPerSecond, burst)
		}
	}
	return lines
}
