// Package programs runs interactive multi-party computations (protocol/interactive) over libp2p: training and regressions on secret
// shares, and distributed key generation. A Mesh has a link to every other member of the roster. Messages on it arrive once and in
// order.
package programs
