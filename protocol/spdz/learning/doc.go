// Package learning runs a hospital's part of a study on secret shares, from its table to the model. It standardises features by
// joint means and standard deviations, from a secure sum as in every scheme. Then it shares the rows themselves, and trains on the
// shares. At the end the weights open, or only each hospital's own predictions, as the study says.
package learning
