// Package rounds runs a hospital's studies by secure aggregation over libp2p: trainings and statistical questions, with their
// disclosure rules and differential privacy. A program that only sums vectors needs package secagg, which imports none of that.
//
// For an iterative computation of your own, implement [Work], which says what each round sums and what follows from the sum, and run
// it with [New] and [Node.Run]. A restarted node resumes from its log, and one that has missed rounds fetches the state from the others.
//
// The protocol reveals exactly one sum in each round. Whether that sum, or the difference of two sums, reveals too much about a
// patient is for the Work to decide: only [Training] and [Questions], as package job sets them up, apply disclosure rules.
//
// # Files
//
// The event loop, the network and the disk are in node/driver.
//
//   - node, config: the node, and how a study and its Work are presented to the driver.
//   - work, vector, questions, external, private_network: the interfaces Work and StudyWork, and their implementations.
//   - sums, sets, allowed, set_error: the guard against differencing. limits: the disclosure rules.
//   - noise: differential privacy, and its budget.
//   - reached, evidence: reading a study's saved state, and verifying proofs of misbehaviour.
package rounds
