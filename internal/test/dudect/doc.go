// Package dudect searches for running times that depend on secrets (Reparaz, Balasch and Verbauwhede 2017).
//
// An operation runs on one fixed secret or on a random one, in random order. Welch's t says whether the two kinds of times have
// different means: |t| above 10 is a leak, and below 4.5 none was found.
package dudect
