// Package mpc runs interactive multi-party computation (MPC) over libp2p: training and regressions on secret shares, and
// distributed key generation. Its programs are those of protocol/interactive; users' training programs are run by package trainer.
//
// A [Mesh] has a reliable, ordered link to every other member of the roster, and [Mesh.Compute] runs a program over these links.
// A run is named by a hash of the random incarnations of all processes, so nothing from an earlier run enters it.
package mpc
