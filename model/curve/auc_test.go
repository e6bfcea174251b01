package curve

import (
	"strings"
	"testing"
)

func TestATerminalShowsOneIntervalOfAnAUC(t *testing.T) {
	const bounds = "between 0.84 and 0.96"
	for interval, isInText := range map[[2]float64]bool{{0.89, 0.93}: false, {}: true} {
		r := stoppedReport()
		r.AUC = []AUC{{Metric: "auc", Estimate: 0.91, Bounds: [2]float64{0.84, 0.96}, Interval: interval}}
		text := r.Text()
		details := Details([]Report{r})
		page, err := HTML([]Report{r})

		if strings.Contains(text, bounds) != isInText || strings.Contains(details, bounds) == isInText {
			t.Errorf("interval %v: want the bounds in the text (%v) or else in the details; got\n%s\n%s", interval, isInText, text, details)
		}
		if err != nil || !strings.Contains(string(page), bounds) {
			t.Errorf("interval %v: the page lacks the bounds: %v", interval, err)
		}
	}
}

func TestMissingCutoffsAreBlamedOnTheDisclosureRules(t *testing.T) {
	const reason = ". The disclosure rules need more test examples of each outcome on both sides of a threshold."
	for _, c := range []struct {
		metric string
		groups int
		want   string
	}{
		{"auc", 1, "There is no table of sensitivity and specificity" + reason},
		{"auc_2", 3, "There is no table of sensitivity and specificity for outcome 2" + reason},
		{"auc", 3, ""},
	} {
		r := stoppedReport()
		r.AUC = []AUC{{Metric: c.metric, Estimate: 0.88}}
		r.ScoreGroups = c.groups

		text := strings.Join(strings.Fields(r.Text()), " ")
		if !strings.Contains(text, c.want) || c.want == "" && strings.Contains(text, reason) {
			t.Errorf("%+v: got %s", c, text)
		}
	}
}
