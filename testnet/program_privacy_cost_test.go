package testnet

import (
	"testing"

	"consilium/model/curve"
	"consilium/node/trainer"
)

func TestTheCostOfPrivacyLeavesOutALossInAnotherUnit(t *testing.T) {
	points := []curve.Point{{Tested: 10, Metrics: map[string]float64{"loss": 0.4, "absolute_error": 250}}}
	training := curve.Report{Own: []curve.Own{{Points: points}}}
	for pooled, want := range map[string]bool{"age": true, "days": false} {
		r := TrainReport{Training: []curve.Report{training}, Bundle: &trainer.Bundle{Outcome: "days", Pooled: []string{pooled}}}
		if _, got := r.comparableMetrics()["loss"]; got != want {
			t.Errorf("with %s standardised, the loss is compared: %v, want %v", pooled, got, want)
		}
	}
}
