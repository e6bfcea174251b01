// Package budget accounts for a hospital's differential privacy budget. The cost of each study is written into the home's record,
// and a study that would exceed the budget is refused. A cost is a curve of Rényi differential privacy, which the record holds by
// its parameters: ρ (zero-concentrated DP), and the sampled steps of a training by DP-SGD.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package budget
