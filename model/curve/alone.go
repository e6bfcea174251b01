package curve

import (
	"fmt"
	"slices"

	"consilium/internal/base/words"
)

// SetAlone completes the own curve at an index with what a training of that hospital alone has found. Without metrics it has failed.
func (r *Report) SetAlone(i int, found Own) {
	own := &r.Own[i]
	own.Alone = found.Alone
	own.Comparison = found.Comparison
	own.Events = found.Events
	if own.Alone == nil {
		r.Remarks = append(r.Remarks, Remark{own.Hospital, "The training on its own patients alone failed. The log says why."})
	}

	for _, p := range found.Points {
		if p.Tested > 0 && At(own.Points, p.Round).Tested == 0 {
			own.Points = slices.Insert(slices.Clone(own.Points), len(own.Points)-len(from(own.Points, p.Round)), p)
		}
	}
}

// aloneCautions says how to read the column of a program that was trained alone, or that it is still to come.
func (r Report) aloneCautions() []string {
	if r.AwaitsAlone && len(r.Own) > 0 {
		return []string{fmt.Sprintf("The training at %s alone has not finished yet. Its column will appear here.", words.Name(r.Own[0].Hospital))}
	}
	if r.Question == 0 && r.isChosen() && slices.ContainsFunc(r.Own, func(own Own) bool { return own.Alone != nil }) {
		return []string{"A model trained alone chose its round on that hospital's test examples only, which favours it."}
	}
	return nil
}
