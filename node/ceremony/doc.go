// Package ceremony stores a hospital's state of the distributed generation of a threshold Paillier key (protocol/keygen): a
// checkpoint during the ceremony, and afterwards the key share, the signatures on the transcript, and the signed roster of the next
// epoch. The package uses no network.
package ceremony
