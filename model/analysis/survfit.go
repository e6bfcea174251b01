package analysis

import (
	"slices"

	"consilium/model/formula"
	"consilium/model/table"
)

// survivalCurves is Kaplan and Meier's estimate (1958, Journal of the American Statistical Association 53, 457) from the number of
// patients with and without the event at each time. With several causes it is the cumulative incidence of each. Groups are
// compared by each hospital's own expected events, so the test is exact where the times of the curve are not.
type survivalCurves struct {
	actuarialTable
	layers int      // further strata, or 0: the groups of the table are each compared group in each of them
	labels []string // of the groups
	strata bool     // groups are compared within hospitals only
	times  []Number // at which the answer evaluates the curves
}

var survfitKind = kindSpec{
	Name:     "survfit",
	Examples: []string{"survfit(Surv(days, died) ~ arm)"},
	Answers: "Kaplan–Meier curves, medians, log-rank tests, also stratified; survival at `times = c(365, 1826)`. With " +
		"competing risks (the first level is censoring): cumulative incidence and Gray's test",
	InR:     "`survfit`, `survdiff`, `cuminc`",
	Exact:   "tests stratified by hospital",
	Near:    "curves, medians and the unstratified Gray's test, from intervals of time",
	Refused: "a group has fewer than 10 patients",
	Title:   "Patients without {outcome} over time",
	Results: []string{"how many patients are without the event after some time"},
	read:    survfit,
	Modes: modes{
		modeSums:         {optionHospitalStrata, optionStrata},
		modeNoise:        nil,
		modeCoefficients: {optionHospitalStrata},
		modeAnswer:       {optionHospitalStrata},
	},
}

// survfit reads survfit(Surv(time, event) ~ group).
func survfit(c call) (*Spec, error) {
	left, right, err := c.formula("survfit(Surv(days, died) ~ arm)", "times")
	if err != nil {
		return nil, err
	}
	s := survivalCurves{actuarialTable: actuarialTable{exact: c.Exact}}
	if s.survOutcome, err = readCauses(c, left); err != nil {
		return nil, err
	}
	if s.entry != nil {
		return nil, left.Errorf("Surv(from, to, event) is for coxph, and survfit takes Surv(%s, %s)", s.exit.Name, s.event.Name)
	}
	if s.times, err = readTimes(c, s.exit); err != nil {
		return nil, err
	}
	var layers, groups []*table.Variable
	needs := s.survOutcome.variables()
	for _, e := range summands(right) {
		strata, within, err := c.strata(e)
		switch {
		case err != nil:
			return nil, err
		case strata || within != nil:
			s.strata, layers = s.strata || strata, append(layers, within...)
		case e.Kind == formula.Number && e.Text == "1":
		default:
			v, err := c.category(e)
			if err != nil {
				return nil, err
			}
			needs, groups = union(needs, []string{v.Name}), append(groups, v)
		}
	}

	for _, v := range layers {
		s.layers, needs = max(1, s.layers)*len(v.Levels), union(needs, []string{v.Name})
	}
	groups = append(layers, groups...)

	var cells []group
	if groups != nil {
		if s.by, err = c.crossing(groups); err != nil {
			return nil, err
		}
		needs, s.labels = union(needs, []string{s.by.Name}), c.groupLabels(s.by)
	}
	if len(groups) > 1 {
		s.labels, cells = s.by.Levels, crossedGroups(groups...)
	}

	if s.exact && !s.isDiscrete() {
		return nil, left.Errorf("%s needs a step in the dictionary, such as 1 for days, of which its range has at most %d", s.exit.Name,
			maxCells)
	}
	return &Spec{needs: needs, groups: cells, invalid: s.survOutcome.invalid(), method: s}, nil
}

// readTimes reads times = c(…), in ascending order.
func readTimes(c call, of *table.Variable) (times []Number, err error) {
	o := options{call: c, example: "survfit(Surv(days, died) ~ arm, times = c(365, 730))"}
	for _, time := range o.numbers("times", 0, of.Range[1], 0) {
		times = append(times, Number(time))
	}
	if len(times) > maxTimes {
		o.fail(c.Expr, "%d times, at most %d: the answer has the whole curve, too", len(times), maxTimes)
	}

	slices.Sort(times)
	return slices.Compact(times), o.err
}

// compared returns how many groups a test compares.
func (s survivalCurves) compared() int { return s.groups() / max(1, s.layers) }

// tests compares the groups within each stratum: by the log-rank test, or by Gray's for each cause.
func (s survivalCurves) tests(moments []timePoint) (list []logRankSums) {
	n := s.compared()
	for cause := range max(1, len(s.causeNames())) {
		sums := newLogRank(n).values()
		for first := 0; first < s.groups(); first += n {
			own := make([]timePoint, len(moments))
			for i, m := range moments {
				own[i] = timePoint{m.time, m.atRisk[first : first+n], m.entered[first : first+n], m.ended[first : first+n]}
			}

			test := logRank
			if s.causeNames() != nil {
				test = func(moments []timePoint, groups int) logRankSums { return gray(moments, groups, 1+cause) }
			}
			for i, x := range test(own, n).values() {
				sums[i] += x
			}
		}
		list = append(list, logRankOf(sums, n))
	}

	return list
}

// within reads the tests again from their sums over hospitals.
func (s survivalCurves) within(sums []float64) (list []logRankSums) {
	for length := newLogRank(s.compared()).length(); len(sums) > 0; sums = sums[length:] {
		list = append(list, logRankOf(sums[:length], s.compared()))
	}
	return list
}

// Step sums the tests within hospitals, and then the life table, whose intervals depend on the number of patients.
func (s survivalCurves) Step(state State) Step {
	if state["logrank"] != nil {
		return s.actuarialTable.Step(state)
	}

	length := max(1, len(s.causeNames())) * newLogRank(s.compared()).length()
	return store("logrank", length, func(rows *table.Table) (part []float64) {
		for _, t := range s.tests(s.ofHospital(rows)) {
			part = append(part, t.values()...)
		}
		return part
	})
}

func (s survivalCurves) Reveals() string {
	if s.exact {
		return "For each day and group: how many patients had the event."
	}
	return "For each group: how many patients had the event, in steps of 30 or 90 days. Steps with fewer than 10 patients are joined."
}
