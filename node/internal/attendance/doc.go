// Package attendance stores which hospitals were missing from which rounds of a study, for its reports.
package attendance
