package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node/trainer/lastrun"
	"consilium/testnet/rehearsal"
)

// programOutput leads a person to what the programs of a rehearsal have printed.
type programOutput struct {
	app    *cli.App
	exists atomic.Bool

	described sync.Once
	leftOut   sync.Once
	hasRun    atomic.Bool            // a script has had its last run
	failure   atomic.Pointer[string] // of the first such run that has failed
}

// Read implements [rehearsal.Script]. All runs of a sweep have the same script.
func (o *programOutput) Read(description string) {
	o.described.Do(func() { o.app.Progressf("%s", description) })
}

// Ran implements [rehearsal.Script].
func (o *programOutput) Ran(failure string) {
	o.hasRun.Store(true)
	if failure != "" {
		o.failure.CompareAndSwap(nil, &failure)
	}
}

// show is a [rehearsal.Output]. With --verbose it prints the text, with the hospital's name on each line.
func (o *programOutput) show(hospital, text string) {
	o.exists.Store(true)
	if !o.app.Verbose {
		o.showLeftOut(hospital, text)
		return
	}

	var lines []string
	for line := range strings.Lines(text) {
		lines = append(lines, fmt.Sprintf("%s | %s", hospital, words.Printable(strings.TrimRight(line, "\r\n"))))
	}
	o.app.Screen().Note(strings.Join(lines, "\n"))
}

// leftOutPrefix begins the line in which the Python library logs a Dataset's error.
const leftOutPrefix = "consilium: an example is left out, because it cannot be read: "

// showLeftOut prints the first error of a Dataset. A training goes on without such examples, although the cause may be the script's.
func (o *programOutput) showLeftOut(hospital, text string) {
	if _, rest, found := strings.Cut(text, leftOutPrefix); found {
		cause, _, _ := strings.Cut(rest, "\n")
		o.leftOut.Do(func() {
			o.app.Warnf("%s left out an example, because its Dataset raised %s", hospital, words.Printable(cause))
		})
	}
}

// printWhereItIs says where a script's files are, and any output that the person has not seen.
func (o *programOutput) printWhereItIs(d *design) {
	folder := d.out
	if d.isSwept {
		folder = filepath.Join(folder, "runs", "RUN")
	}

	failure := o.failure.Load()
	if failure != nil {
		o.app.Warnf("%s", *failure)
	}

	switch own := filepath.Join(folder, "HOSPITAL"); {
	case failure != nil && d.out == "":
	case failure != nil:
		o.app.Progressf("Each hospital's output is in %s.", filepath.Join(own, lastrun.OutputFile))
	case o.hasRun.Load() && d.out == "":
		o.app.Progressf("Each hospital has run the script's lines after consilium.fit: --out DIR keeps their files and their output.")
	case o.hasRun.Load():
		o.app.Progressf("Each hospital has run the script's lines after consilium.fit, on its own patients.\n"+
			"Its files are in %s, and its output is in %s.", filepath.Join(own, lastrun.FilesFolder), filepath.Join(own, lastrun.OutputFile))
	case !o.exists.Load() || o.app.Verbose:
	case d.out == "":
		o.app.Progressf("The program has printed something: --verbose shows it, and --out DIR keeps it.")
	default:
		o.app.Progressf("What the program has printed is in %s.", filepath.Join(own, rehearsal.OutputFile))
	}
}
