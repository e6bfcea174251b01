package main

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"unsafe"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// runAtTerminal is [workspace.run] on a pseudo-terminal, at which an answer has been typed.
func (w *workspace) runAtTerminal(code int, line, answer string) string {
	w.t.Helper()
	master, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	require.NoError(w.t, err)
	defer master.Close()

	var unlocked, number uint32
	size := [4]uint16{50, 500} // rows and columns, so that no line is wrapped
	for request, argument := range map[uintptr]unsafe.Pointer{
		syscall.TIOCSPTLCK: unsafe.Pointer(&unlocked), syscall.TIOCGPTN: unsafe.Pointer(&number), syscall.TIOCSWINSZ: unsafe.Pointer(&size),
	} {
		if _, _, errno := syscall.Syscall(syscall.SYS_IOCTL, master.Fd(), request, uintptr(argument)); errno != 0 {
			w.t.Fatal(errno)
		}
	}
	terminal, err := os.OpenFile(fmt.Sprint("/dev/pts/", number), os.O_RDWR|syscall.O_NOCTTY, 0)
	require.NoError(w.t, err)

	cmd := exec.CommandContext(w.t.Context(), w.program, words.SplitCommand(line)...)
	cmd.Dir = w.dir
	cmd.Env = append(os.Environ(), "TERM=xterm", "NO_COLOR=1")
	cmd.Stdin, cmd.Stdout, cmd.Stderr = terminal, terminal, terminal
	require.NoError(w.t, cmd.Start())
	terminal.Close()
	_, err = master.WriteString(answer + "\n")
	require.NoError(w.t, err)

	printed, _ := io.ReadAll(master) // it ends with an error once the command has closed the terminal
	_ = cmd.Wait()
	if got := cmd.ProcessState.ExitCode(); got != code {
		w.t.Fatalf("%s: exit code %d, want %d:\n%s", line, got, code, printed)
	}
	return string(printed)
}

func TestATerminalIsAskedToProposeAndToApprove(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	w := newWorkspace(t, "guide")
	w.startTestnet(threeTables)
	const (
		propose = "study propose --home testnet/bern --outcome readmitted --name "
		approve = "study approve --home testnet/chur"
	)
	expectNoQuestion := func(printed string) {
		t.Helper()
		if strings.Contains(printed, "[y/N]") {
			t.Errorf("want no question, got\n%s", printed)
		}
	}

	w.expect(w.runAtTerminal(exitInput, approve, "y"), "no study waits")
	w.expect(w.runAtTerminal(exitInput, propose+"declined", "n"), "age (about", "[y/N]", "nothing is proposed yet")
	expectNoQuestion(w.runAtTerminal(exitInput, propose+"declined", "y")) // its draft may have been edited
	w.runAtTerminal(exitInput, propose+"script --json", "y")
	w.expect(w.run(exitOK, "study list --home testnet/bern"), "No studies yet")

	w.expect(w.runAtTerminal(exitOK, propose+"first", "y"), "age (about", "epsilon = 3", "[y/N]")
	w.latestStudy("testnet/chur", 1)
	w.expect(w.run(exitOK, "study list --home testnet/chur"), "Trains a model of readmitted\n")
	w.expect(w.run(exitInput, approve), "name the study")
	w.run(exitInput, approve+" ''")
	w.expect(w.runAtTerminal(exitInput, approve, ""), "Protection", "nothing was approved")
	w.expect(w.runAtTerminal(exitOK, approve, "y"), "Protection", "[y/N]", "Approved.")

	// A yes does not stand for --exact, and chooses among no two studies.
	w.runAtTerminal(exitOK, propose+"second --exact", "y")
	w.latestStudy("testnet/chur", 2)
	w.latestStudy("testnet/aachen", 2)
	expectNoQuestion(w.runAtTerminal(exitInput, approve, "y"))
	w.expect(w.runAtTerminal(exitInput, "study approve --exact --home testnet/aachen", "y"), "name one of the studies")
	w.runAtTerminal(exitOK, approve+" --exact", "y")
}
