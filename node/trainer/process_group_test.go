package trainer

import (
	"fmt"
	"io"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
)

// launchScript starts a shell script, and waits for its first line.
func launchScript(t *testing.T, script string) (p *process, folder string) {
	folder = t.TempDir()
	p, err := Place{Command: []string{"/bin/sh"}, Folder: folder}.launch(&Bundle{Run: []string{"-c", script}})
	require.NoError(t, err)
	_, err = readLine(p.out)
	require.NoError(t, err)
	return p, folder
}

// Like srun, the launcher has a child that gives a job back once the launcher is gone, whether that ends by itself or is killed.
func TestALaunchersChildMayCleanUp(t *testing.T) {
	long.SkipIfShort(t)

	const srun = `mkfifo alive; (cat alive; sleep 0.1; touch "released$SLURM_UNBUFFEREDIO") & exec 3>alive; echo ready; exec `
	for task, end := range map[string]func(*process){"cat": (*process).closeInput, "sleep 600": func(p *process) { p.kill() }} {
		p, folder := launchScript(t, srun+task)
		end(p)
		<-p.exited
		if _, err := os.Stat(filepath.Join(folder, "released1")); err != nil {
			t.Errorf("after %s the job remains, or srun would buffer: %v", task, err)
		}
	}
}

func TestAProgramThatIgnoresSIGTERMIsKilled(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel() // it only waits for groupGrace

	p, _ := launchScript(t, `trap "" TERM; echo ready; sleep 600`)
	p.kill()
	<-p.exited
}

// The test binary plays a node, which is killed. The worker holds a pipe, which reaches its end when the worker is gone.
func TestWorkersEndWithAKilledNode(t *testing.T) {
	if pipe := os.Getenv("CONSILIUM_TEST_PIPE"); pipe != "" {
		launchScript(t, `(echo ready; exec sleep 600) 3>"$CONSILIUM_TEST_PIPE" & wait`)
		require.NoError(t, syscall.Kill(os.Getpid(), syscall.SIGKILL))
	}
	long.SkipIfShort(t)
	t.Parallel() // it only waits for groupGrace

	folder := t.TempDir()
	pipe := filepath.Join(folder, "worker")
	require.NoError(t, syscall.Mkfifo(pipe, 0o600))
	node := exec.Command(os.Args[0], "-test.run=^TestWorkersEndWithAKilledNode$")
	node.Env = append(os.Environ(), "CONSILIUM_TEST_PIPE="+pipe, "TMPDIR="+folder)
	require.NoError(t, node.Start())

	held, err := os.Open(pipe)
	require.NoError(t, err)
	defer held.Close()
	if err := node.Wait(); !strings.Contains(fmt.Sprint(err), "killed") {
		t.Fatalf("the node ends with %v, want it killed", err)
	}

	hang := time.AfterFunc(5*time.Minute, func() { panic("the worker outlives its node") })
	defer hang.Stop()
	_, err = io.ReadAll(held)
	require.NoError(t, err)
}
