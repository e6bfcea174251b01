// Package protocol implements secure aggregation without a server, as a pure state machine: events in, effects out. The parties
// hide their updates, run Byzantine agreement on the set of updates that count, and reconstruct the sum of that set only. The
// package imports no network, disk, clock or random source, so every delay, loss and crash can be replayed from a seed (package
// protocoltest). To sum over libp2p, use package node/rounds, which drives this one.
//
// Start with [NewRound] and [Round.Step], and a [Scheme] from package scheme. A [Round] sums the updates of one round, and a
// [Session] leads a hospital through the rounds of a study. Both change only in Step, and one goroutine uses them.
// docs/protocol.md says what a round protects, and explains its phases.
//
// [Forge], [Resigned], [WithoutHospital], [FalseUpdate] and [Corruptions] build the messages of malicious parties. They are for
// simulators, and no honest node calls them.
//
// # Terms
//
//   - deal: what a hospital posts for its update. In scheme paillier a commitment binds it.
//     Its part for one hospital travels in a box, which only that hospital can open.
//   - mask: what hides an update in scheme masked, and vanishes from the sum. In phase
//     mask the hospitals that joined, by their deals, post their masked updates.
//   - attest: to sign which deals, or masked updates, one holds and has verified.
//   - complaint: an attestation that lacks a deal that counts. Dealers answer in phase check.
//   - choice: the hospitals in the sum with their deals, and the holders, which attest all
//     of these. It is certified when a quorum has precommitted it (ballot).
//   - view: one try of the agreement on a choice, under one leader; a "round" in papers.
//   - opening: what a hospital posts so that the sum of the certified set can be computed.
//   - slice: the piece of a long sum that a few hospitals add up for all.
//   - masked sum: the sum of all masked updates, which is still hidden until the opening.
//   - missing: a hospital from which a phase has nothing yet, for any reason.
//   - liar: a malicious (Byzantine) hospital. Evidence is the messages that prove it to others.
//
// # Duties of the caller
//
//  1. Carry out the Effects of a step in field order: Save is durable (fsync)
//     before any message of Send leaves, and before the Outcome is acted upon.
//  2. Store secret records encrypted, under a key that is erased when the
//     round ends.
//  3. After a crash, Restore with every record that was saved, in order. A
//     store that lost acknowledged records must not take part in the round.
//  4. Deliver Fetched only when the part matches its name, and make it durable
//     before any message of a later step leaves. After Restore the round asks
//     again: answer from what was kept.
//  5. Call Step with Ticked regularly. A tick is a local wait, not a clock.
//  6. Send every message to every hospital, in any order, once or more often.
//     Compare Query and Answer with another hospital now and then: lost
//     messages are not sent again otherwise.
//  7. Begin the next round when an Outcome is given. On Behind, fetch the State
//     that it names from any hospital, check it against its root, and begin
//     that round.
//  8. Stop on an error that is no *Refusal: this hospital cannot continue.
package protocol
