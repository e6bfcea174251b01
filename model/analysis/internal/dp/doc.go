// Package dp has the differentially private forms of table1, table, survfit, lm and glm(…, binomial). [MechanismOf] finds the
// form of a method. A [Mechanism] describes each sum by the patients' vectors, a bound on their Euclidean norm, and a share of
// the question's budget of zero-concentrated differential privacy. Package analysis clips the vectors to that bound, and package
// privacy draws the noise.
//
// Tables and curves take one sum. Regressions take several, composed adaptively (Feldman, Zrnic 2021), and bound each patient's
// influence by a Mallows weight (Carroll, Pederson 1993). Only noisy sums are revealed: answers, refusals and confidence
// intervals, which include the noise, are computed from those alone.
package dp
