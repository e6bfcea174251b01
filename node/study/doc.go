// Package study describes what the hospitals of a federation agreed to compute. A study is a TOML file that names the questions,
// task or program, the aggregation scheme and the deadlines. Its hash is in every round description. The package uses no network.
package study
