package testnet

import (
	"fmt"
	"slices"
	"strings"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/model/loop"
)

// describeUntested names the hospitals for whose lack of test examples a training has no joint metrics. Only a rehearsal knows them all.
func (x *programTraining) describeUntested(r curve.Report) []string {
	hasMetrics := func(p curve.Point) bool { return len(p.Metrics) > 0 }
	if len(r.Own) == 0 || slices.ContainsFunc(r.Points, hasMetrics) || x.plan.Privacy != nil {
		return nil
	}

	hasEnough := func(p curve.Point) bool { return p.Tested >= x.plan.Smallest }
	untested := slices.DeleteFunc(slices.Clone(x.Names), func(name string) bool {
		return slices.ContainsFunc(r.Own, func(own curve.Own) bool { return own.Hospital == name && slices.ContainsFunc(own.Points, hasEnough) })
	})
	if len(untested) == 0 {
		return nil
	}
	return []string{fmt.Sprintf("There are no joint metrics, because %s %s fewer than %d test examples, and a joint metric needs %d hospitals.",
		words.And(words.Names(untested)), words.Plural(len(untested), "has", "have"), x.plan.Smallest, x.plan.SmallestSet),
		"Let the script hold back more examples there."}
}

// sayBatchOnce replaces the hospitals' remarks on the size of the batch, which is the same for all, by one warning.
func sayBatchOnce(r *curve.Report) {
	isOnBatch := func(remark curve.Remark) bool { return strings.HasPrefix(remark.Text, loop.LargerBatch) }
	if i := slices.IndexFunc(r.Remarks, isOnBatch); i >= 0 {
		r.Warnings = append(r.Warnings, r.Remarks[i].Text)
		r.Remarks = slices.DeleteFunc(r.Remarks, isOnBatch)
	}
}
