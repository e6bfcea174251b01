// Package onnx writes models for other programs, in the Open Neural Network Exchange format: Marshal makes
// a file that onnxruntime and others run. Each variable is an input of its own, a value a patient.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should run studies through
// the hospital-node command or its Python and R clients.
package onnx
