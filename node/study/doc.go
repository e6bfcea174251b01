// Package study parses and validates study files, which define what a federation computes. A study is a TOML file that names the
// questions, task or program, the aggregation scheme and the deadlines. Its hash is in every round description. The package uses no
// network and reads no patient's data.
//
// Start with [Study], whose fields are the keys of the file (study.go), and with [Parse].
//
// # The path of a key
//
// A study says colluders = 2, beside a [privacy] table.
//
//  1. [Parse] decodes the text strictly, reads the files that it names, sets the defaults and hashes all of it (parse.go). What it
//     checks does not depend on the federation.
//  2. [Study.Settle] checks the key against the roster's thresholds, and derives the scheme and the packing from it (settle.go).
//     Every hospital derives the same.
//  3. [Study.Exposure] computes the smallest coalition that could read one hospital's update (exposure.go), and [Study.Brief] tells
//     the approvers (brief.go).
//  4. [Study.ExternalPlan] or [Study.Noisy] sizes the noise so that it suffices without the colluders' shares (privacy.go).
//
// # Files
//
//   - study.go: every key, with its meaning and default.
//   - parse*, proposal*: decoding and validation; titles, contacts and documents; the approvals that a study needs.
//   - kind*, computation.go: what differs between questions, tasks and programs, and the version of each kind's messages.
//   - settle*: what depends on the federation, such as the scheme, and members that only help to compute.
//   - privacy.go: the noise of [privacy], and what it is charged.
//   - exposure*: who could learn what, and the names by which sums at the same model are recognised.
//   - brief*: the text for approvers.
//   - difference.go: how two study files differ.
package study
