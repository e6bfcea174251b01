package fit

import (
	"math"

	"consilium/model/analysis/internal/engine"
	"consilium/model/analysis/internal/num"
	"consilium/model/analysis/result"
	"consilium/model/curve"
	"consilium/model/ranking"
	"consilium/model/table"
)

// HasRanking reports whether the two sums of package ranking are known, or the single one of release 0.1.0.
func HasRanking(state engine.State) bool {
	return state[KeyScoreGroups] != nil || state[keyBins] != nil
}

// HasBegunRanking reports whether the groups of scores are fixed. Their scale must not change afterwards.
func HasBegunRanking(state engine.State) bool { return state[keyDeciles] != nil }

// ScoreGroups returns the counts of the patients by their scores, and the log-odds at which each group but the last ends.
func ScoreGroups(s ranking.Scale, state engine.State) (groups []curve.Group, borders []float64) {
	sums := state[KeyScoreGroups]
	if len(state[keyDeciles]) != ranking.SizesLength || len(sums) != s.Length(state[keyDeciles]) {
		return nil, nil
	}

	for i := range len(sums) / ranking.LotLength {
		firstBin := ranking.Lots(state[keyDeciles])[i][0]
		for _, g := range ranking.Groups(sums[i*ranking.LotLength:][:ranking.LotLength]) { // none if it is empty
			if groups != nil {
				borders = append(borders, curve.Border(s.Middle, s.Spread, firstBin-1))
			}
			groups = append(groups, curve.Group{Examples: int(g.Patients), Events: int(g.Events), Predicted: g.Predicted / g.Patients})
		}
	}
	return groups, borders
}

// RankingStep returns the next of the two sums from which the AUC and the calibration follow.
func RankingStep(s ranking.Scale, state engine.State, predict func(rows *table.Table) (scores, outcomes []float64)) engine.Step {
	// The first sum (keyDeciles) counts patients by score, which fixes groups that are large enough to reveal. The second
	// (KeyScoreGroups) sums within these groups.
	length := s.Length(state[keyDeciles])
	local := func(rows *table.Table) []float64 {
		scores, outcomes := predict(rows)
		if state[keyDeciles] == nil && rows.Repeats {
			scores, outcomes = oncePerPatient(rows, scores, outcomes)
		}

		part := s.Add(state[keyDeciles], scores, outcomes)
		if state[keyDeciles] != nil && engine.CountPatients(rows) < rows.Rows {
			ranking.MarkDependent(part)
		}
		return part
	}
	if state[keyDeciles] != nil {
		return engine.Store(KeyScoreGroups, length, local)
	}

	return engine.Store(keyDeciles, length, local).Then(func(state engine.State) engine.State {
		// The counts allow no second sum, so the state records that there is no AUC.
		if s.Length(state[keyDeciles]) == 0 {
			return state.With(KeyScoreGroups, NoAUC)
		}
		return state
	})
}

// oncePerPatient keeps each patient's first row with the event and first row without it, so that the sizes from which groups of scores
// are formed count patients.
func oncePerPatient(rows *table.Table, scores, outcomes []float64) (keptScores, keptOutcomes []float64) {
	for _, own := range engine.RowsByPatient(rows) {
		var seen [2]bool
		for _, row := range own {
			if event := int(num.Indicator(outcomes[row] == 1)); !seen[event] {
				seen[event] = true
				keptScores = append(keptScores, scores[row])
				keptOutcomes = append(keptOutcomes, outcomes[row])
			}
		}
	}
	return keptScores, keptOutcomes
}

// NoAUC, stored under KeyScoreGroups as its only value, means that no AUC is computed.
const NoAUC = 0

// AddAUCAndCalibration adds the area under the ROC curve, and how probabilities compare with what happened. As for survival curves,
// bounds are given only where the figure cannot stand alone.
func AddAUCAndCalibration(a *result.Answer, state engine.State) {
	if state[keyBins] != nil {
		AddBinnedScores(a, state[keyBins])
		return
	}
	if len(state[KeyScoreGroups]) < ranking.LotLength {
		if HasBegunRanking(state) && HasRanking(state) {
			engine.AddNote(a, "The AUC and the calibration are withheld: without one hospital's patients, too few have one of the outcomes.")
		}
		return
	}

	auc, ok := ranking.AUCOf(state[KeyScoreGroups])
	a.Glance["auc"] = result.Number(math.NaN())
	a.Calibration = bins(state)
	if !ok {
		return
	}

	a.Glance["auc"] = result.Number(auc.Estimate)
	if hasReleasedCorrection(state[KeyScoreGroups]) { // a hospital that fetches such a study must write the results that the others have
		return
	}
	if !auc.IsAccurate() {
		a.Glance["auc.bound.low"] = result.Number(auc.Low)
		a.Glance["auc.bound.high"] = result.Number(auc.High)
	}

	if auc.Dependent || a.Errors != nil && a.Errors.Clusters > 0 {
		engine.AddNote(a, "The AUC has no confidence interval, because the rows of one patient or cluster are not independent.")
		return
	}
	a.Glance["auc.conf.low"] = result.Number(auc.ConfLow)
	a.Glance["auc.conf.high"] = result.Number(auc.ConfHigh)
	if auc.Widened {
		engine.AddNote(a, "The AUC's confidence interval is widened to allow for the grouping of the scores.")
	}
}

// bins returns the calibration table: the predicted and the observed risk in each group of scores.
func bins(state engine.State) (list []result.Bin) {
	for _, g := range ranking.Groups(state[KeyScoreGroups]) {
		list = append(list, binOf(g))
	}
	return list
}

func binOf(g ranking.Group) result.Bin {
	return result.Bin{
		N:         result.Count(g.Patients),
		Event:     result.Count(g.Events),
		Predicted: result.Number(g.Predicted / g.Patients),
		Observed:  result.Number(g.Events / g.Patients),
	}
}
