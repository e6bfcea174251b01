//go:build linux

package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sync/errgroup"

	"consilium/internal/base/clock"
	"consilium/testnet/rig"
)

const (
	maxCommands  = 3 // at a time
	pollInterval = time.Second
	patients     = 120 // at each hospital
)

// federation is the homes and processes of one run.
type federation struct {
	program string
	dir     string
	members []*member // the founder first
}

// member is a hospital. Its home is the folder of its name.
type member struct {
	name    string
	address string
	process *os.Process // nil before the first start
	exited  chan struct{}
}

// kill ends the member's node without warning, if it runs.
func (m *member) kill() {
	if m.process != nil {
		_ = m.process.Kill() // fails only if it has exited
		<-m.exited
		m.process = nil
	}
}

// homeFlags returns the flags with which a member founds or joins.
func (m *member) homeFlags() []string {
	return []string{"--data", m.name + ".csv", "--address", m.address}
}

// addMember prepares a home with a port for its page, and a table of synthetic patients.
func (f *federation) addMember() error {
	free, err := rig.FreePorts(2)
	if err != nil {
		return err
	}
	m := &member{name: fmt.Sprintf("h%03d", len(f.members)+1), address: fmt.Sprintf("127.0.0.1:%d", free[0])}
	f.members = append(f.members, m)

	table := "age,ill\n"
	for row := range patients {
		age := 25 + (row*13+len(f.members)*5)%60
		ill := "no"
		if age+row*17%50 > 80 {
			ill = "yes"
		}
		table += fmt.Sprintf("%d,%s\n", age, ill)
	}

	if err := os.Mkdir(filepath.Join(f.dir, m.name), 0o700); err != nil {
		return err
	}
	return errors.Join(f.write(m.name+".csv", table), f.write(m.name+"/config.toml", fmt.Sprintf("page = \"127.0.0.1:%d\"\n", free[1])))
}

func (f *federation) write(name, text string) error {
	return os.WriteFile(filepath.Join(f.dir, name), []byte(text), 0o600)
}

// start starts a member's node. It must be called from the main goroutine, whose thread lives as long as this process.
func (f *federation) start(m *member) error {
	log, err := os.OpenFile(filepath.Join(f.dir, m.name+".log"), os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	defer log.Close()

	node := exec.Command(f.program, "run", "--home", m.name)
	node.Dir = f.dir
	node.Env = rig.Environment()
	node.Stdout = log
	node.Stderr = log
	node.SysProcAttr = &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	if err := node.Start(); err != nil {
		return err
	}

	exited := make(chan struct{})
	m.process = node.Process
	m.exited = exited
	go func() {
		defer close(exited)
		_ = node.Wait() // await reports a node that has exited
	}()
	return nil
}

// command runs a command on a member's home, answers yes to any question, and returns the output.
func (f *federation) command(ctx context.Context, m *member, args ...string) (string, error) {
	var stderr bytes.Buffer
	cmd := exec.CommandContext(ctx, f.program, append(args, "--home", m.name)...)
	cmd.Dir = f.dir
	cmd.Env = rig.Environment()
	cmd.Stdin = strings.NewReader("y\n")
	cmd.Stderr = &stderr

	output, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s at %s: %w: %s", args[0], m.name, err, bytes.TrimSpace(stderr.Bytes()))
	}
	return string(output), nil
}

// retry repeats a command until it succeeds, which most do only once some news has reached the node.
func (f *federation) retry(ctx context.Context, m *member, args ...string) (output string, err error) {
	err = f.await(ctx, pollInterval, func() (err error) {
		output, err = f.command(ctx, m, args...)
		return err
	})
	return output, err
}

// retryAt is retry for several members.
func (f *federation) retryAt(ctx context.Context, members []*member, args ...string) error {
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxCommands)
	for _, m := range members {
		group.Go(func() error {
			_, err := f.retry(ctx, m, args[:len(args):len(args)]...)
			return err
		})
	}
	return group.Wait()
}

// await calls check until it returns nil. It gives up when a node exits or ctx ends, and then quotes check's last error.
func (f *federation) await(ctx context.Context, interval time.Duration, check func() error) error {
	for {
		err := check()
		if err == nil {
			return nil
		}

		for _, m := range f.members {
			select {
			case <-m.exited:
				if m.process != nil {
					return fmt.Errorf("%s has exited%s", m.name, rig.LastLines(filepath.Join(f.dir, m.name+".log")))
				}
			default:
			}
		}

		if !clock.Sleep(ctx, interval) {
			return fmt.Errorf("%w: %w", context.Cause(ctx), err)
		}
	}
}

// connected returns the names that a member's status lists as connected.
func (f *federation) connected(m *member) ([]string, error) {
	data, err := os.ReadFile(filepath.Join(f.dir, m.name, "status.json"))
	if err != nil {
		return nil, err
	}

	var status struct{ Connected []string }
	err = json.Unmarshal(data, &status)
	return status.Connected, err
}

// checkConnected returns an error unless a member's node is connected to all others.
func (f *federation) checkConnected(m *member) error {
	names, err := f.connected(m)
	if err == nil && len(names) < len(f.members)-1 {
		err = fmt.Errorf("%s has only %d connections", m.name, len(names))
	}
	return err
}

// trainingRounds returns the number of hospitals in each round of training that the founder has finished, by the study's folder.
func (f *federation) trainingRounds() map[string][]int {
	sizes := map[string][]int{}
	files, _ := filepath.Glob(filepath.Join(f.dir, f.members[0].name, "studies", "*", "history.jsonl"))
	for _, file := range files {
		data, _ := os.ReadFile(file)
		for line := range bytes.Lines(data) {
			var round struct {
				Step     string
				Included []json.RawMessage
			}
			// The last line may still be incomplete.
			if json.Unmarshal(line, &round) == nil && round.Step == "train" && len(round.Included) > 0 {
				sizes[filepath.Dir(file)] = append(sizes[filepath.Dir(file)], len(round.Included))
			}
		}
	}
	return sizes
}
