// Package protocoltest is a deterministic discrete-event simulator for package protocol. It runs many hospitals in one goroutine of
// virtual time, injects delays, losses, partitions, crashes after any log record and Byzantine behaviour, and checks the protocol's
// invariants. Equal seeds give equal runs, bit for bit.
//
// [Run] runs one simulation and [Batch] many. [Matrix] enumerates every fault in every phase, [Draw] generates a random [Schedule],
// and [Schedule.Shrink] minimises one that fails. [Fault] is the grammar of faults that the command line shares.
//
// hospital-node links the package only for simulations. Signatures and boxes are insecure fakes unless the caller provides real
// ones.
//
// A change to the protocol begins with an attack: a test in package protocol, or a script in protocol/testdata/rounds, whose golden output
// this package's tests rewrite with -update. `hospital-node sim --seed S --runs 1` replays a failing seed.
package protocoltest
