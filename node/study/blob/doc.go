// Package blob names, verifies and stores the binary files of a study, such as pretrained weights. They are too large for a
// proposal, which names each by its SHA-256, and are streamed, never held in memory.
package blob
