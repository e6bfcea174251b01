package testnet

import (
	"bytes"
	"cmp"
	"fmt"
	"image"
	"image/png"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/node"
	"consilium/protocol"
	"consilium/testnet/rig"
)

// BenchmarkFitStep measures a whole step of consilium.fit for each hospital, evaluations and checkpoints included, beside a step of
// PyTorch's DistributedDataParallel. Every node and every program is a process, and they talk over the loopback interface, whose
// counter gives the bytes sent. So it needs Linux and an otherwise idle machine.
//
// HOSPITAL_NODE lists the builds of hospital-node to compare, separated by colons. CONSILIUM_PYTHON names a Python with torch and PIL.
func BenchmarkFitStep(b *testing.B) {
	builds := filepath.SplitList(os.Getenv("HOSPITAL_NODE"))
	if len(builds) == 0 {
		b.Skip("HOSPITAL_NODE names no build")
	}

	// The steps of ResNet-18 are whole cycles of the log of sums.
	cnn := fitCase{program: "../examples/programs/fashion/train.py", hospitals: 5, side: 14, batch: 256, warmUp: 3, steps: 150}
	resnet := fitCase{program: "testdata/step/resnet18.py", hospitals: 4, side: 32, batch: 64, warmUp: 3, steps: 16}
	lowRank := resnet
	lowRank.steps = 65
	for _, c := range []struct {
		name string
		fitCase
		keys string
	}{
		{"cnn/bits=32", cnn, ""},
		{"resnet18/bits=32", resnet, ""},
		{"resnet18/bits=8", resnet, "bits = 8"},
		{"resnet18/rank=16", lowRank, "rank = 16"},
	} {
		for _, build := range builds {
			b.Run(c.name+"/"+filepath.Base(build), func(b *testing.B) { c.measureNodes(b, build, c.keys) })
		}
	}
	b.Run("resnet18/ddp", func(b *testing.B) { resnet.measureDDP(b, 0) })
}

// BenchmarkSmallStep is BenchmarkFitStep for 3,115 weights under shamir, where the fixed costs of a round outweigh those of the model.
func BenchmarkSmallStep(b *testing.B) {
	c := fitCase{program: "testdata/step/small.py", scheme: protocol.SchemeShamir, hospitals: 4, side: 14, batch: 64, warmUp: 20, steps: 400}
	for _, build := range filepath.SplitList(os.Getenv("HOSPITAL_NODE")) {
		b.Run(filepath.Base(build), func(b *testing.B) { c.measureNodes(b, build, "") })
	}
	b.Run("ddp", func(b *testing.B) { c.measureDDP(b, 0) })
}

// BenchmarkFitMemory shows whether the peaks of memory grow between steps 200 and 2,000, with low-rank gradients and a log of sums.
func BenchmarkFitMemory(b *testing.B) {
	c := fitCase{program: "testdata/step/perceptron.py", hospitals: 4, side: 14, batch: 64, warmUp: 200, steps: 1800}
	for _, build := range filepath.SplitList(os.Getenv("HOSPITAL_NODE")) {
		b.Run(filepath.Base(build), func(b *testing.B) { c.measureNodes(b, build, "rank = 16") })
	}
}

// fitCase is a training on 3,000 random pictures.
type fitCase struct {
	program       string
	scheme        string // empty: the default
	hospitals     int
	side          int // of a picture; 0: the program has no data
	batch         int
	warmUp, steps int // the first ones start the programs and evaluate the untrained model, and are not measured
	lines         shapedLines
}

const lineSpeed = 1e8 // bit/s

func benchmarkPython() string { return cmp.Or(os.Getenv("CONSILIUM_PYTHON"), "python3") }

// startIn starts a process with one thread for PyTorch, and kills it at the end of the benchmark.
func startIn(b *testing.B, dir string, cmd *exec.Cmd) int {
	cmd.Dir = dir
	cmd.Stderr = os.Stderr
	cmd.Env = append(cmd.Environ(), "OMP_NUM_THREADS=1", "OPENBLAS_NUM_THREADS=1", "PYTHONDONTWRITEBYTECODE=1")
	require.NoError(b, cmd.Start())
	b.Cleanup(func() {
		_ = cmd.Process.Kill()
		_ = cmd.Wait()
	})
	return cmd.Process.Pid
}

func (c fitCase) measureNodes(b *testing.B, build, keys string) {
	dir := b.TempDir()
	members := c.prepare(b, dir, build, keys)
	packed, _ := os.ReadFile(filepath.Join(dir, "program.toml"))
	if strings.Contains(keys, "rank") && !bytes.Contains(packed, []byte("matrices")) {
		b.Skip("this build has no low-rank gradients")
	}

	var watched []stepper
	for i, m := range members {
		run := c.lines.command(i, build, "run", "--quiet", "--serve", "--home", m.Home, "--roster", "roster.toml", "--study", "study.toml", "--exact")
		if c.side > 0 {
			run.Args = append(run.Args, "--data", fmt.Sprint("pictures", i))
		}
		pid := startIn(b, dir, run)
		watched = append(watched, stepper{node: pid, log: filepath.Join(m.Home, "studies", "*", "history.jsonl"), mark: `"train"`})
	}
	c.report(b, watched)
}

// measureDDP runs PyTorch's PowerSGD hook at a rank of compression, or plain all-reduce for 0.
func (c fitCase) measureDDP(b *testing.B, compression int) {
	dir := b.TempDir()

	var watched []stepper
	for rank := range c.hospitals {
		log, err := os.Create(filepath.Join(dir, fmt.Sprint("steps", rank)))
		require.NoError(b, err)
		defer log.Close()

		cmd := c.lines.command(rank, benchmarkPython(), "ddp.py", filepath.Base(c.program), filepath.Join(dir, "rendezvous"))
		for _, argument := range []int{rank, c.hospitals, c.batch, c.side, c.rounds(), compression} {
			cmd.Args = append(cmd.Args, fmt.Sprint(argument))
		}
		cmd.Stdout = log
		watched = append(watched, stepper{python: startIn(b, filepath.Dir(c.program), cmd), log: log.Name(), mark: "step"})
	}
	c.report(b, watched)

	for _, rank := range watched { // a rank that is killed within a step makes the others complain
		rank.after(c.rounds())
	}
}

// rounds leaves some steps after the measured ones, so that no process has ended when its usage is read.
func (c fitCase) rounds() int { return c.warmUp + c.steps + 2 }

// stepper is a hospital's processes, and the file that gets a mark after each of its steps.
type stepper struct {
	node, python int // a node's Python is its child
	log, mark    string
}

// snapshot is what a hospital has used after some steps.
type snapshot struct {
	node, python usage
	loopback     int
	at           time.Time
}

func (s stepper) after(steps int) (_ snapshot, reached bool) {
	reached = awaitLines(cmp.Or(s.node, s.python), s.log, s.mark, steps)
	return snapshot{usageOf(s.node), usageOf(cmp.Or(s.python, childOf(s.node))), loopbackBytes(), time.Now()}, reached
}

// report gives means over the hospitals and the steps, and the largest peaks of memory.
func (c fitCase) report(b *testing.B, hospitals []stepper) {
	var all sync.WaitGroup
	before := make([]snapshot, len(hospitals))
	after := make([]snapshot, len(hospitals))
	for i, s := range hospitals {
		all.Go(func() {
			var reached bool
			before[i], _ = s.after(c.warmUp)
			if after[i], reached = s.after(c.warmUp + c.steps); !reached {
				b.Errorf("hospital %d has ended early", i+1)
			}
		})
	}
	all.Wait()

	metrics := map[string]float64{"ns/op": 0}
	for i, from := range before {
		to := after[i]
		share := 1 / float64(c.steps*len(hospitals))
		if c.lines == "" {
			sent := float64(to.loopback-from.loopback) / float64(len(hospitals)) * share
			metrics["MB-sent"] += sent / 1e6
			metrics["s-to-transmit"] += 8 * sent / lineSpeed
		} else {
			metrics["s-by-the-clock"] += to.at.Sub(from.at).Seconds() * share
		}
		metrics["node-ms"] += (to.node.processor - from.node.processor).Seconds() * 1000 * share
		metrics["python-ms"] += (to.python.processor - from.python.processor).Seconds() * 1000 * share
		metrics["MB-written"] += float64(to.node.written-from.node.written) / 1e6 * share
		metrics["node-MB-peak"] = max(metrics["node-MB-peak"], float64(to.node.peak)/1e6)
		metrics["python-MB-peak"] = max(metrics["python-MB-peak"], float64(to.python.peak)/1e6)
		metrics["MB-growth"] = max(metrics["MB-growth"], float64(to.node.peak-from.node.peak+to.python.peak-from.python.peak)/1e6)
	}
	for unit, value := range metrics {
		b.ReportMetric(value, unit)
	}
}

// prepare writes the pictures, the homes, the roster, the program and the study.
func (c fitCase) prepare(b *testing.B, dir, build, keys string) []rig.Member {
	for name, from := range map[string]string{"train.py": c.program, "dictionary.toml": "../examples/programs/fashion/dictionary.toml"} {
		content, err := os.ReadFile(from)
		require.NoError(b, err)
		require.NoError(b, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}

	const patientDeadlines = "[deadlines]\ncommit = 3000\ndeal = 3000\nattest = 3000\nview = 500\n" // leave nobody out of a sum
	study := fmt.Sprintf("name = \"bench\"\nrounds = %d\n%s[program]\nfile = \"program.toml\"\n"+
		"batch = %d\n%s\n", c.rounds(), patientDeadlines, c.batch, keys)
	if c.scheme != "" {
		study = fmt.Sprintf("scheme = %q\n%s", c.scheme, study)
	}
	check := exec.Command(build, "program", "check")
	if c.side > 0 {
		c.writePictures(b, dir)
		study = "dictionary = \"dictionary.toml\"\n" + study
		check.Args = append(check.Args, "--table", "pictures0", "--dictionary", "dictionary.toml")
	}
	require.NoError(b, os.WriteFile(filepath.Join(dir, "study.toml"), []byte(study), 0o600))

	check.Args = append(check.Args, "--", benchmarkPython(), "train.py")
	check.Dir = dir
	if out, err := check.CombinedOutput(); err != nil {
		b.Fatalf("program check: %v\n%s", err, out)
	}
	return benchmarkFederation(b, dir, c.hospitals, c.lines)
}

func (c fitCase) writePictures(b *testing.B, dir string) {
	classes := []string{"bag", "boot", "coat", "dress", "pullover", "sandal", "shirt", "sneaker", "t-shirt", "trouser"}
	random := rand.NewChaCha8([32]byte{})

	for i := range 3000 {
		picture := image.NewGray(image.Rect(0, 0, c.side, c.side))
		file := &bytes.Buffer{}
		_, _ = random.Read(picture.Pix) // it never fails
		require.NoError(b, png.Encode(file, picture))

		folder := filepath.Join(dir, fmt.Sprint("pictures", i%c.hospitals), classes[i/c.hospitals%len(classes)])
		require.NoError(b, os.MkdirAll(folder, 0o700))
		require.NoError(b, os.WriteFile(filepath.Join(folder, fmt.Sprint(i, ".png")), file.Bytes(), 0o600))
	}
}

// benchmarkFederation writes the homes and the roster of hospitals that tolerate the most dropouts.
func benchmarkFederation(b *testing.B, dir string, hospitals int, lines shapedLines) []rig.Member {
	free, err := rig.FreePorts(hospitals)
	require.NoError(b, err)

	var settings []node.Settings
	for i, port := range free {
		both := node.BothKinds([]string{fmt.Sprintf("/ip4/%s/udp/%d/quic-v1", lines.address(i), port)}) // as `init` makes them
		settings = append(settings, node.Settings{Name: fmt.Sprint("h", i), Listen: both, Addresses: both, Program: benchmarkPython()})
	}
	members, err := rig.MakeHomes(dir, settings)
	require.NoError(b, err)

	t := protocol.Thresholds{Parties: hospitals, Dropouts: protocol.MostDropouts(hospitals, 0)}
	roster, err := rig.SignedRoster("bench", members, t, nil)
	require.NoError(b, err)
	text, err := roster.Encode()
	require.NoError(b, err)
	require.NoError(b, os.WriteFile(filepath.Join(dir, "roster.toml"), text, 0o600))
	return members
}
