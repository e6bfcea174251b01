// Package privacy implements differential privacy for securely aggregated sums: discrete Gaussian noise of a fixed standard
// deviation, clipping of each patient's contribution, and the accounting of the privacy loss.
//
// Neighbouring tables differ by one added or removed patient. A sum with L2 sensitivity B, to which m independent noise terms of
// standard deviation S are added, satisfies ρ-zero-concentrated differential privacy (zCDP) with ρ = B²/(2mS²) (Bun, Steinke 2016;
// for the discrete Gaussian, Canonne, Kamath, Steinke 2020). The ρ of several sums add up. [Epsilon] converts the total to (ε, δ),
// and [Sentence] explains it in plain words.
//
// Networks are trained by DP-SGD, whose sums over secret Poisson samples of the patients cost far less. [Calibrate] finds their
// noise, and [Compose] composes both kinds of sum in Rényi differential privacy.
package privacy
