package analysis

import (
	"fmt"
	"strings"
	"testing"
)

func TestMistypedCauseIsRefused(t *testing.T) {
	_, err := Ask(`crr(Surv(days, pain) ~ age, failcode = "sever")`, Context{Dictionary: ward})
	if err == nil || !strings.Contains(err.Error(), "failcode must be mild, moderate or severe, got") {
		t.Errorf("got %v, want an error that lists the causes", err)
	}
}

// A reader goes on after a wrong option and looks at the error later, so it must never compute with the wrong value.
func TestWrongOptionsAreRefusedInEveryKind(t *testing.T) {
	options := strings.Fields(`REML alpha best clip cluster conf.type decay estimand failcode family hidden lambda m optimizer patience
		rate robust rounds sampling seed stabilized subset test ties times trim var.equal weights`)
	for _, kind := range Kinds() {
		for _, example := range kind.Examples {
			call, _, _ := strings.Cut(strings.TrimSuffix(example, ")"), ", failcode")
			question(t, call+")", Context{Dictionary: ward}) // so that only the option can be the reason of a refusal

			for _, option := range options {
				for _, value := range []string{`""`, "unknown", "unknown()", "c(-1, unknown)"} {
					text := fmt.Sprintf("%s, %s = %s)", call, option, value)
					if _, err := Ask(text, Context{Dictionary: ward}); err == nil {
						t.Errorf("%s is accepted", text)
					}
				}
			}
		}
	}
}
