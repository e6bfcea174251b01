package questions_test

import (
	"math"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/model/analysis"
	"consilium/protocol/protocoltest/interactivetest"
)

func TestTwoFitsOnSharesDoNotDifferByOnePatient(t *testing.T) {
	for _, hospitals := range []int{2, 3} {
		for _, isMissing := range []bool{false, true} {
			dictionary, all := smallWard(t, 40)
			if isMissing {
				all[1].Columns["months"][7] = math.NaN()
			}

			asked := ask(t, analysis.Context{Dictionary: dictionary, Coefficients: true}, "lm(days ~ age)", "lm(days ~ age + months)")
			results, report := run(asked, all[:hospitals], interactivetest.Options{Seed: 1})
			require.NoError(t, report.Err())
			for _, a := range asked.Answer(results[0].Known) {
				if (a.Refused != "") != isMissing || isMissing && hospitals > 2 && !strings.Contains(a.Refused, "--complete") {
					t.Errorf("%d hospitals, a missing value %v: %s: got the refusal %q", hospitals, isMissing, a.Question, a.Refused)
				}
			}
		}
	}
}
