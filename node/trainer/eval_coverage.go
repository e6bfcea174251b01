package trainer

import (
	"slices"

	"consilium/model/curve"
	"consilium/protocol"
)

// noteCoverage records which hospitals a sum of metrics lacks, so that the results can say whom each metric covers. The record is kept
// beside the state, because logged sums must replay to the same state.
func (t *Trainer) noteCoverage(before []byte, sum protocol.Vector) {
	s, err := t.decodeState(before)
	if err != nil || t.cfg.Keep == "" || len(sum) < t.Parties {
		return
	}
	e := s.pendingEvaluation()
	if e == nil || e.Phase > 0 || e.set().isVote() {
		return
	}

	gap := curve.Gap{Round: e.Round}
	for i, flag := range sum[:t.Parties] { // see contributorsBlock
		if member := (Config{Number: i + 1, Helpers: t.cfg.Helpers}); flag == 0 && !member.Helpers.Has(protocol.Party(i+1)) {
			gap.Hospitals = append(gap.Hospitals, member.programNumber())
		}
	}
	if gap.Hospitals == nil {
		return
	}

	set := e.set()
	for i, name := range t.Metrics {
		if slices.Contains(set.Metrics, i) || set.Scores && slices.Index(t.AUCMetrics(), i) == set.Outcome {
			gap.Metrics = append(gap.Metrics, name)
		}
	}
	if err := curve.NoteGap(t.cfg.Keep, gap); err != nil {
		t.cfg.Logger.Error("save which hospitals a metric covers", "error", err)
	}
}

// noteUnlabelled records that the flags of a round have left too few hospitals for a sum of scores: see hasScores. The state shows only
// that there is no AUC, as it does if an outcome is rare.
func (t *Trainer) noteUnlabelled(before, after []byte) {
	if !t.Scores || t.dp != nil || t.cfg.Keep == "" {
		return
	}
	s, err := t.decodeState(before)
	if err != nil || !t.evaluates(s) {
		return
	}
	if step, _ := t.layout(s); step != StepTrain && step != StepEvaluate { // no other round has flags
		return
	}

	next, _ := t.decodeState(after)                                // Apply has just encoded it
	if e := next.pendingEvaluation(); e != nil && e.set().Scores { // the sets with scores come first
		return
	}
	if err := curve.NoteGap(t.cfg.Keep, curve.Gap{Round: s.modelRound(), Unlabelled: true}); err != nil {
		t.cfg.Logger.Error("save why there is no joint AUC", "error", err)
	}
}
