package trainer

import (
	"fmt"
	"os"
	"os/exec"
	"syscall"
	"time"
)

// groupGrace is how long the processes of a program get to end by themselves.
const groupGrace = 3 * time.Second

// endGroup ends a launcher that leads a process group, and everything that it has started. The launcher alone gets SIGTERM first,
// because it may hold something beyond this machine: srun gives its job back to Slurm through a child process, which a signal to the
// whole group would end too soon. Another goroutine has to wait for the launcher, or else the group never empties.
func endGroup(launcher *os.Process) {
	_ = launcher.Signal(syscall.SIGTERM) // which does nothing once it has been waited for

	// Signal 0 to the negative id sends nothing, and succeeds while the group has a process.
	for deadline := time.Now().Add(groupGrace); syscall.Kill(-launcher.Pid, 0) == nil; time.Sleep(5 * time.Millisecond) {
		if time.Now().After(deadline) {
			_ = syscall.Kill(-launcher.Pid, syscall.SIGKILL)
			return
		}
	}
}

// guardGroup ends the group of a launcher if the node dies, since a killed node can signal nobody and Pdeathsig reaches no grandchild.
// The guard is a shell within that group, which reads a pipe from the node and at its end kills its own group. So it needs no process
// id, which might be reused. It waits for the same reason as endGroup.
//
// Call guardGroup before waiting for the launcher, and dismiss before endGroup. Where no shell starts, the program runs unguarded.
func guardGroup(launcher *os.Process) (dismiss func()) {
	guard := exec.Command("/bin/sh", "-c", fmt.Sprintf(`trap "" HUP INT TERM; read _; sleep %.0f; kill -s KILL 0`, groupGrace.Seconds()))
	guard.Dir = "/"
	guard.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pgid: launcher.Pid}
	if _, err := guard.StdinPipe(); err != nil || guard.Start() != nil {
		return func() {}
	}

	return func() {
		_ = guard.Process.Kill()
		_ = guard.Wait() // which closes the pipe
	}
}
