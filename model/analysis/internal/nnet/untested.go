package nnet

import "consilium/model/curve"

// Untested returns the network without any sum over its test patients. They are still held back, as the approvers have read, and as the
// comparison with other studies assumes.
func (n Network) Untested() *Network {
	n.unusedTest = max(n.Test, n.unusedTest)
	n.Test = 0
	n.Rule = curve.Rule{}
	n.keepsFullest = false
	n.regression.Rule = curve.Rule{}
	n.regression.keepsFullest = false
	return &n
}

// IsUntested reports whether the network holds back test patients, but is not tested on them.
func (n Network) IsUntested() bool { return n.unusedTest > 0 }
