package testnet

// draftedAs090 reports whether the sweeps of a release fitted an outcome of 0.0 and 1.0 as a number, took a repeated patient number as an
// input, and merged the sites 1.1 and 1.10.
func draftedAs090(release string) bool { return sharedOneDraw(release) || release == "0.9.0" }
