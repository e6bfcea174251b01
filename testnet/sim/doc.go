// Package sim runs the protocol's state machine in bulk on the deterministic simulator of package protocoltest: seeded batches
// (`hospital-node sim`), the matrix of faults by phase and scheme, and a random search for schedules that violate an invariant.
package sim
