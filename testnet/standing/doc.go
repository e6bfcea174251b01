// Package standing manages a federation of long-running nodes on one machine, each in a process of its own, as `hospital-node
// testnet up` and manifests with [[studies]] need it. [Found] creates one and [Reopen] finds it again. Studies are proposed and
// approved through the nodes' ordinary interface, and faults are injected by signals and through the control socket. A [Console]
// observes the nodes through that socket, paces their rounds, and aims faults at a phase.
package standing
