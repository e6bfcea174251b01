// Package neural is a multilayer perceptron with any number of outputs, its losses, and the Adam optimiser.
//
// [Network.Gradient] and the losses run on a hospital's own patients. [Adam.Step] runs on the aggregate, and gives the same bits
// on every processor.
package neural
