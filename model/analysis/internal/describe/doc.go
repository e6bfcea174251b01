// Package describe answers table1, table, t.test and wilcox.test.
//
//   - Table 1: means, standard deviations, quartiles of R's type 7, Welch's and Kruskal and Wallis's tests (1951; 1952), and
//     standardised mean differences, also with weights (Austin, Stuart 2015).
//   - Contingency tables: Pearson's and Fisher's tests, Woolf's interval (1955), and Mantel and Haenszel's odds ratio with the
//     hospitals as strata (1959).
//
// Counts, totals and sums of squares are revealed for each group. Quantiles reveal successively finer histograms, which in a
// study stop at bins of ten patients, and rank tests a histogram and each group's rank sum. Mantel and Haenszel's estimator
// reveals seven totals, and no hospital's table.
package describe
