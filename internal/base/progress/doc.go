// Package progress lets a command follow slow work in the packages below it, through the context that it passes down, and prints how
// far that work has come.
package progress
