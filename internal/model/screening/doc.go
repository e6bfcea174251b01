// Package screening finds the inputs that would spoil a model for new patients. [Unsuited] finds dates and row numbers, and [Leaks] finds
// signs of target leakage: inputs that are known only once the outcome is.
//
// What it finds depends on single patients, so it is only for the person who holds the tables. No node calls it.
package screening
