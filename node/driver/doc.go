// Package driver runs rounds of secure aggregation over libp2p. It drives the state machine of package protocol, publishes its messages
// over pubsub, recovers lost ones by anti-entropy, and logs every message before it is sent, so that a restarted node resumes.
//
// It knows no study file and no model. [New] takes a [Description], which all hospitals share, and a [Work], which says what each
// round sums and what follows from the sum. A [Guard] may restrict whose updates a sum has. Package secagg builds plain sums of vectors
// on it, and package rounds the studies of a hospital node.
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
//   - description, config, work, guard: what the caller supplies.
//   - node, driver, round, outcome: the node, its event loop, and the beginning and end of a round.
//   - compute: the long work of scheme paillier, which runs beside the loop.
//   - gossip, exchange, audience, posts: how messages travel, to whom, and how they are kept for slower hospitals.
//   - position, checkpoint, reached, follow*, recall: the replicated state, its storage, state transfer, and restored homes.
//   - presence, deadlines: the inputs of package pacing, which decides whom a round waits for.
//   - preparation: the wait for all hospitals before the first gradient of a private training.
//   - absence: who was missing from the sums.
//   - noise*: the steps of a training with differential privacy, each summed once and over enough hospitals.
//   - difference, evidence: hospitals that compute something else, and proofs of misbehaviour.
//   - kept_choices, pledge: choices that stored studies keep, and the logs that no round can finish.
package driver
