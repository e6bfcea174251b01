package trainer

import (
	"context"
	"errors"
	"math"
	"slices"
	"strings"
)

// A training equals the pooled one only if the examples of a table are those of its parts taken together. To test that, a hospital's
// patients are divided into a small probe and the rest. The program runs on both and on the whole, and gives a fingerprint of each
// example's gradient at the untrained model. The fingerprints are compared as multisets, since the program may sort, group or repeat
// its rows. All runs are at one hospital, and nothing of them enters a sum or the packed program.

const (
	ownStatisticsPrefix = "One patient's gradient depends on the other rows of the hospital's table, "
	uncheckedPrefix     = "It could not be checked that the program treats each patient independently of the hospital's other rows, because "

	remedies = "Take means and counts from consilium.pooled, the numbers of labels from the dictionary's levels, and those of words " +
		"from a tokeniser that is packed with the program, or from a fixed hash. To balance classes, use pos_weight."

	faultOfOwnStatistics = ownStatisticsPrefix + differsFromPooled +
		". That is so if the program standardises, imputes, weights, or numbers labels or words by its own rows. " + remedies
	faultOfResampling = ownStatisticsPrefix + differsFromPooled +
		". The program repeats or drops examples according to its own rows, as in balancing classes. Use pos_weight or class weights, " +
		"from the counts of consilium.pooled."
	faultOfOwnModel = ownStatisticsPrefix + differsFromPooled +
		". With a part of the table the program builds a model of another shape, as from a vocabulary or classes of its own. " + remedies

	uncheckedNoTable     = uncheckedPrefix + "its examples do not come from the table. " + remedies
	uncheckedFewPatients = uncheckedPrefix + "the table has too few patients."
	uncheckedFails       = uncheckedPrefix + "it fails on a part of the table, or on a single example. " + remedies
	uncheckedSlow        = uncheckedPrefix + "its trial runs took too long."
	uncheckedTooMany     = uncheckedPrefix + "a few patients already have too many examples."
	uncheckedNoGradients = uncheckedPrefix + "single examples have no gradient, or the library is older than 0.6.0."
	uncheckedRandom      = uncheckedPrefix + "its examples change with the order of the rows, or are drawn at random. " + remedies
)

// mixesPatients reports whether a fault, also one that an earlier release worded, says that patients influence each other's gradients.
func mixesPatients(fault string) bool { return strings.HasPrefix(fault, ownStatisticsPrefix) }

// auditRows returns the fault that the program has with a hospital's rows, or the reason why that is not known, or "".
func auditRows(ctx context.Context, p *Plan, cfg Config) string {
	whole, hasTable := cfg.trialTable()
	if !hasTable {
		return uncheckedNoTable
	}

	most := p.maxFingerprints(cfg)
	return judgeRows(whole, most, func(t trialTable) (examples, error) {
		found, err := fingerprints(ctx, p, t.handTo(cfg), most)
		if err != nil && ctx.Err() != nil {
			err = errTrialTimeout
		}
		return found, err
	})
}

var errTrialTimeout = errors.New("the trial runs took too long")

// trial runs the program on a table.
type trial func(trialTable) (examples, error)

// judgeRows is auditRows for a program that fingerprints at most so many examples.
func judgeRows(whole trialTable, most int, run trial) string {
	// The rows of a patient may form one example, so only the program can tell whether fewer patients are needed still.
	whole = whole.thinned(most)
	if len(whole.training) < minTrialPatients {
		return uncheckedFewPatients
	}

	fault := compareWithParts(whole, most, true, run)
	// A program may rightly fail on a level that its study's population excludes.
	if fault == uncheckedFails && len(whole.absentLevels()) > 0 {
		return compareWithParts(whole, most, false, run)
	}
	return fault
}

// compareWithParts runs the program on a table and on its two parts. With invents, the probe gets the levels that the table lacks.
func compareWithParts(table trialTable, most int, invents bool, run trial) string {
	probe, rest := table.split()
	if invents {
		probe = probe.withLevels(table.absentLevels())
	}
	whole := probe.join(rest)

	all, err := run(whole)
	if err == nil && all.count > most { // a patient has many examples, such as windows of a signal
		fewer := table.thinned(len(table.training) * most * 3 / 4 / all.count)
		if len(fewer.training) < minTrialPatients {
			return uncheckedTooMany
		}
		return compareWithParts(fewer, most, invents, run)
	}

	var ofProbe, ofRest examples
	if err == nil {
		ofProbe, err = run(probe)
	}
	if err == nil && ofProbe.count == all.count && ofProbe.equal(all) && all.hasGradients() {
		return uncheckedNoTable
	}
	if err == nil {
		ofRest, err = run(rest)
	}

	switch {
	case err != nil:
		return faultOfFailedTrial(err)
	case ofProbe.count > most || ofRest.count > most:
		return faultOfResampling // a part has more examples than the whole
	case !all.hasGradients():
		return uncheckedNoGradients
	case all.equal(ofProbe.join(ofRest)):
		return ""
	}

	// Reversing the rows changes no statistic. Fingerprints that change even then are due to chance, or to the order.
	reversed, err := run(whole.reversed())
	if err != nil {
		return faultOfFailedTrial(err)
	}
	return explainDifference(all, reversed, ofProbe, ofRest, whole, probe)
}

func faultOfFailedTrial(err error) string {
	switch {
	case errors.Is(err, errOtherModel):
		return faultOfOwnModel
	case errors.Is(err, errTrialTimeout):
		return uncheckedSlow
	}
	return uncheckedFails
}

// explainDifference names the cause for which a table's examples are not those of its parts, or returns "" for a harmless one.
func explainDifference(all, reversed, ofProbe, ofRest examples, whole, probe trialTable) string {
	repeatable := reversed.shareAmong(all)
	partsFound := min(ofProbe.shareAmong(all), ofRest.shareAmong(all))
	isRepeated := all.count > whole.trainingRows() && repeatable == 1 && partsFound == 1

	switch isDeterministic := reversed.equal(all); {
	case isRepeated, isDeterministic && partsFound == 1:
		return faultOfResampling
	case isDeterministic, repeatable >= 0.5 && partsFound < repeatable/2:
		return faultOfOwnStatistics
	}

	// A random split keeps the same share of every table. Undersampling keeps more of the probe, which is rich in rare levels.
	keepsShare := func(rows func(trialTable) int) bool {
		expected := float64(all.count) * float64(rows(probe)) / float64(rows(whole))
		return math.Abs(float64(ofProbe.count)-expected) <= 1.5
	}
	if repeatable >= 0.5 && slices.ContainsFunc([]func(trialTable) int{trialTable.trainingRows, trialTable.rows}, keepsShare) {
		return ""
	}
	return uncheckedRandom
}
