//go:build !linux

package rig

import "syscall"

// processAttributes gives a child its own process group, so that Ctrl-C in a terminal reaches only the testnet. A child exits when
// it finds its socket closed; a suspended one does so once it resumes.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
