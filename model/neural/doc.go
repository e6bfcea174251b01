// Package neural is a multilayer perceptron with any number of outputs, and its losses.
//
// [Network.Gradient] and the losses run on a hospital's own patients. [Network.Start] and [Network.AddDecay] enter the
// state that hospitals share, and give the same bits on every processor.
package neural
