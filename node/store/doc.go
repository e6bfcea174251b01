// Package store is the crash-safe storage from which a study resumes. Acknowledged writes survive a crash, and a round's secrets
// cannot be read after the round. The package uses no network.
//
// Start with [OpenLog], the write-ahead log of one round, and [OpenParts], which stores large content under its Merkle root.
//
// # Files
//
//   - log*: a round's log, the key that encrypts its secrets, and the messages that are kept for one more round.
//   - parts*: content-addressed parts: complete ones, downloads in progress, those of which only some chunks are wanted, and
//     transient ones.
//   - state*, sumlog*: the state from which a round starts, and the entries that lead from a checkpoint to a later round.
//   - sums*: the sets over which this hospital has revealed each aggregate.
//   - home*: the lock of a home, the mark of a restored one, and the patients that each question has used.
//   - jsonlines*: the append-only files of JSON lines that sums and home use.
//
// # The path of an update
//
//  1. A hospital's update is a secret of its round, so [Log.Append] encrypts it under the round's key. The log is synced before any
//     message that depends on it is sent.
//  2. [Parts.Hold] keeps the masked update, which others download, in memory. [Parts.Spool] writes it if the round needs copies, but does
//     not sync it, since the log can reproduce it.
//  3. Another hospital receives the chunks through a [Writer] or a [Sparse] part, which checks each against its Merkle leaf. [Parts.Keep]
//     makes its sum of them durable.
//  4. When the sum is known, [State.File] gives the next round's state, and [EndRounds] erases the key, and with it the update.
package store
