package notify

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"time"
)

const (
	commandTimeout = time.Minute
	maxOutput      = 300 // bytes that an error quotes
)

// RunCommand runs the setting notify in a shell, with the names of the events in CONSILIUM_EVENT. The message is its standard input, so
// that no text of another hospital reaches the shell. A command that hangs is killed together with its children.
func RunCommand(ctx context.Context, command, events, message string) error {
	ctx, cancel := context.WithTimeout(ctx, commandTimeout)
	defer cancel()

	var output head
	run := exec.CommandContext(ctx, "sh", "-c", command)
	run.Env = append(os.Environ(), "CONSILIUM_EVENT="+events)
	run.Stdin = strings.NewReader(message)
	run.Stdout = &output
	run.Stderr = &output
	run.SysProcAttr = &syscall.SysProcAttr{Setpgid: true}
	run.Cancel = func() error { return syscall.Kill(-run.Process.Pid, syscall.SIGKILL) }
	run.WaitDelay = time.Second

	switch err := run.Run(); {
	case err == nil || errors.Is(err, exec.ErrWaitDelay): // it has succeeded, and left a child in the background
		return nil
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return fmt.Errorf("it has not ended within a minute; its output: %q", output)
	default:
		return fmt.Errorf("%w; its output: %q", err, output)
	}
}

// head keeps the first maxOutput bytes that are written to it.
type head []byte

func (h *head) Write(data []byte) (int, error) {
	*h = append(*h, data[:min(len(data), maxOutput-len(*h))]...)
	return len(data), nil
}
