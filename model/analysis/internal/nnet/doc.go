// Package nnet answers nnet: a multilayer perceptron for a numeric, binary, categorical or survival outcome, trained by federated
// Adam, L-BFGS, gradient descent or federated averaging, with early stopping on patients that each hospital holds back.
//
// With the option missing it fills gaps in the inputs, and reveals how many training rows have each input.
//
// It reveals the moments of the columns and the sizes of the classes, in each round the summed gradient with the test metrics, and
// finally the counts for the AUC. With reveal = "answer" the rounds run on secret shares, and neither gradients nor intermediate
// weights are revealed. With differential privacy, [Private] trains by DP-SGD, and reveals noisy sums only.
package nnet
