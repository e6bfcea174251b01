// Package adjust wraps the method of any question in a preparation that needs sums of its own.
//
//   - [WithWeights]: given weights, or inverse probability weights from a logistic propensity model (Robins, Hernán, Brumback
//     2000; Li, Morgan, Zaslavsky 2018). It reveals that model's sums, the largest weight of each group to within a fifth, and
//     the sums of the weights and their squares. It refuses where one patient has more than a tenth of a group's weight.
//   - [WithSplines]: knots at percentiles, the effect as a curve, and likelihood ratio tests of any effect and of non-linearity.
//     It reveals the variable's mean, the histograms that find the percentiles, the sizes of the intervals between knots, and the
//     sums of two nested models for each spline.
package adjust
