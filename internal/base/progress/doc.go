// Package progress lets a command follow slow work in the packages below it, through the context that it passes down.
package progress
