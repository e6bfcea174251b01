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
}

// Median is the time by which half of a group had the event.
type Median struct {
	Strata   string `json:"strata"`
	Estimate Number `json:"estimate"`
	ConfLow  Number `json:"conf.low"`
	ConfHigh Number `json:"conf.high"`
}

// CauseTest says whether groups differ in one cause.
type CauseTest struct {
	Cause string `json:"cause"`
	Test
}

// Concordance is a share of pairs of patients, among all in whom it is known who had the event first. In these pairs that
// patient has the higher risk. Equal risks count half (Harrell and others 1982, Journal of the American Medical Association
// 247, 2543). Its error is the infinitesimal jackknife's, by how much each patient's own pairs move the share.

// Pairs counts pairs of patients in one hospital, as R does.
type Pairs struct {
	Concordant Count `json:"concordant"`
	Discordant Count `json:"discordant"`
	TiedRisk   Count `json:"tied.x"`
	TiedTime   Count `json:"tied.y"` // had the event on one day
	TiedBoth   Count `json:"tied.xy"`
}

// Hazards are proportional if no hazard ratio changes with time: if no interaction of a column with a function g of time is
// needed. This is the score test of these interactions, in the model without them (Grambsch, Therneau 1994, Biometrika 81, 515;
// R's cox.zph).

// ZPH is the test of a variable, or of all of them (GLOBAL).
type ZPH struct {
	Term string `json:"term"`
	Test
	Transform string `json:"transform"` // g
}
