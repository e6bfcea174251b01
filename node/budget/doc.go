// Package budget accounts for a hospital's differential privacy budget. The cost ρ of each study (zero-concentrated DP) is written
// into the home's record, and a study that would exceed the budget is refused.
package budget
