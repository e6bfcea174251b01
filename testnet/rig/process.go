package rig

import (
	"encoding/json"
	"fmt"
	"net"
	"os"
	"os/exec"
	"runtime"
	"slices"
	"strings"
	"sync"
	"syscall"
	"time"
)

// ExitTimeout is how long a process may take to shut down before it is killed.
const ExitTimeout = 5 * time.Second

const (
	controlFD   = 3 // of a process's end of the socket
	quotedLines = 8 // lines of a failed process's log
)

// Process is a running hospital-node with the testnet's end of its control socket. It never outlives this process.
type Process struct {
	Cmd   *exec.Cmd
	conn  net.Conn
	write sync.Mutex
	Done  chan struct{} // closed when it has ended
	err   error         // of its exit; valid once Done is closed
}

// Start starts `hospital-node run` with its output in a log file, and passes its messages to handle one at a time.
func (p *Process) Start(program, log string, handle func(Message), args ...string) error {
	started := make(chan error, 1)
	p.Done = make(chan struct{})
	go func() {
		// The kernel kills the process when the thread that started it ends.
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		defer close(p.Done)
		file, err := os.OpenFile(log, os.O_APPEND|os.O_CREATE|os.O_WRONLY, 0o600)
		if err == nil {
			defer file.Close()
			err = p.launch(program, file, args)
		}
		started <- err
		if err != nil {
			return
		}
		messages := json.NewDecoder(p.conn)
		for {
			var m Message
			if messages.Decode(&m) != nil {
				break
			}
			handle(m)
		}
		p.conn.Close()
		p.err = p.Cmd.Wait()
	}()
	return <-started
}

func (p *Process) launch(program string, log *os.File, args []string) error {
	ours, theirs, err := socketPair()
	if err != nil {
		return err
	}
	defer theirs.Close()

	p.conn = ours
	p.Cmd = exec.Command(program, append([]string{"run", "--control", fmt.Sprint(controlFD)}, args...)...)
	p.Cmd.Env = Environment()
	p.Cmd.Stdout = log
	p.Cmd.Stderr = log
	p.Cmd.ExtraFiles = []*os.File{theirs} // becomes controlFD
	p.Cmd.SysProcAttr = processAttributes()
	if err := p.Cmd.Start(); err != nil {
		ours.Close()
		return err
	}
	return nil
}

// Running reports whether the process has not yet exited.
func (p *Process) Running() bool {
	select {
	case <-p.Done:
		return false
	default:
		return true
	}
}

// Send ignores errors, because the reading side notices when the process is gone.
func (p *Process) Send(o Order) {
	p.write.Lock()
	defer p.write.Unlock()
	_ = json.NewEncoder(p.conn).Encode(o)
}

// Signal sends a signal, if the process still exists.
func (p *Process) Signal(s syscall.Signal) { _ = p.Cmd.Process.Signal(s) }

// Freeze suspends or resumes the whole process.
func (p *Process) Freeze(frozen bool) {
	if frozen {
		p.Signal(syscall.SIGSTOP)
	} else {
		p.Signal(syscall.SIGCONT)
	}
}

// Await waits for the process to exit, and kills it after the timeout.
func (p *Process) Await(timeout time.Duration) {
	select {
	case <-p.Done:
	case <-time.After(timeout):
		p.Signal(syscall.SIGKILL)
		<-p.Done
	}
}

// killedBy returns the signal that ended the process, or −1.
func (p *Process) killedBy() syscall.Signal {
	if status, ok := p.Cmd.ProcessState.Sys().(syscall.WaitStatus); ok && status.Signaled() {
		return status.Signal()
	}
	return -1
}

// Environment returns this process's environment without the settings of hospital-node, which are not meant for its children.
func Environment() []string {
	return slices.DeleteFunc(os.Environ(), func(variable string) bool { return strings.HasPrefix(variable, "HOSPITAL_NODE_") })
}

// socketPair returns a connected pair: one end for this process, and one for a child to inherit.
func socketPair() (ours net.Conn, theirs *os.File, err error) {
	// No process may be forked before both ends are marked close-on-exec, or it would inherit them.
	syscall.ForkLock.RLock()
	ends, err := syscall.Socketpair(syscall.AF_UNIX, syscall.SOCK_STREAM, 0)
	if err == nil {
		syscall.CloseOnExec(ends[0])
		syscall.CloseOnExec(ends[1])
	}

	syscall.ForkLock.RUnlock()
	if err != nil {
		return nil, nil, err
	}

	file := os.NewFile(uintptr(ends[0]), "control")
	defer file.Close() // FileConn has a copy
	theirs = os.NewFile(uintptr(ends[1]), "control")
	if ours, err = net.FileConn(file); err != nil {
		theirs.Close()
	}
	return ours, theirs, err
}

// LastLines quotes the end of a log, as a suffix for an error message.
func LastLines(file string) string {
	text, err := os.ReadFile(file)
	if err != nil {
		return ""
	}
	lines := strings.Split(strings.TrimSpace(string(text)), "\n")
	return "; its last words:\n  " + strings.Join(lines[max(0, len(lines)-quotedLines):], "\n  ")
}
