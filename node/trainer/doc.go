// Package trainer runs federated training with a user's training program, such as a PyTorch script. A child process, or one behind
// a socket, gets the joint model and answers with its update. The package encodes the update as integers for secure aggregation,
// and applies the server optimiser (FedAvg, FedAvgM or FedAdam) to the sum at every hospital. It uses no network and knows no study
// and no other hospital. docs/programs.md describes the frames.
package trainer
