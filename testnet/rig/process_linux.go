package rig

import "syscall"

// processAttributes gives a child its own process group, so that Ctrl-C in a terminal reaches only the testnet. The kernel kills
// the child when the testnet exits, however that happens.
func processAttributes() *syscall.SysProcAttr {
	return &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}
}
