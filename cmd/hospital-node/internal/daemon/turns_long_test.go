//go:build long

package daemon

import (
	"fmt"
	"testing"
	"testing/synctest"

	"consilium/internal/base/durable"
	"consilium/internal/test/long"
	"consilium/protocol"
)

func TestTwentyNodesFinishWithOneAlwaysAway(t *testing.T) {
	durable.SkipFlush = true
	takes := long.Thin(t, 3)
	for _, scheme := range []string{protocol.SchemeShamir, protocol.SchemeMasked, protocol.SchemePaillier} {
		if !takes() {
			continue
		}

		for name, call := range map[string]string{"glm": "glm(back ~ age, binomial)", "nnet": "nnet(back ~ age, hidden = 2, rounds = 2)"} {
			t.Run(scheme+"/"+name, func(t *testing.T) {
				synctest.Test(t, func(t *testing.T) {
					f := new(desk).found(t, protocol.Thresholds{Parties: 20, Dropouts: 7})
					f.startAll()
					f.agreeWithoutLast(name, fmt.Sprintf("scheme = %q\ndictionary = 'dictionary.toml'\n[analysis]\nQ = %q\n", scheme, call))
					f.finishInTurns(name)

					staying := f.members[:18]
					f.each(staying, (*member).hasResult, name)
					f.checkSameResult(staying, name)
				})
			})
		}
	}
}
