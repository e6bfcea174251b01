package testnet

import (
	"log/slog"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node"
	"consilium/protocol"
	"consilium/testnet/htmlreport"
)

// damage is a change that the verifier must find, with the expected message.
type damage struct {
	name string
	want string
	do   func() (repair func())
}

func damages(n *network) []damage {
	return []damage{
		{"nothing", "", func() func() { return func() {} }},
		{"a sum", "a sum of round 1 differs from the plain one by 1", func() func() {
			sum := n.rounds[1].sums[2]
			sum[0]++
			return func() { sum[0]-- }
		}},
		{"a shorter sum", "a sum of round 2 differs from the plain one", func() func() {
			r := n.rounds[2]
			whole := r.sums[1]
			r.sums[1] = whole[1:]
			return func() { r.sums[1] = whole }
		}},
		{"a set", "two hospitals opened different sets in round 0", func() func() {
			r := n.rounds[0]
			set := r.sets[3]
			r.sets[3] = protocol.Hash{1}
			return func() { r.sets[3] = set }
		}},
		{"who is in the sum", "a sum of round 1 differs", func() func() {
			r := n.rounds[1]
			included := r.included
			r.included = included[:3]
			return func() { r.included = included }
		}},
		{"a round without a sum", "nobody finished round 3", func() func() {
			r := n.rounds[3]
			delete(n.rounds, 3)
			return func() { n.rounds[3] = r }
		}},
		{"another model", "south ends with another model", func() func() {
			h := n.hospitals[2]
			state := h.state
			before := slices.Clone(n.hospitals[1].state)
			before[len(before)-1] ^= 1
			h.state = before
			return func() { h.state = state }
		}},
		{"no model", "west: ", func() func() {
			h := n.hospitals[4]
			state := h.state
			h.state = nil
			return func() { h.state = state }
		}},
	}
}

// If one hospital's data differ from the others' in any way, some check fails and says where.
func TestVerifierFindsDifferences(t *testing.T) {
	long.SkipIfShort(t)

	s, err := prepare(DemoOptions{Seed: 1, Rounds: 2})
	require.NoError(t, err)
	n, err := s.run(t.Context(), Options{Logger: slog.New(slog.DiscardHandler), Tell: quiet})
	require.NoError(t, err)
	for _, c := range damages(n) {
		t.Run(c.name, func(t *testing.T) {
			repair := c.do()
			defer repair()
			v, err := n.verify()
			require.NoError(t, err)
			var failed []string
			for _, check := range v.checks {
				if !check.OK {
					failed = append(failed, check.Detail)
				}
			}
			if got := strings.Join(failed, "; "); !strings.Contains(got, c.want) || (c.want == "") != (got == "") {
				t.Fatalf("failed checks %q, want %q", got, c.want)
			}
		})
	}
}

// A study that ends early must do so everywhere, in one round, over one set, and for the expected reason.
func TestVerifierChecksEarlyEnds(t *testing.T) {
	long.SkipIfShort(t)

	s, err := prepare(DemoOptions{Seed: 1, Rounds: 2, Faults: []string{"false-update:north@1:deal"}})
	require.NoError(t, err)
	n, err := s.run(t.Context(), Options{Logger: slog.New(slog.DiscardHandler), Tell: quiet})
	require.NoError(t, err)
	other := n.hospitals[3]
	end := *n.ended()
	damaged := end
	damaged.Included = end.Included[1:]
	for _, c := range []struct {
		name     string
		want     string
		end      *node.AbortedError
		furthest uint64
	}{
		{"nothing", "", &end, 1},
		{"one does not end", "east has not ended the study", nil, 1},
		{"another set", "east says: the study has ended in round 1", &damaged, 1},
		{"somebody goes on", "somebody went on, to round 2", &end, 2},
	} {
		other.ended = c.end
		n.latestRound = c.furthest
		v, err := n.verify()
		if err != nil || v.noModel != nil {
			t.Fatal(err, v.noModel)
		}
		i := slices.IndexFunc(v.checks, func(check htmlreport.Check) bool { return !check.OK })
		if (i >= 0) != (c.want != "") || i >= 0 && !strings.Contains(v.checks[i].Detail, c.want) {
			t.Errorf("%s: %+v", c.name, v.checks)
		}
	}
	other.ended = &end
	n.latestRound = 1
	s.faults = nil
	if v, err := n.verify(); err != nil || v.noModel == nil {
		t.Errorf("a false update that nobody asked for is no failure: %v, %+v", err, v)
	}
}
