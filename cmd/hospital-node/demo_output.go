package main

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync/atomic"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/internal/testnet/rehearsal"
)

// programOutput leads a person to what the programs of a rehearsal have printed.
type programOutput struct {
	app    *cli.App
	exists atomic.Bool
}

// show is a [rehearsal.Output]. With --verbose it prints the text, with the hospital's name on each line.
func (o *programOutput) show(hospital, text string) {
	o.exists.Store(true)
	if !o.app.Verbose {
		return
	}

	var lines []string
	for line := range strings.Lines(text) {
		lines = append(lines, fmt.Sprintf("%s | %s", hospital, words.Printable(strings.TrimRight(line, "\r\n"))))
	}
	o.app.Screen().Note(strings.Join(lines, "\n"))
}

// printWhereItIs prints one line, if a program has printed anything that the person has not seen.
func (o *programOutput) printWhereItIs(d *design) {
	folder := d.out
	if d.command == sweepCommand {
		folder = filepath.Join(folder, "runs", "RUN")
	}

	switch {
	case !o.exists.Load() || o.app.Verbose:
	case d.out == "":
		o.app.Progressf("The program has printed something: --verbose shows it, and --out DIR keeps it.")
	default:
		o.app.Progressf("What the program has printed is in %s.", filepath.Join(folder, "HOSPITAL", rehearsal.OutputFile))
	}
}
