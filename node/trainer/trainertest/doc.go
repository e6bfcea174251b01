// Package trainertest is a fake training program for tests, which needs no Python: the test binary starts itself as a child process
// and speaks the frames of docs/reference/programs.md. It adds a known change to the model in each round, or injects the fault that the
// study's settings name.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. To test a training program, use
// `hospital-node program check`.
package trainertest
