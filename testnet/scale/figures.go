//go:build linux

package main

import (
	"fmt"
	"os"
	"path/filepath"
	"text/tabwriter"
)

// figure is a row of the table.
type figure struct {
	label  string
	target float64 // the most that it should be among 100 nodes; 0 if there is none
}

var (
	idleLoad      = figure{"idle, % of a core", 0.5}
	idlePackets   = figure{"idle, packets a second", 15}
	roundTime     = figure{"a small round, processor ms", 200}
	roundPackets  = figure{"a small round, packets", 0}
	roundDuration = figure{"a small round, seconds by the clock", 0}
	smallestSum   = figure{"fewest hospitals in a sum", 0}
	approvingTime = figure{"proposing and approving, processor ms", 220}
	foundingTime  = figure{"founding, processor s", 1.5}
	founderTime   = figure{"the same at the founder", 0}
	memory        = figure{"private memory, MB", 70}

	medianDetection = figure{"all killed nodes are missed after, median s", 10}
	lastDetection   = figure{"the same at the slowest survivor", 10}

	rows = []figure{
		idleLoad, idlePackets, roundTime, roundPackets, roundDuration, smallestSum, approvingTime, foundingTime, founderTime, memory,
		medianDetection, lastDetection,
	}
)

// figures are the results of one run. A run that has failed lacks some.
type figures map[figure]float64

// printTable prints a column for each program, and marks with ! the figures that exceed their targets.
func printTable(programs []string, columns []figures) error {
	w := tabwriter.NewWriter(os.Stdout, 0, 0, 3, ' ', 0)
	fmt.Fprint(w, "\nfor each node\t")
	for _, program := range programs {
		fmt.Fprint(w, filepath.Base(program), "\t")
	}
	fmt.Fprintln(w, "target among 100")

	for _, row := range rows {
		fmt.Fprint(w, row.label, "\t")
		for _, column := range columns {
			switch value, measured := column[row]; {
			case !measured:
				fmt.Fprint(w, "-\t")
			case row.target > 0 && value > row.target:
				fmt.Fprintf(w, "%.2f !\t", value)
			default:
				fmt.Fprintf(w, "%.2f\t", value)
			}
		}
		if row.target > 0 {
			fmt.Fprint(w, row.target)
		}
		fmt.Fprintln(w)
	}
	return w.Flush()
}
