// Package availability says when simulated hospitals are offline: at random, by a weekly pattern, or by a recorded trace.
//
// Describe a hospital by a [Model], and call [Model.Draw] for its [Schedule] in one run. [Outages] calculates how much of the time
// a federation lacks more than a number of hospitals.
package availability
