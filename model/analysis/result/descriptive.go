package result

// Cell is a number or a level of a category in one group of a Table 1. Group "" is all patients.
type Cell struct {
	Variable string  `json:"variable"`
	Level    string  `json:"level,omitempty"`
	Group    string  `json:"group"`
	N        Count   `json:"n"`
	Missing  Count   `json:"missing"`
	Percent  *Number `json:"percent,omitempty"` // of those in whom it is not missing
	Mean     *Number `json:"mean,omitempty"`
	SD       *Number `json:"sd,omitempty"`
	Q1       *Number `json:"q1,omitempty"`
	Median   *Number `json:"median,omitempty"`
	Q3       *Number `json:"q3,omitempty"`

	// MissingLimit is set if noise explains the count of missing values, which is then given as 0. It is the count's upper 95 % limit.
	MissingLimit Count `json:"missing.limit,omitempty"`
	// MeanMargin is the distance by which noise moves the mean at most, in 95 % of all studies. It leaves out the error of sampling.
	MeanMargin *Number `json:"mean.margin,omitempty"`
	// SDMargin is the same for the standard deviation. Both are undefined where noise hides it.
	SDMargin *Number `json:"sd.margin,omitempty"`
}

// Comparison holds the tests of one variable of a Table 1.
type Comparison struct {
	Variable string  `json:"variable"`
	ANOVA    *Number `json:"p.anova,omitempty"`   // equal variances
	Welch    *Number `json:"p.welch,omitempty"`   // unequal ones
	Kruskal  *Number `json:"p.kruskal,omitempty"` // ranks, whatever the distribution
	Ranks    *Number `json:"statistic.kruskal,omitempty"`
	ChiSq    *Number `json:"p.chisq,omitempty"`
	SMD      *Number `json:"smd,omitempty"` // standardised difference of two groups
}

// Balance is a number, or a level of a category, without weights and with them.
type Balance struct {
	Variable string `json:"variable"`
	Level    string `json:"level,omitempty"`
	Before   Means  `json:"before"`
	After    Means  `json:"after"`
}

// Means holds the mean of each group, or for a level its proportion.
type Means struct {
	Mean []Number `json:"mean"`
	// SMD is the standardised mean difference, in unweighted standard deviations (Austin, Stuart 2015, Statistics in Medicine 34,
	// 3661). It is nil unless there are two groups.
	SMD *Number `json:"smd,omitempty"`
}

// OddsRatio is an odds ratio with its 95 % confidence interval, and the test of whether it is 1.
type OddsRatio struct {
	Estimate  Number   `json:"estimate"`
	Conf      []Number `json:"conf"`
	Statistic *Number  `json:"statistic,omitempty"`
	PValue    Number   `json:"p.value"`
}

// TwoSample is the result of t.test or wilcox.test.
type TwoSample struct {
	Method    string `json:"method"`
	Statistic Number `json:"statistic"` // t, or W
	PValue    Number `json:"p.value"`

	// Of the t test: its degrees of freedom, and the mean of the first group less that of the second, with its confidence interval.
	DF       *Number `json:"parameter,omitempty"`
	Estimate *Number `json:"estimate,omitempty"`
	ConfLow  *Number `json:"conf.low,omitempty"`
	ConfHigh *Number `json:"conf.high,omitempty"`
}
