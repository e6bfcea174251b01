package report

import (
	"slices"
	"testing"

	"consilium/model/analysis"
	"consilium/model/analysis/result"
	"consilium/model/privacy"
)

func TestTheAnswerComesFirstAndOnlyAGeneratedCallIsLeftOut(t *testing.T) {
	const (
		generated = `nnet(ill ~ . - days, decay = 1, missing = "typical", simplify = TRUE, tolerant = TRUE, split = "rows")`
		written   = "nnet(ill ~ age)"
		figures   = "Question 1: AUC 0.83 (95 % interval 0.79 to 0.86), on 1,898 patients held back for testing.\n"
		headline  = "A regression predicts ill = yes with an AUC of 0.83 (95 % interval 0.79 to 0.86), on 1,898 patients held back for testing.\n"
		warning   = "Chur missed much.\n"
		event     = "\nThe event is ill = yes.\n"
	)
	tested := map[string]analysis.Number{"auc": 0.83, "auc.conf.low": 0.79, "auc.conf.high": 0.86, "nobs.test": 1898}

	for _, c := range []struct {
		call      string
		glance    map[string]analysis.Number
		isVerbose bool
		want      string
	}{
		{generated, tested, false, headline + warning + "It helped.\n"},
		{generated, tested, true, headline + warning + "It helped.\n" + generated + event},
		{generated, map[string]analysis.Number{"accuracy": 0.94}, false, "A regression predicts ill = yes: accuracy 0.94.\n" + warning + "It helped.\n"},
		{generated, map[string]analysis.Number{"concordance": 0.75}, false,
			"A regression predicts the time to ill = yes: concordance 0.75.\n" + warning + "It helped.\n"},
		{written, tested, false, figures + warning + "It helped.\n" + written + event},
	} {
		a := analysis.Answer{Title: "Question 1", Question: c.call, Glance: c.glance, Network: &result.Network{}}
		a.Event = "ill = yes"
		lead := Lead{Lines: []string{"Chur missed much.", "It helped."}, IsHeadline: true, IsShort: !c.isVerbose}
		if got := lead.Text(a, nil); got != c.want {
			t.Errorf("got\n%swant\n%s", got, c.want)
		}
	}
}

func TestAPrivatePageBeginsWithItsAnswerAndItsGuarantee(t *testing.T) {
	a := analysis.Answer{
		Question: "nnet(ill ~ age, adaptive = TRUE)", Network: &result.Network{}, Privacy: &privacy.Guarantee{Epsilon: 3, Delta: 1e-5},
		Glance: map[string]analysis.Number{"auc": 0.831, "auc.conf.low": 0.79, "auc.conf.high": 0.89, "nobs.test": 0},
	}
	want := []string{
		"A regression predicts ill with an AUC of 0.83 (95 % interval 0.79 to 0.89), estimated through noise from the training patients " +
			"and corrected for overfitting.",
		"Noise protects each patient (epsilon = 3, delta = 0.00001).",
	}
	if got := Summary(a); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
