// Command gate turns the events of `go test -json` into what go test prints without -v, and records how long each test took:
//
//	go test ./... -json | go run ./internal/test/gate [-skipped] [-times FILE] [-deferred FILE]
//
// The verdict is the exit code of go test, so the pipeline needs pipefail.
package main

import (
	"bufio"
	"encoding/json"
	"flag"
	"fmt"
	"io"
	"log"
	"maps"
	"os"
	"regexp"
	"slices"
	"strings"

	"consilium/internal/test/long"
)

func main() {
	log.SetFlags(0)
	skipped := flag.Bool("skipped", false, "print the tests that were skipped, with their reasons")
	times := flag.String("times", os.DevNull, "append the seconds, the package and the name of each test to this `file`")
	deferred := flag.String("deferred", os.DevNull, "append packages and patterns of the tests that did not run in full to this `file`")
	flag.Parse()

	c := condenser{out: os.Stdout, times: mustAppendTo(*times), deferred: mustAppendTo(*deferred), printsSkipped: *skipped}
	if err := c.read(os.Stdin); err != nil {
		log.Fatal(err)
	}
}

func mustAppendTo(name string) *os.File {
	file, err := os.OpenFile(name, os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o644)
	if err != nil {
		log.Fatal(err)
	}
	return file
}

// event is a line of go test -json: see go doc cmd/test2json.
type event struct {
	Action, Package, Test, Output string
	Elapsed                       float64
	Key                           string // of an attribute
}

// condenser prints each package when it ends, so that the output of packages is not interleaved.
type condenser struct {
	out, times, deferred io.Writer
	printsSkipped        bool
	running              map[string]*packageRun
}

// packageRun is the output of one package so far.
type packageRun struct {
	logs     map[string][]string // of the tests that have not ended
	parallel map[string]bool
	excused  map[string]bool
	deferred []string // the top-level tests that were skipped or shortened, wholly or in part
	reported []string // the tests that have failed or, on request, were skipped, with their logs
	other    []string // what no test has logged, such as a panic and the last line
}

var (
	framing = regexp.MustCompile(`^(=== [A-Z]+ | *--- (PASS|FAIL|SKIP): )`)
	logged  = regexp.MustCompile(`^( {4}[^ -]| {8})`) // a line of t.Log or t.Output, or its continuation
)

func (c *condenser) read(events io.Reader) error {
	c.running = map[string]*packageRun{}
	lines := bufio.NewScanner(events)
	lines.Buffer(nil, 1<<26)
	for lines.Scan() {
		var e event
		switch err := json.Unmarshal(lines.Bytes(), &e); {
		case err != nil:
			fmt.Fprintln(c.out, lines.Text())
		case e.Package == "": // the compiler's or vet's
			fmt.Fprint(c.out, e.Output)
		default:
			c.handle(e)
		}
	}

	// Packages are left if go test was killed.
	for _, name := range slices.Sorted(maps.Keys(c.running)) {
		c.endPackage(event{Action: "fail", Package: name})
	}
	return lines.Err()
}

func (c *condenser) handle(e event) {
	run := c.running[e.Package]
	if run == nil {
		run = &packageRun{logs: map[string][]string{}, parallel: map[string]bool{}, excused: map[string]bool{}}
		c.running[e.Package] = run
	}

	switch e.Action {
	case "pause":
		run.parallel[e.Test] = true
	case "attr":
		switch e.Key {
		case long.Deferred:
			run.deferTest(e.Test)
		case long.Excused:
			run.excused[e.Test] = true
		}
	case "output":
		if e.Test != "" && logged.MatchString(e.Output) || run.endsMidLine(e.Test) {
			run.logs[e.Test] = append(run.logs[e.Test], e.Output)
		} else if !framing.MatchString(e.Output) {
			run.other = append(run.other, e.Output)
		}
	case "pass", "fail", "skip":
		if e.Test == "" {
			c.endPackage(e)
		} else {
			c.endTest(run, e)
		}
	}
}

// endsMidLine reports whether a test's log ends within a line. go test splits long lines among several events.
func (run *packageRun) endsMidLine(test string) bool {
	lines := run.logs[test]
	return len(lines) > 0 && !strings.HasSuffix(lines[len(lines)-1], "\n")
}

func (run *packageRun) deferTest(test string) {
	top, _, _ := strings.Cut(test, "/")
	if !slices.Contains(run.deferred, top) {
		run.deferred = append(run.deferred, top)
	}
}

func (c *condenser) endTest(run *packageRun, e event) {
	verdict := e.Action
	switch {
	case e.Action == "skip" && run.excused[e.Test]:
		verdict = long.Excused
	case e.Action == "skip":
		run.deferTest(e.Test)
	}

	if e.Action == "fail" || e.Action == "skip" && c.printsSkipped {
		run.reported = append(run.reported, fmt.Sprintf("--- %s: %s (%.2fs)\n", strings.ToUpper(verdict), e.Test, e.Elapsed))
		run.reported = append(run.reported, run.logs[e.Test]...)
	}
	delete(run.logs, e.Test)

	// A test's time includes that of its subtests, unless they are parallel.
	if e.Elapsed > 0 && (!strings.Contains(e.Test, "/") || run.parallel[e.Test]) {
		fmt.Fprintf(c.times, "%.2f %s %s\n", e.Elapsed, e.Package, e.Test)
	}
}

func (c *condenser) endPackage(e event) {
	run := c.running[e.Package]
	delete(c.running, e.Package)

	switch {
	case e.Action == "fail": // it may have ended before some of its tests began
		fmt.Fprintf(c.deferred, "%s .\n", e.Package)
	case len(run.deferred) > 0:
		fmt.Fprintf(c.deferred, "%s ^(%s)$\n", e.Package, strings.Join(run.deferred, "|"))
	}

	lines := run.reported
	if e.Action == "fail" {
		for _, test := range slices.Sorted(maps.Keys(run.logs)) {
			lines = append(append(lines, "--- UNFINISHED: "+test+"\n"), run.logs[test]...)
		}
		lines = append(lines, run.other...)
	} else if len(run.other) > 0 {
		lines = append(lines, run.other[len(run.other)-1]) // "ok", or "?" for a package without tests
	}
	fmt.Fprint(c.out, strings.Join(lines, ""))
}
