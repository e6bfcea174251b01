// Package trainer runs federated training with a user's training program, such as a PyTorch script. A child process, or one behind
// a socket, gets the joint model and answers with its update. The package encodes the update as integers for secure aggregation,
// and applies the server optimiser (FedAvg, FedAvgM or FedAdam) to the sum at every hospital. It uses no network and knows no study
// and no other hospital. docs/programs.md describes the frames.
//
// # Arithmetic
//
// A hospital contributes round(f·(new − old)·L/range) for each value, where f is its number of examples relative to the last round and
// L = ⌊(2³¹−1)/n⌋. The sum is divided by this round's examples, and the joint step gives the same bits on every machine. A statistic
// of floats takes two words, and changes by up to L/4. With 8 bits, the change is quantised after norm and range have been applied.
package trainer
