// Package processor measures processor time.
package processor
