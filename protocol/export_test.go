package protocol

import "time"

// Schemes makes the scheme of a described round at each hospital. It sets the key in the description if the scheme needs one.
// Package scheme imports this package, so an external test assigns Schemes.
var Schemes func(d *Description) func(self Party) (Scheme, error)

// Pacer is the part of pacing.Pacer that decides when to run anti-entropy.
type Pacer interface {
	Stored([]Record)
	ExchangeDue(ticks int, now time.Duration) bool
	Reminders(r *Round, ticks int) Set
}

// NewPacer and Partners are those of package pacing, and are assigned like Schemes.
var (
	NewPacer func(self Party, parties int, tick time.Duration) Pacer
	Partners func(r *Round, connected []Party, draw func(int) int) []Party
)
