// Package input reports mistakes in the arguments and files of a testnet, as opposed to failures of a run.
package input
