// Package memo remembers the latest results of a pure function.
package memo

import "sync"

// Table holds the results for the Size to 2·Size keys that were used last. It is safe for concurrent use.
type Table[K comparable, V any] struct {
	Size int

	mu            sync.Mutex
	recent, older map[K]V
}

// Get returns the result for a key, and calls compute unless it is remembered. Errors are not remembered.
func (t *Table[K, V]) Get(key K, compute func() (V, error)) (value V, err error) {
	t.mu.Lock()
	value, found := t.recent[key]
	if !found {
		value, found = t.older[key]
	}
	t.mu.Unlock()

	if !found {
		if value, err = compute(); err != nil {
			return value, err
		}
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if _, isRecent := t.recent[key]; !isRecent {
		if t.recent == nil || len(t.recent) >= t.Size {
			t.older = t.recent
			t.recent = map[K]V{}
		}
		t.recent[key] = value
	}
	return value, nil
}
