// Package proposal holds the signed notices of hospitals about studies: proposals, decisions, who takes part, and how studies
// ended. All hospitals draw the same conclusions from the same signed notices, in any order. The package uses no network, disk or
// clock.
package proposal
