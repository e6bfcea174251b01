package testnet

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"consilium/internal/base/words"
	"consilium/internal/test/long"
	"consilium/internal/test/require"
	"consilium/node/nodetest"
	"consilium/node/study"
	"consilium/node/study/defaults"
	"consilium/node/trainer"
	"consilium/node/trainer/footprint"
	"consilium/node/trainer/trainertest"
	"consilium/protocol"
	"consilium/testnet/rehearsal"
)

// Each kind of update has about 60,000 words, of which plain Paillier would send more than twice as many bytes.
func TestHybridEncryptionGivesTheModelOfMasks(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	takes := long.Some(t, 3)
	for _, c := range []struct {
		name     string
		model    map[string]any
		settings trainer.Settings
	}{
		{"32 bits", map[string]any{"values": 60_000}, trainer.Settings{}},
		{"8 bits", map[string]any{"values": 240_000}, trainer.Settings{Bits: 8}},
		{"low rank", map[string]any{"values": 500_000, "rows": 500}, trainer.Settings{Rank: 40, Optimiser: trainer.Average}},
	} {
		if !takes() {
			continue
		}
		trainUnder := func(scheme string) *TrainReport {
			c.model["withoutMetrics"] = true
			o := programAt("", c.model)
			c.settings.Settings = o.Program.Settings
			o.Program = c.settings
			o.Scheme = scheme
			o.Hybrid = scheme == protocol.SchemePaillier
			o.Faults = []string{"kill:hospital-2@2:describe+1"}
			r, err := Train(t.Context(), o, quietOptions())
			require.NoError(t, err)
			for _, round := range r.Rounds {
				t.Logf("%s, %s: round %d sums %v after %.0f s", c.name, scheme, round.Round, round.Included, round.Seconds)
			}
			return r
		}

		hybrid := trainUnder(protocol.SchemePaillier)
		if !bytes.Equal(hybrid.Result.Model, trainUnder(protocol.SchemeMasked).Result.Model) {
			t.Errorf("%s: the models differ", c.name)
		}
		if included := hybrid.Rounds[2].Included; len(included) != 3 {
			t.Errorf("%s: round 2 sums %v, want three hospitals", c.name, included)
		}
		expectHybridTraffic(t, hybrid.Rounds[1], 60_000, 1<<29)
	}
}

// expectHybridTraffic checks that four hospitals have sent what is estimated for a hybrid sum.
func expectHybridTraffic(t *testing.T, round RoundResult, length, limit uint64) {
	t.Helper()
	sum := footprint.Sum{Scheme: protocol.SchemePaillier, Hybrid: true, KeyBits: defaultKeyBits, Length: length, Limit: limit}
	sum.Thresholds.Parties = 4
	if ratio := float64(round.BytesStream+round.BytesGossip) / float64(4*sum.Sent()); !(ratio > 0.6 && ratio < 1.6) {
		t.Errorf("round %d has %.2f times the estimated bytes of a hybrid sum", round.Round, ratio)
	}
}

// Every patient has the gradient (1, 0, 0, …), which is scaled to the clip.
func TestAPrivateProgramTrainsUnderHybridEncryption(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	o := privateProgram(t, 9000)
	o.Scheme, o.Hybrid = protocol.SchemePaillier, true
	o.Rounds = 2
	r, err := o.reader().trainProgram(t.Context(), quietOptions(), false)
	require.NoError(t, err)

	weights := make([]float32, 9000)
	_, err = binary.Decode(r.Result.Model, binary.LittleEndian, weights)
	require.NoError(t, err)
	if want := -defaults.Clip * float64(o.Rounds); !(math.Abs(float64(weights[0])/want-1) <= 0.4) {
		t.Errorf("the first weight is %v, want about %v", weights[0], want)
	}
}

// The report compares each sum with that of the hospitals' updates in the clear, noise included.
func TestAWideNetworkTrainsUnderHybridEncryption(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	for _, epsilon := range nodetest.Sample(t, 0.0, 8.0) {
		m := asking(t, "synthetic", "nnet(sex ~ age, hidden = c(90, 90), rounds = 2)")
		if epsilon == 0 { // each weight then needs three patients
			m = asking(t, "synthetic", "nnet(y ~ age, hidden = c(64, 64), rounds = 2, test = 0)")
			m = withTables(m, filepath.Join(t.TempDir(), "all.csv"))
			require.NoError(t, os.WriteFile(m.Data, []byte(ownPatients(14_000)), 0o600))
		}
		m.Study.Scheme = protocol.SchemePaillier
		m.Study.Hybrid = true
		m.Study.Privacy = privacyOf(epsilon)

		var summary string
		opt := quietOptions()
		opt.Tell = func(e Event) {
			if e.What == Start {
				summary = e.Detail
			}
		}
		r, err := askNodes(t, m, opt)
		require.NoError(t, err)

		if a := r.Answers[0]; r.AggregateError != 0 || a.Model == nil || !strings.Contains(summary, "under a fresh ring-LWE key") {
			t.Errorf("ε = %v: the sums are off by %d. %s\n%s", epsilon, r.AggregateError, a.Refused, summary)
		}
	}
}

func TestRealNodesReplayAHybridRun(t *testing.T) {
	long.SkipIfShort(t)

	command := strings.Join(convert(trainertest.Command(), words.Shell), " ")
	replays(t, fmt.Sprintf(`program = %q
[study]
rounds = 2
seed = 1
scheme = "paillier"
hybrid = true
[study.program]
settings = {values = 9000, withoutMetrics = true}
`, command), nil)
}

func TestADemoNamesTheSwitchWhereAStepIsSlow(t *testing.T) {
	long.SkipIfShort(t)

	const (
		isHybrid   = "under a fresh ring-LWE key"
		suggestion = "With --hybrid"
		tooShort   = "applies to sums of 8,192 values or more"
	)
	for _, c := range []struct {
		values int
		hybrid bool
		want   string
	}{{4, false, ""}, {4, true, tooShort}, {300_000, false, suggestion}, {300_000, true, isHybrid}} {
		o := programAt("", map[string]any{"values": c.values})
		o.Scheme, o.Hybrid, o.Bits = protocol.SchemePaillier, c.hybrid, 2048
		s, err := o.reader().demoScenario(t.Context())
		require.NoError(t, err)
		defer s.close()

		for _, text := range []string{isHybrid, suggestion, tooShort} {
			if summary := s.workload.summary(); strings.Contains(summary, text) != (text == c.want) {
				t.Errorf("%d values, hybrid %v: want only %q in\n%s", c.values, c.hybrid, c.want, summary)
			}
		}
	}
}

func TestQuestionsTakeTheKeyOfADemo(t *testing.T) {
	m := asking(t, "synthetic", "nnet(sex ~ age, hidden = 2)")
	m.Study.Scheme, m.Study.Hybrid = protocol.SchemePaillier, true
	settings := rehearsal.Demo{KeyBits: 768, FreshKey: true}
	q := prepared(t, m, settings)
	if got := q.key.Describe(); !strings.Contains(got, "768 bits was dealt") || !q.study.Hybrid {
		t.Errorf("%s, and hybrid is %v", got, q.study.Hybrid)
	}

	// Without a key the flags are refused, by sums as on shares.
	m.Study.Scheme, m.Study.Hybrid = "", false
	for _, m.Study.Reveal = range []string{"", study.RevealAnswer} {
		if err := m.Check(t.Context(), settings); !strings.Contains(fmt.Sprint(err), "only apply to scheme paillier") {
			t.Errorf("got %v, want a refusal of --bits", err)
		}
	}
}
