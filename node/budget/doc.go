// Package budget accounts for a hospital's differential privacy budget. The cost of each study is written into the home's record,
// and a study that would exceed the budget is refused. A cost is a curve of Rényi differential privacy, which the record holds by
// its parameters: ρ (zero-concentrated DP), and the sampled steps of a training by DP-SGD.
package budget
