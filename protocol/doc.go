// Package protocol implements secure aggregation without a server, as a pure state machine: events in, effects out. The parties,
// called hospitals here, hide their updates, run Byzantine agreement on the set of updates that count, and reconstruct the sum of
// that set only. The package imports no network, disk, clock or random source, so every delay, loss and crash can be replayed from
// a seed (package protocoltest). To sum over libp2p, use package node/rounds, which drives this one.
//
// Start with [NewRound] and [Round.Step], and a [Scheme] from package scheme. A [Round] sums the updates of one round, and a
// [Session] runs the rounds of a study in sequence. Both change only in Step, and neither is safe for concurrent use.
// docs/design/protocol.md gives the thresholds and the phases. The scripts in testdata/rounds trace rounds with dropouts.
//
// [Forge], [Resigned], [WithoutHospital], [FalseUpdate] and [Corruptions] build the messages of Byzantine parties. They are for
// simulators, and no honest node calls them.
//
// # Terms
//
// Of n hospitals, f may be Byzantine ("liars" in exported names and messages) and c more may be offline.
//
//   - slot: a message's position in a round. Two signed messages of one sender for one slot are an equivocation.
//   - deal: what a dealer distributes for its update, which is secret shares or ciphertexts. The part for one recipient travels in
//     a box, encrypted to that recipient.
//   - attestation: a signed list of the deals, or masked updates, that a hospital holds and has verified.
//   - complaint: an attestation that omits a deal, as in verifiable secret sharing. The dealer answers it in phase check.
//   - choice: the value of the agreement. It lists the included deals and their holders, the hospitals that attest all of them. A
//     quorum of precommits is its certificate.
//   - view: one attempt at agreement under one leader, a "round" in the Tendermint paper.
//   - opening: a hospital's contribution to reconstructing the certified sum, such as its share of the sum.
//   - slice: a segment of a long vector, which a few hospitals add up for all.
//   - masked sum: the sum of all masked updates, which the self masks still hide until the opening.
//   - convicted: proved Byzantine by [Evidence] that any third party can verify.
//
// # Files
//
// Round.advance in round.go lists the rules of a round in order, and is the place to begin reading.
//
//   - round*: the state machine, its events and effects, its description and deadlines, the thresholds, and the [Scheme] interface.
//   - session*: the sequence of rounds, catching up, and anti-entropy.
//   - message*: slots, payloads and their encoding, large bodies, and the validation of what arrives.
//   - deal*: commitments, deals, their boxes, and complaints.
//   - mask*: the phase that scheme masked adds, with its sliced sums and the adding before the opening.
//   - agreement*: attestations, proposals, Tendermint, the fast path, giving a round up, and voting after a lost log.
//   - open*: the opening, the reconstruction of the sum, and its certificate.
//   - evidence*: equivocation, the rule against censorship, and collecting and verifying [Evidence].
//   - byzantine*: the messages of Byzantine parties, for simulators.
//
// # The path of an update
//
//  1. [Trained] delivers it. Round.commit (deal_commit.go) logs it as a secret and has the scheme deal it.
//  2. Round.reveal and Round.seal (deal.go) broadcast the deal's Merkle root, and send each hospital its box.
//  3. Recipients verify their parts, and Round.attest (agreement_attest.go) signs the list of deals that they hold. In scheme
//     masked the deal shares only the secrets of the masks; masking.post (mask.go) then posts the masked update.
//  4. The hospitals agree on one choice (agreement.go).
//  5. Round.open (open.go) posts this hospital's opening of that choice, and Round.combine reconstructs the sum from k openings.
//  6. Round.finish (open_result.go) returns the [Outcome].
//
// # Duties of the caller
//
//  1. Carry out the Effects of a step in field order. Save is a write-ahead log: it must be durable (fsync) before any message of
//     Send leaves, and before the Outcome is acted upon.
//  2. Store secret records encrypted, under a key that is erased when the round ends.
//  3. After a crash, call Restore with every saved record, in order. A hospital whose log has lost acknowledged records could
//     equivocate, and must sit the round out: see [Follow] and [Recalled].
//  4. Deliver Fetched only when the part matches its Merkle root, and make the part durable before any message of a later step
//     leaves. After Restore the round requests its parts again; answer from the stored copies.
//  5. Call Step with Ticked regularly. Ticks measure local timeouts, and need not be synchronised between hospitals.
//  6. Deliver every message to every hospital, in any order and at least once. Run anti-entropy (Query and Answer) with another
//     hospital now and then, because nothing else retransmits lost messages. See also [Round.Owing] and [Round.Unanswered].
//  7. Begin the next round after an Outcome. On Behind, fetch the State of that description from any hospital, check it against its
//     root, and begin that round.
//  8. Stop on any error other than a *Refusal: this hospital cannot continue.
package protocol
