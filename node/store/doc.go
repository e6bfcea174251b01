// Package store is the crash-safe storage from which a study resumes: the lock of a home, the state between rounds, each round's
// write-ahead log with its secrets encrypted, and large parts under the hash of their content. Acknowledged writes survive a crash,
// and a round's secrets cannot be read after the round. The package uses no network.
package store
