// Package frame encodes what a stream between two hospitals carries: length-prefixed frames, and the request for a part. It does
// not use the network.
package frame
