// Package trainertest is a fake training program for tests, which needs no Python: the test binary starts itself as a child process
// and speaks the frames of docs/reference/programs.md. It adds a known change to the model in each round, or injects the fault that the
// study's settings name.
package trainertest
