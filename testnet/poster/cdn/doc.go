// Package cdn computes on numbers that stay encrypted under a threshold Paillier key (Cramer, Damgård, Nielsen 2001, "Multiparty
// computation from threshold homomorphic encryption"). It trains a small network whose weights no party sees. It is ordinary code
// over an interactive.Channel, with one engine for each party.
//
// All parties hold the same ciphertexts. Sums and public factors are local. For a product, one factor opens behind masks, one of
// each party, so that the parties hold it as a sum of shares. Each party raises the encryption of the other factor to its share,
// rerandomises the result and posts it. The product of these posts is the product of the factors.
//
// The opening also truncates. With masks h·2^d + l, the truncated number is the opened number without its low d bits, less Σ h,
// up to (n+1)/2 units of its last place. One honest party's mask alone is uniform, and longer by Hiding bits than what it hides.
// So every number leads to the same openings with the same probability, up to 2^(1−Hiding). These differences add up: 6,300
// openings with 64 bits, in a training on XOR, distinguish numbers with 2^−50.
//
// The package is for parties that follow the protocol (semi-honest) and may collude. Fewer than the key's threshold learn only
// what is opened by name. That can be much: 50 exact losses are 50 equations for 25 weights. Nothing proves that a post is right.
// A wrong one ruins the result, and its sender is not found.
package cdn
