// Package curve holds the learning curve of a training, whether nnet or a program trains, and the rule that chooses its best
// round and stops it early (rule.go, search.go, vote.go).
//
// The joint curve is computed from revealed sums alone and is part of the state that hospitals share, so a hospital that was
// offline has the same one. A hospital's own curve has the same form and never leaves it.
//
// Results warn that a model is no better than a constant prediction in these cases:
//
//   - One binary outcome, whatever the loss: it has learned nothing: the AUC is within one standard error of 0.5, or within 2.5 while
//     the scores' cross-entropy is no better than a constant's. Or it ranks patients, but its risks are wrong: the AUC is higher, and
//     that cross-entropy is no better or the risks are off by clearly more than ten percentage points. Class weights have that effect.
//   - Several binary outcomes: an AUC is at most one standard error above 0.5.
//   - Numbers or more classes, in the short form: the loss fails to beat that of the mean test outcome, or of the model's own mean
//     output. nnet uses the mean outcome.
//   - More classes, with an unweighted cross-entropy: the loss fails to beat that of the classes' frequencies, or the accuracy is two
//     standard errors below the majority's share.
//   - More classes, otherwise: every test example gets the same class, or only one class is ever right although it has at most 90 % of
//     the examples.
//   - Survival, in nnet: the concordance is at most 0.5 or, without hidden layers, the loss is no better than at the start.
//   - Any program: the loss, or a metric that earlier rounds had, could not be computed for the kept model, as when it predicts NaN. It
//     also warns if the kept model beats a constant but the last round's model does not.
//   - A private fit: the noisy accuracy is clearly below that of guessing, or the noisy loss of a standardised outcome is clearly above
//     2. The budget pays for no further sums, so most useless private models go unnoticed.
package curve
