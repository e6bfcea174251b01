// Package joining runs changes of membership over libp2p: it connects hospitals that have no common roster yet, and members that
// agree on the next one. Package invitation defines the messages and their rules. The next roster may also bring a threshold
// Paillier key, which the running nodes generate together.
package joining
