// Package results writes the results of a finished study into a folder: answers as JSON, CSV and HTML, models, and predictions for
// a hospital's own patients.
//
// This package is a part of hospital-node. Its exported names are stable and are not extended. New programs should use
// [consilium/node/secagg] for secure sums, and the hospital-node command with --json to operate a node.
package results
