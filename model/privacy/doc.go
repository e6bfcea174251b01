// Package privacy hides single patients in sums that are opened: noise of a fixed width,
// contributions of a bounded length, and an account of what that costs.
//
// Neighbours are two sets of patients that differ in one: his contribution is there, or is
// zero. A sum in which it is at most B long, among m independent noises of width S, costs
// ρ = B²/2mS² of zero-concentrated differential privacy (Bun, Steinke 2016; for the discrete
// Gaussian Canonne, Kamath, Steinke 2020). The costs of all sums add up; [Epsilon] and
// [Sentence] say what they mean.
//
// A network learns from sums over secret random samples of the patients, which cost far less.
// [Calibrate] finds their noise, and [Compose] adds up the costs of both kinds in Rényi
// differential privacy.
package privacy
