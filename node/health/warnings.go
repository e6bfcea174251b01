package health

import (
	"maps"
	"slices"
	"sync"
)

// This file holds the warnings about addresses on which a running node cannot listen. The metrics and the page set them, and the
// node's log, `status` and `doctor` show them.

var (
	mu     sync.Mutex
	byHome = map[string]map[string]string{} // and by subject
)

// SetWarning replaces a home's warning on a subject. An empty text withdraws it.
func SetWarning(home, subject, text string) {
	mu.Lock()
	defer mu.Unlock()

	if text == "" {
		delete(byHome[home], subject)
		return
	}
	if byHome[home] == nil {
		byHome[home] = map[string]string{}
	}
	byHome[home][subject] = text
}

// Warnings returns the warnings of a home, sorted.
func Warnings(home string) []string {
	mu.Lock()
	defer mu.Unlock()
	return slices.Sorted(maps.Values(byHome[home]))
}
