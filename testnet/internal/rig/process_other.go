//go:build !linux

package rig

import "syscall"

// processAttributes gives a process its own group, so that Ctrl-C in a terminal only reaches the testnet. When the testnet is gone a process
// finds its socket closed, and ends. A paused one does so when it continues.
func processAttributes() *syscall.SysProcAttr { return &syscall.SysProcAttr{Setpgid: true} }
