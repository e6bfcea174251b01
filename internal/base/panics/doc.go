// Package panics turns a panic into an error, so that a bug in one study ends that study and not the node.
package panics
