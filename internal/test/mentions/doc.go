// Package mentions finds the tests that use a name, such as long.Run, directly or through helpers. It follows names through the test
// files of each folder without resolving their types, so it may find a test too many.
package mentions
