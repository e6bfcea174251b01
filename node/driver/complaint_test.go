package driver

import (
	"context"
	"slices"
	"testing"
	"time"

	"consilium/protocol"
)

// rejecting calls every box of one dealer invalid.
type rejecting struct {
	protocol.Scheme
	dealer protocol.Party
}

func (r rejecting) Check(from protocol.Party, deal protocol.Body) error {
	if from == r.dealer {
		return &protocol.Invalid{Why: "a false complaint"}
	}
	return r.Scheme.Check(from, deal)
}

// Pubsub loses the dealer's answer. Its time is shorter than the silence that causes an exchange, as if a trickle of messages prevented
// that silence, so only the voters' reminders can fetch the answer.
func TestVotersAskADealerBeforeTheyExcludeIt(t *testing.T) {
	const cheater, dealer = 2, 4
	deadlines := protocol.Deadlines{Commit: 100, Training: 100, Deal: 100, Attest: 100, View: 8}
	withoutAnswers := func(data []byte) [][]byte {
		if m, err := protocol.DecodeMessage(data); err == nil && m.Slot.Phase == protocol.Check {
			return nil
		}
		return [][]byte{data}
	}

	virtually(t, 4, plan{Rounds: 2, Tick: 200 * time.Millisecond, Deadlines: deadlines}, func(t *testing.T, f *federation) {
		f.runAll(func(ctx context.Context, i int) ([]byte, error) {
			cfg := f.config(i)
			switch i + 1 {
			case cheater:
				cfg.Hooks.Round = func(_ *protocol.Config, s protocol.Scheme) protocol.Scheme { return rejecting{s, dealer} }
			case dealer:
				cfg.Hooks.Outgoing = withoutAnswers
			}

			cfg.Progress = func(p Progress) {
				if p.Finished != nil && !slices.Contains(p.Finished.Included, dealer) {
					t.Errorf("round %d sums %v, want hospital %d among them", p.Round, p.Finished.Included, dealer)
				}
			}
			return f.run(ctx, cfg, i)
		})
	})
}
