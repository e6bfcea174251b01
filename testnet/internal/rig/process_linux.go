package rig

import "syscall"

// processAttributes gives a process its own group, so that Ctrl-C in a terminal only reaches the testnet. The process ends when the testnet
// is gone, however that happened.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
