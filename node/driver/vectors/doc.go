// Package vectors has only tests. They replay the published test vectors of docs/design/round-format.md through [protocol.Round], with the
// schemes, the signer and the ratchet of a real node, and compare every message with the files in testdata.
//
// A difference means that this code and the releases no longer understand each other, or that a secret is derived in another way.
// Rewrite the files with -update only to add a case.
package vectors
