// Package fitted holds models that hospitals fitted together: to keep, to pass on, and to use for new patients. A model is a
// formula over the variables of a dictionary, and does not depend on how it was fitted. Read reads a model, Predict uses it, and
// package model/onnx writes it for other programs.
package fitted
