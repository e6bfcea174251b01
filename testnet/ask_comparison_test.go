package testnet

import (
	"testing"

	"consilium/model/curve"
	"consilium/testnet/cohort"
)

func TestFewTestEventsMakeNoHospitalClearlyBetter(t *testing.T) {
	ask := AskOptions{Cohort: &cohort.Cohort{Names: []string{"north"}}}
	alone := []curve.Point{{Metrics: map[string]float64{"auc": 0.67}}}

	for events, isClear := range map[int]bool{6: false, 60: true} {
		joint := curve.Point{Metrics: map[string]float64{"auc": 0.55}, Tested: 160, Scarcer: events}
		if text := ask.describeBetterAlone(alone, joint); (text != "") != isClear {
			t.Errorf("with %d events: %q", events, text)
		}
	}
}
