//go:build linux

// Scale measures what real nodes cost on one machine: it founds a federation by invitations, leaves it idle, has a small network
// approved and trained, and prints the processor time, packets and memory of each stage. It is run by hand, on a quiet machine:
//
//	go build -o hospital-node ./cmd/hospital-node
//	go run ./testnet/scale -nodes 100 -kill 10 ./hospital-node
//	go run ./testnet/scale -nodes 16 ./hospital-node ./baseline
//
// It drives the nodes through their commands and API, so a baseline may be another release. The exit code is 1 if a run fails, and
// 2 for wrong arguments. A missed target is marked in the table.
package main

import (
	"context"
	"errors"
	"flag"
	"fmt"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime"
	"syscall"
	"time"
)

// options are the flags.
type options struct {
	nodes    int
	rounds   int
	kill     int
	idle     time.Duration
	timeout  time.Duration
	study    string
	keep     bool
	isolated bool
}

func main() {
	runtime.LockOSThread() // the kernel kills the nodes when the thread that started them ends

	var o options
	flag.IntVar(&o.nodes, "nodes", 16, "number of nodes")
	flag.IntVar(&o.rounds, "rounds", 0, "rounds of training (default: 8, and more among few nodes)")
	flag.IntVar(&o.kill, "kill", 0, "kill so many nodes during a second training, restart them, and compare all models")
	flag.DurationVar(&o.idle, "idle", 30*time.Second, "how long to measure idle nodes")
	flag.DurationVar(&o.timeout, "timeout", 30*time.Minute, "limit for each program's run")
	flag.StringVar(&o.study, "study", "", "further lines of the study, such as 'scheme = \"masked\"'")
	flag.BoolVar(&o.keep, "keep", false, "keep the homes and logs, as after a failure")
	flag.BoolVar(&o.isolated, "isolated", false, "this process has a network namespace of its own already")
	flag.Parse()

	if flag.NArg() == 0 || o.nodes < 3 || o.kill < 0 || 2*o.kill >= o.nodes || o.idle <= 0 || o.rounds != 0 && o.rounds < minRounds {
		fmt.Fprintf(os.Stderr, "usage: scale [FLAGS] PROGRAM [BASELINE], with at least 3 nodes and %d rounds, and only a minority killed\n",
			minRounds)
		flag.PrintDefaults()
		os.Exit(2)
	}
	if o.rounds == 0 {
		o.rounds = max(8, 200/o.nodes)
	}
	if !o.isolated {
		fmt.Fprintln(os.Stderr, "Packets are not counted, for lack of a network namespace:", isolate())
	}

	if err := compare(o, flag.Args()); err != nil {
		fmt.Fprintln(os.Stderr, "scale:", err)
		os.Exit(1)
	}
}

// isolate executes this program again in a new network namespace, whose loopback interface carries only the nodes' packets and has
// Ethernet's MTU. It returns only if that is impossible.
func isolate() error {
	self, err := os.Executable()
	if err != nil {
		return err
	}
	unshare, err := exec.LookPath("unshare")
	if err != nil {
		return err
	}

	inside := []string{"--net", "--map-root-user", "sh", "-c", `ip link set lo up mtu 1500 && exec "$@"`, "sh"}
	if output, err := exec.Command(unshare, append(inside, "true")...).CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, output)
	}
	args := append(append([]string{unshare}, inside...), self, "-isolated")
	return syscall.Exec(unshare, append(args, os.Args[1:]...), os.Environ())
}

// compare measures the programs one after the other, and prints their figures side by side, even if a run fails.
func compare(o options, programs []string) error {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM)
	defer stop()

	var columns []figures
	var errs []error
	for _, program := range programs {
		fmt.Printf("%d nodes of %s\n", o.nodes, program)
		measured := figures{}
		if err := measure(ctx, o, program, measured); err != nil {
			errs = append(errs, fmt.Errorf("%s: %w", program, err))
		}
		columns = append(columns, measured)
	}
	return errors.Join(append(errs, printTable(programs, columns))...)
}

// measure takes one program through all stages, in a temporary folder.
func measure(ctx context.Context, o options, program string, measured figures) error {
	ctx, cancel := context.WithTimeout(ctx, o.timeout)
	defer cancel()

	program, err := filepath.Abs(program)
	if err != nil {
		return err
	}
	dir, err := os.MkdirTemp("", "scale")
	if err != nil {
		return err
	}

	b := &benchmark{options: o, federation: &federation{program: program, dir: dir}, measured: measured}
	err = b.run(ctx)
	for _, n := range b.members {
		n.kill()
	}

	if err != nil || o.keep {
		fmt.Println("  the homes and logs are in", dir)
		return err
	}
	return os.RemoveAll(dir)
}
