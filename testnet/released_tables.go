package testnet

// draftedAs090 reports whether the sweeps of a release fitted an outcome of 0.0 and 1.0 as a number, took a repeated patient number as an
// input, and merged the sites 1.1 and 1.10.
func draftedAs090(release string) bool { return sharedOneDraw(release) || release == "0.9.0" }

// draftedAs0110 reports whether the sweeps of a release took codes for quantities, and people's names for levels.
func draftedAs0110(release string) bool {
	return draftedAs090(release) || release == "0.10.0" || release == "0.11.0"
}

// draftedAs0120 reports whether the sweeps of a release paired similar headers by position, and took every limit for its value.
func draftedAs0120(release string) bool { return draftedAs0110(release) || release == "0.12.0" }

// draftedAs0130 reports whether the sweeps of a release read their tables by the rules of release 0.13.0 or earlier.
func draftedAs0130(release string) bool { return draftedAs0120(release) || release == "0.13.0" }

// draftedAs0140 reports whether the sweeps of a release took a flag with a rare 9 for a quantity.
func draftedAs0140(release string) bool { return draftedAs0130(release) || release == "0.14.0" }
