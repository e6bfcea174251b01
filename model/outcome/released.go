package outcome

import "consilium/model/na"

// This file has the calls of earlier releases, for the members that still run them and for recognising their studies.

func (r Request) callOf0100() Call {
	return Call{Text: r.text(r.firstOptions(1, na.Mean)), Rows: max(r.Rows, ValidRows)}
}

func (r Request) callOf0110() Call {
	options := r.firstOptions(1, na.Typical)
	if r.Rows != CompleteRows {
		options = append(options, enabled("simplify"))
	}

	method := Adam
	if r.suitsLBFGS() {
		method = LBFGS
		options = append(options, quoted("optimiser", "lbfgs"))
	}
	return Call{Text: r.text(options), Method: method, Rows: max(r.Rows, ValidRows)}
}
