// Package learning runs one hospital's side of a training on secret shares, from its table to the model. The features are
// standardised with pooled means and standard deviations, obtained by secure aggregation as in every scheme. The hospitals then
// share the rows themselves and train on the shares. Depending on the study, the result is the weights or only each hospital's own
// predictions.
package learning
