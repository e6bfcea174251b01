package nodecmd

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"
	"syscall"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node"
	"consilium/paillier"
)

// minOpenFiles is the limit on open files below which doctor reports a problem. Connections and the store's files count towards it.
const minOpenFiles = 256

// examineMachine checks the disk and the limits, and adds what is wrong with the home. The limit on open files is that of this
// command: a service manager may give the node another one.
func (r *doctorReport) examineMachine(home string, wrong []string) {
	r.Problems = append(r.Problems, wrong...)
	r.examineKernel()
	r.DiskFree, r.FreeFiles, _, _ = node.Disk(home)
	if err := node.CanWrite(home); err != nil && !slices.Contains(r.Problems, err.Error()) {
		r.Problems = append(r.Problems, err.Error())
	}

	var files syscall.Rlimit
	if err := syscall.Getrlimit(syscall.RLIMIT_NOFILE, &files); err == nil {
		r.OpenFiles = uint64(files.Cur)
		if r.OpenFiles < minOpenFiles {
			r.Problems = append(r.Problems, fmt.Sprintf("a process may open only %d files: raise that to 1024 (ulimit -n)", r.OpenFiles))
		}
	}
}

// examineKernel names the kernel of Paillier's arithmetic, and notes a choice that has no effect.
func (r *doctorReport) examineKernel() {
	r.Kernel = paillier.Kernel()
	if wanted := os.Getenv("CONSILIUM_KERNEL"); wanted != "" && wanted != r.Kernel {
		r.Notes = append(r.Notes, fmt.Sprintf("CONSILIUM_KERNEL=%s is ignored, because no such kernel is available here. Paillier uses %s.",
			wanted, r.Kernel))
	}
}

// print writes the report for people, with the problems first.
func (r *doctorReport) print(a *cli.App) {
	switch {
	case len(r.Problems) > 0:
		a.Printf("%s of %s has a problem:\n  %s\n", r.Name, r.Federation, strings.Join(r.Problems, "\n  "))
	case r.isLeftOut:
		a.Printf("%s of %s works, but is being left out of the sums.\n", r.Name, r.Federation)
	case r.testKey:
		a.Printf("%s of %s works, but its scheme paillier is unfit for real patients.\n", r.Name, r.Federation)
	default:
		a.Printf("All is well with %s of %s.\n", r.Name, r.Federation)
	}
	for _, note := range r.Notes {
		a.Printf("Note: %s\n", note)
	}

	running := "no node runs here now"
	if r.Running {
		running = "its node runs"
	}
	a.Printf("\n%-12s %s\n", r.Name, running)
	for _, h := range r.Hospitals {
		state := "connected"
		switch {
		case !h.Connected:
			state = "cannot be reached"
		case h.Why != "":
			state = "connected; it " + h.Why
		case !r.Running:
			state = "answers"
		}
		if h.ClockAhead != nil && describeClockSkew(*h.ClockAhead) != "" {
			state += fmt.Sprintf("; its clock is %s this one", describeClockSkew(*h.ClockAhead))
		}
		a.Printf("%-12s %s\n", h.Name, state)
	}

	if r.quorum != "" {
		a.Printf("\n%s\n\n", r.quorum)
	}
	if r.Table != "" {
		a.Printf("%-12s %s\n", "table", r.Table)
	}
	a.Printf("%-12s %.1f GB free\n%-12s %d\n", "disk", float64(r.DiskFree)/1e9, "open files", r.OpenFiles)
	a.Printf("%-12s kernel %s\n", "Paillier", r.Kernel)

	heading := "Settings that are not defaults (--verbose lists all)"
	if a.Verbose {
		heading = "Settings, and where they come from"
	}
	a.Printf("\n%s:\n", heading)
	for _, s := range r.Settings {
		if a.Verbose || s.Origin != originDefault {
			a.Printf("  %-10s %s  (%s)\n", s.Name, cmp.Or(s.Value, "none"), s.Origin)
		}
	}
}
