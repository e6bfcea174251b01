package testnet

import (
	"testing"

	"consilium/model/curve"
)

func TestFewTestEventsMakeNoHospitalClearlyBetter(t *testing.T) {
	alone := []curve.Point{{Metrics: map[string]float64{"auc": 0.67}}}

	for events, isClear := range map[int]bool{6: false, 60: true} {
		joint := curve.Point{Metrics: map[string]float64{"auc": 0.55}, Tested: 160, Scarcer: events}
		if text := describeBetterAlone([]string{"north"}, alone, joint, ""); (text != "") != isClear {
			t.Errorf("with %d events: %q", events, text)
		}
	}
}
