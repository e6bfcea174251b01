// Package attendance stores which hospitals were missing from which rounds of a study, on which all hospitals agree, and what this one has
// observed of stragglers, which stays here.
package attendance
