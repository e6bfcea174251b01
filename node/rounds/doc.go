// Package rounds runs secure aggregation over libp2p. It drives the state machine of package protocol, publishes its messages over
// pubsub, recovers lost ones by anti-entropy, and logs every message before it is sent, so that a restarted node resumes.
//
// [Sum] adds one vector to those of the other members. For an iterative computation, implement [Work], which says what each round
// sums and what follows from the sum, and run it with [New] and [Node.Run].
//
// The protocol reveals exactly one sum in each round. Whether that sum, or the difference of two sums, reveals too much about a
// patient is for the Work to decide: only [Training] and [Questions], as package job sets them up, apply disclosure rules.
//
// # The path of an update
//
//  1. enterRound (round.go) describes the round, restores it from its write-ahead log, and starts [Work.Update] in the background.
//  2. The event loop (drive, driver.go) hands the update, and every message that arrives, to the state machine. carryOut logs what
//     that wants to send, and only then publishes it (gossip.go). exchange.go repairs losses.
//  3. When the sum is revealed, conclude (outcome.go) calls [Work.Apply], saves the next position, and erases the round's secrets.
//  4. A hospital that has missed rounds fetches the position from the others instead (follow.go).
//
// # Files
//
//   - node, config, driver, round, outcome: the node, its event loop, and the beginning and end of a round.
//   - work, vector, questions, external, private_network: the interface Work and its implementations.
//   - gossip, exchange, audience, posts: how messages travel, to whom, and how they are kept for slower hospitals.
//   - position, checkpoint, reached, follow*, recall: the replicated state, its storage, state transfer, and restored homes.
//   - presence, deadlines, absence: whom a round waits for, and who was missing.
//   - sums, sets, allowed, set_error: the guard against differencing. limits: the disclosure rules.
//   - noise*: differential privacy, and its budget.
//   - difference, evidence: hospitals that compute something else, and proofs of misbehaviour.
package rounds
