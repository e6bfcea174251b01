package testnet

import (
	"context"

	"consilium/node"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/protocol/spdz/learning"
	"consilium/testnet/internal/rig"
)

// Control is a node's end of the socket through which a testnet injects faults at an exact round and phase (`hospital-node run
// --control FD`). A nil Control belongs to a node outside a testnet, and does nothing.
type Control rig.Control

// JoinControl opens the inherited socket. 0 stands for none.
func JoinControl(fd int) (*Control, error) {
	c, err := rig.JoinControl(fd)
	return (*Control)(c), err
}

// Watch reports the connections of a hospital to the testnet, once it has been opened with these options.
func (c *Control) Watch(o *node.Options) { (*rig.Control)(c).Watch(o) }

// Direct makes a hospital ask the testnet before each round and phase. The returned context ends with the testnet. o is nil if
// the hospital is open already (see Watch).
func (c *Control) Direct(ctx context.Context, o *node.Options, cfg *rounds.Config) context.Context {
	return (*rig.Control)(c).Direct(ctx, o, cfg)
}

// DirectShares is Direct for a training on secret shares.
func (c *Control) DirectShares(ctx context.Context, part *learning.Study) context.Context {
	return (*rig.Control)(c).DirectShares(ctx, part)
}

// Follow returns a context that ends with the testnet, for a node that keeps running.
func (c *Control) Follow(ctx context.Context) context.Context { return (*rig.Control)(c).Follow(ctx) }

// Mangle lets the testnet inject faults into the messages of a study, at a node that keeps running.
func (c *Control) Mangle(ctx context.Context, _ string, cfg *rounds.Config) context.Context {
	return (*rig.Control)(c).InjectMessageFaults(ctx, cfg)
}

// Up reports to the testnet that the node is listening.
func (c *Control) Up(n *node.Hospital) { (*rig.Control)(c).Up(n) }

// End reports the outcome of a study, which may be nil, and closes the socket.
func (c *Control) End(came *job.Outcome) error { return (*rig.Control)(c).End(came) }

// Close reports the last state, and closes the socket.
func (c *Control) Close(state []byte) { (*rig.Control)(c).Close(state) }

// CloseShares reports the result of a training on shares, which may be nil, and closes the socket.
func (c *Control) CloseShares(r *learning.Result) error { return (*rig.Control)(c).CloseShares(r) }
