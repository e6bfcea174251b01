// Package joining runs changes of membership over libp2p: it connects hospitals that have no common roster yet, and members that
// agree on the next one. Package invitation defines the messages and their rules. The next roster may also bring a threshold
// Paillier key, which the running nodes generate together.
//
//   - wait.go: a home without a roster, as the founder or as an invited hospital. Start with [Wait].
//   - keep.go: the membership of a running node. Start with [Members.Run].
//   - desk.go: what both use, the exchange of one message in each direction.
//   - addresses.go: how a new member learns that others have moved.
//   - keymaker.go, attempt.go: when the members generate a key, and one attempt to do so.
package joining
