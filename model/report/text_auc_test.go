package report

import (
	"strings"
	"testing"

	"consilium/model/analysis"
)

func TestTheHeadlineHasOneIntervalOfAnAUC(t *testing.T) {
	a := analysis.Answer{Glance: map[string]analysis.Number{"auc": 0.91, "auc.bound.low": 0.84, "auc.bound.high": 0.96}}
	if text := Text(a, nil); !strings.Contains(text, "between 0.84 and 0.96)") {
		t.Errorf("an AUC without a confidence interval lacks its bounds: %s", text)
	}

	a.Glance["auc.conf.low"] = 0.89
	a.Glance["auc.conf.high"] = 0.93
	if text := Text(a, nil); !strings.Contains(text, "AUC 0.91 (95 % interval 0.89 to 0.93)") || len(a.Glance) != 5 {
		t.Errorf("want only the confidence interval, and the answer unchanged: %s%v", text, a.Glance)
	}
}

func TestAnAUCHasTwoDecimals(t *testing.T) {
	if got := glance(analysis.Answer{Glance: map[string]analysis.Number{"auc": 0.7}}); got != "AUC 0.70" {
		t.Errorf("got %q, want AUC 0.70", got)
	}
}
