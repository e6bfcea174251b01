package testnet

import (
	"consilium/testnet/rig"
)

// Control is a node's end of the socket through which a testnet injects faults at an exact round and phase (`hospital-node run
// --control FD`). A nil Control belongs to a node outside a testnet, and does nothing.
type Control = rig.Control

// JoinControl opens the inherited socket. 0 stands for none.
func JoinControl(fd int) (*Control, error) { return rig.JoinControl(fd) }
