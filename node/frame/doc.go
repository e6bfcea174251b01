// Package frame defines the encodings on the streams between two hospitals: length-prefixed frames, requests for parts, and the
// items of interactive computations. It does not use the network.
package frame
