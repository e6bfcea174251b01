// Package onnx writes models for other programs, in the Open Neural Network Exchange format: Marshal makes
// a file that onnxruntime and others run. Each variable is an input of its own, a value a patient.
package onnx
