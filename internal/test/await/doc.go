// Package await bounds the waits of tests. Its limits are minutes long, so they end a hang and no busy machine reaches them.
package await
