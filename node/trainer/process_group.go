package trainer

import (
	"os"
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
