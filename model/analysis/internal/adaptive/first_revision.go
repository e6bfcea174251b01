package adaptive

// This file has the constants of revision 1, which a call without that option gets. With rare events or many inputs it shrinks a good model
// almost to a constant. It also misjudges rare levels, since it has no rowWeight, scoreUnit or tails. Its calls keep their bits, since
// stored studies were approved with them.

func (f Fit) firstTuning() tuning {
	return tuning{averaged: Steps / 2, clipShare: 0.5, scoresRidge: float64(f.ridge / 2)}
}

// firstDegrees counts every slope in full, and takes the gradients' noise for further degrees of freedom.
func (f Fit) firstDegrees(dispersion float64) float64 {
	return float64(f.Features()*max(1, f.Classes-1)) * (1 + float64(2*(f.noiseRatio/dispersion)))
}
