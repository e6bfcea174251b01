package trainer

import (
	"os"
	"path/filepath"
	"testing"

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
