// Package docs has only tests, which check the project's documents: that links resolve, and that the commands and flags which they name
// exist.
package docs
