// Package tables keeps a hospital's tables as studies read them. A study uses one snapshot from its first round to its last. The
// next snapshot is compared with the last one over which an aggregate was revealed.
package tables
