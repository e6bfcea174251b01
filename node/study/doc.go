// Package study parses and validates study files, which define what a federation computes. A study is a TOML file that names the
// questions, task or program, the aggregation scheme and the deadlines. Its hash is in every round description. The package uses no
// network.
package study
