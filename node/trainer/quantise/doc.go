// Package quantise encodes the change of a tensor in 8 bits a value, so that the encodings of all parties can be summed by secure
// aggregation and decoded once. New makes the Codec that all parties share in a round.
//
// Encoding takes three steps. A randomised Hadamard transform spreads outliers, so that the values are close to normally
// distributed. They are scaled, clipped to the party's share of a byte, and rounded stochastically, which is unbiased. Four of
// them are packed into a word of 32 bits as signed digits, so the sum of the words contains the sums of the digits.
//
// Decoding uses integers only, and gives the same bits on every machine.
package quantise
