// Package nnet answers nnet: a multilayer perceptron for a numeric, binary, categorical or survival outcome, trained by federated
// Adam, L-BFGS, gradient descent or federated averaging, with early stopping on patients that each hospital holds back. The flag
// --outcome stands for a call of it, and docs/reference/nnet.md describes its options.
//
// Start with [Network.Step] in train.go. In a round of the training, it gets this hospital's gradient from package neural, and hands
// the sum over the hospitals to takeStep and move, which compute the next weights.
//
// # What it reveals
//
// It reveals the moments of the columns and the sizes of the classes, in each round the summed gradient with the test metrics, and
// finally the counts for the AUC. With the option missing it fills gaps in the inputs, and reveals how many training rows have each
// input. docs/design/leaks.md says what a member can compute from these sums.
//
// With reveal = "answer" the rounds run on secret shares, and neither gradients nor intermediate weights are revealed. With
// differential privacy, a [Training] takes its place, and reveals noisy sums only.
//
// # L-BFGS with carried gradients
//
// Under optimiser = "carried-lbfgs", two sums need every hospital: the counts for the disclosure rules, and the columns' moments. A
// constant column, or a range wider than 20,000 standard deviations, takes a third. Every later sum may be partial, that is, lack
// some training rows.
//
// Each step follows the total of the present hospitals' gradients and the absent ones' carried gradients. A step of length d, in the
// weights of standardised inputs, multiplies the weight of a carried gradient by 1.5/(1.5 + d). When a hospital returns after more
// than three rounds, the search continues from the new total and keeps its curvature.
//
// There is no line search, and the training loss is never summed. Each round tries one step of at most length 1 from the last point
// that lowered the loss, and estimates the change of the loss from the gradients at both ends. If the loss has risen, the next step
// starts from the same point, and is at most half as long. On a partial sum a step is at least 0.001 long, because a model is summed
// over only one set of hospitals.
//
// The direction, from ten pairs of a step and its change of the gradient, is that of Nocedal (1980), with the damping of Powell
// (1978); optimiser.LBFGS computes it. The trial step, the fade and the rules for ending are this project's, and have no proof of
// convergence. Their constants were chosen in simulations that included the README's table and seeds.
//
// # Informed totals
//
// A carried gradient fades, so after a long absence the total no longer represents that hospital. The total is called informed while
// it represents all of them. That requires that the hospitals' training rows, each counted with the weight of its hospital's
// gradient, add up to 90 % of all training rows, and that no gradient's weight is below 0.1, or below 0.9 in a regression.
//
// When the best model is chosen, a model from an informed total is preferred in two ways. It replaces a best model from an uninformed
// total without a vote. It also wins against an earlier model that more hospitals have tested, if the training was still improving
// when one of them left.
//
// # The end of the search
//
// The loss has settled when ten steps have changed it by less than a tolerance, or when the next would be shorter than 10⁻⁶. The
// tolerance is 2 % of the loss's whole change or of the current test loss, whichever is smaller. It is 10⁻⁶ of the whole change in
// three cases: for a regression on a full sum, without test patients, and if the call sets rounds. One short step follows, so that
// the final test need not wait for the hospitals of the last gradient.
//
// Neither a settled loss nor the patience ends the training until the total is informed, or no hospital has returned for 90 rounds.
package nnet
