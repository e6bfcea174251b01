// Package rig provides what real nodes need to run on one machine: their homes, roster and Paillier key, child processes with a
// control socket, and a simulated network in virtual time. It knows neither studies nor fault schedules; package testnet decides
// what happens when.
package rig
