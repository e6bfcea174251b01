// Package testnet runs the hospitals of a federation on one machine, as real nodes with their own keys, stores and connections. It
// injects faults at a given round and phase, and compares the results with the same computation in the clear.
//
// Start with [Demo] to train a task, [Ask] for statistical questions, [Train] for a user's training program, or [Run] for a
// manifest. [Found] makes a federation that keeps running, and [Simulation] runs the protocol's state machine without nodes.
//
// Inside, a scenario holds the hospitals, their faults and a workload, which is the kind of study. A network runs the scenario: it
// holds the hospitals at a gate before each round, injects the faults and records events. A runner decides where the nodes run: in
// this process, in real or virtual time, or each in a child process. Mode sim replaces the nodes by the simulator of package
// protocoltest. Whatever needs no scenario is in the packages under internal.
package testnet
