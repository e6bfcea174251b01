package result

// Point is a time of a survival curve.
type Point struct {
	Strata   string `json:"strata"`
	Cause    string `json:"cause,omitempty"` // the curve is the share that has had it; without, the share without the event
	Time     Number `json:"time"`
	Risk     Count  `json:"n.risk"`
	Event    Count  `json:"n.event"`
	Censor   Count  `json:"n.censor"`
	Estimate Number `json:"estimate"`
	StdError Number `json:"std.error"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
	// Start is the first time of the interval that ends at Time, in an answer that has a Step. Until then the curve is level.
	Start  Number `json:"-"`
	Bounds Bounds `json:"-"`

	Accuracy accuracy `json:"-"`
}

// Median is the time by which half of a group had the event.
type Median struct {
	Strata   string `json:"strata"`
	Estimate Number `json:"estimate"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
	Bounds   Bounds `json:"-"`
}

// CauseTest is Gray's test for one cause.
type CauseTest struct {
	Cause string `json:"cause"`
	Test
}

// The concordance of a Cox model, Harrell's C, is computed from [Pairs]. It is the share of comparable pairs in which the patient with
// the earlier event has the higher risk, with ties counting half (Harrell and others 1982, Journal of the American Medical Association
// 247, 2543).

// Pairs counts pairs of patients in one hospital, as R does.
type Pairs struct {
	Concordant Count `json:"concordant"`
	Discordant Count `json:"discordant"`
	TiedRisk   Count `json:"tied.x"`
	TiedTime   Count `json:"tied.y"` // had the event on one day
	TiedBoth   Count `json:"tied.xy"`
}

// ZPH is R's cox.zph: the test of proportional hazards for one variable, or for all (GLOBAL).
type ZPH struct {
	Term string `json:"term"`
	Test
	Transform string `json:"transform"` // the function of time with which the variable interacts
}
