package trainer

import (
	"bytes"
	"errors"
	"math"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
	"consilium/model"
	"consilium/model/analysis"
	"consilium/node/trainer/reads"
	"consilium/protocol"
)

// The averages are exact sums, which neither epsilon nor the approval of a validation covers.
func TestNeitherAPrivateStudyNorAValidationSumsBatchNormsAverages(t *testing.T) {
	for name, change := range map[string]func(*Plan){
		"a private study": func(*Plan) {},
		"a validation":    func(p *Plan) { p.Privacy, p.Validate = nil, true },
		"":                func(p *Plan) { p.Privacy = nil },
	} {
		p := privatePlan(t, nil)
		p.JointNorms = &jointNorms{Channels: []int{1}}
		s, err := p.decodeState(p.initialState(floats(0, 0, 0, 0, 0)))
		require.NoError(t, err)

		change(p)
		if words := p.jointNormsBlock(s).length; (words > 0) != (name == "") {
			t.Errorf("%q sums %d words of averages", name, words)
		}
	}
}

func TestAPrivateUpdateIsRefusedWhereItsNoiseWouldBeWrong(t *testing.T) {
	private := privatePlan(t, nil)
	exact, err := NewPlan(Plan{Bundle: oneWeight("loss"), Parties: 4})
	require.NoError(t, err)

	// A patient on both sides of the split would contribute twice.
	straddling := tableLayout{Test: "01", Patients: []int{0, 0}}
	for _, c := range []struct {
		plan    *Plan
		cfg     Config
		surplus int
		want    string
	}{
		{exact, Config{Number: 1}, 0, "has no training with differential privacy"},
		{private, Config{Number: 5}, 0, "has no training with differential privacy"},
		{private, Config{Number: 1}, -1, "is impossible"},
		{private, Config{Number: 1}, 4, "is impossible"},
		{private, Config{Number: 1, layout: straddling}, 0, "both training rows and test rows"},
	} {
		c.cfg.Folder = t.TempDir()
		_, err := New(t.Context(), c.plan, c.cfg).UpdatePrivately(c.plan.initialState(make([]byte, 4*c.plan.Size())), [32]byte{}, c.surplus)
		wantError(t, err, c.want)
	}
}

func TestAPrivateProgramMustClipWhatWasPacked(t *testing.T) {
	p := privatePlan(t, nil)
	untied := &initialModel{}
	untied.PerPatient = canClip
	wantError(t, p.checkClips(untied), "tied weights differ")

	var negative replyHeader
	negative.Tested = -1
	_, err := New(t.Context(), p, Config{Number: 1}).readClipped(&bytes.Buffer{}, negative, roundHeader{})
	wantError(t, err, "more test patients")
}

func TestCountsThatCannotBeSummedAreRefused(t *testing.T) {
	p, err := NewPlan(Plan{Bundle: oneWeight("loss"), Parties: 4})
	require.NoError(t, err)

	for _, change := range []func(*replyHeader){
		func(a *replyHeader) { a.Tested = -1 },
		func(a *replyHeader) { a.Tested = p.Limit() + 1 },
		func(a *replyHeader) { a.Examples = p.Limit() + 1 },
		func(a *replyHeader) { a.Scores = -1 },
		func(a *replyHeader) { a.Scores = maxScores + 1 },
	} {
		var a replyHeader
		change(&a)
		_, err := p.readUpdate(&bytes.Buffer{}, a, false)
		wantError(t, err, "must be between 0 and")
	}
}

func TestOnlyAScriptThatHasTrainedHereRunsOnceMore(t *testing.T) {
	trained, final := scriptedHospitals{}.train(t, Plan{Bundle: scriptBundle(t, sgdLoop(1, 100, 0.1))})

	for name, change := range map[string]func(*Plan, *Config){
		"":                 func(*Plan, *Config) {},
		"without a loop":   func(p *Plan, _ *Config) { p.Loop = nil },
		"in a validation":  func(p *Plan, _ *Config) { p.Validate = true },
		"at a helper":      func(_ *Plan, cfg *Config) { cfg.Helpers = protocol.NewSet(1) },
		"without a folder": func(_ *Plan, cfg *Config) { cfg.Keep = "" },
	} {
		p := *trained
		p.Bundle = new(*trained.Bundle)
		isLaunched := false
		cfg := Config{Number: 1, Keep: t.TempDir(), Command: []string{"true"}, Folder: t.TempDir()}
		cfg.Admit = func() (reads.Data, error) {
			isLaunched = true
			return reads.Data{}, errors.New("no further")
		}
		change(&p, &cfg)

		if err := New(t.Context(), &p, cfg).Conclude(final); isLaunched != (name == "") || !isLaunched && err != nil {
			t.Errorf("%q: the script has asked for the hospital's data: %t, with the error %v", name, isLaunched, err)
		}
	}
}

func TestTheRulesSeeAColumnWhoseMeanIsZero(t *testing.T) {
	// Two patients of one hospital differ from all others.
	hospitals := scalingHospitals(t, append(make([]float64, 98), -1, 1), make([]float64, 100), make([]float64, 100))
	hospitals[0].summedScalers[0].Columns[0].Mean = 0
	_, err := poolingRound(t, hospitals[0].initialState(nil), hospitals)
	wantError(t, err, "too few patients differ")
}

func TestAScalersRowsAreNeverMorePatientsThanTheTableHas(t *testing.T) {
	if got := (tableLayout{Test: "0000", Patients: []int{0, 0, 1, 1}}).patientCounter(400)(400); got != 2 {
		t.Errorf("400 windows of two patients count as %d patients", got)
	}
}

func TestAScalerThatWasNotPackedIsRefused(t *testing.T) {
	wantError(t, scalerColumns(nil).compare(scalerColumns{{"age"}}), "did not when it was packed")
}

func TestImpossibleFiguresOfAScalerEndTheStudy(t *testing.T) {
	for _, count := range []int64{-1, math.MaxInt32 + 1} {
		if !(ownColumn{scaledColumn: scaledColumn{Count: count}}).isInvalid() {
			t.Errorf("a hospital would add the count %d", count)
		}
	}

	p := scalingHospitals(t, indicator(40), indicator(40), indicator(40))[0]
	for name, c := range map[string]struct {
		block block
		first int64
	}{
		"a negative count":    {p.options.Scalers.meansBlock(), -1},
		"too large a count":   {p.options.Scalers.meansBlock(), analysis.Limit + 1},
		"a negative variance": {p.options.Scalers.variancesBlock([]float64{100, 0}), -1},
	} {
		next, err := p.decodeState(p.initialState(nil))
		require.NoError(t, err)
		sum := make(protocol.Vector, c.block.length)
		sum[0] = c.first
		if err := c.block.apply(next, sum); !errors.Is(err, model.ErrFalseUpdate) {
			t.Errorf("%s gives %v, want %v", name, err, model.ErrFalseUpdate)
		}
	}
}

func TestAScalersTrialWaitsForThePauseOfItsProgram(t *testing.T) {
	h := scalingHospitals(t, indicator(40), indicator(40), indicator(40))[0]
	h.summedScalers = nil
	h.cfg.Folder = t.TempDir()
	h.now = func() time.Time { return time.Unix(0, 0) }

	for range failuresBeforePause + 2 {
		_, _ = h.Update(h.initialState(nil)) // there is no program
	}
	if got := h.failure.Load().attempts; got != failuresBeforePause {
		t.Errorf("the program was tried %d times, want %d", got, failuresBeforePause)
	}
}

func TestAnOlderLibraryMaySumTheScalersOfAnOlderPack(t *testing.T) {
	cfg := scalingShell(t, `"digest":"a"`, "", 40)
	b := &Bundle{}
	require.NoError(t, Inspect(t.Context(), cfg, b, Start{}))
	p, err := NewPlan(Plan{Bundle: b, Parties: 3})
	require.NoError(t, err)

	h := New(t.Context(), p, cfg)
	defer h.Close()
	_, err = h.Update(p.initialState(nil))
	require.NoError(t, err)
}

// answering returns a hospital whose program makes the weight "0000", and then answers for round 7.
func answering(t *testing.T, p *Plan) *Trainer {
	const script = `printf '{"type":"model","tensors":[{"name":"w","dtype":"F32","shape":[1]}],"bytes":4}\n0000` +
		`{"type":"update","round":7,"examples":40,"bytes":4}\n0000'; exec cat 3>&1 >/dev/null`
	h := New(t.Context(), p, Config{Number: 1, Command: []string{"sh", "-c", script}, Folder: t.TempDir()})
	t.Cleanup(h.Close)
	return h
}

func TestAHospitalAddsNothingOfAnotherModelOrRound(t *testing.T) {
	b := oneWeight()
	b.Untrained = digest([]byte("1111"))
	p, err := NewPlan(Plan{Bundle: b, Parties: 3})
	require.NoError(t, err)

	_, err = answering(t, p).makeUntrained()
	wantError(t, err, "another untrained model")
	_, err = answering(t, p).Update(p.initialState([]byte("1111")))
	wantError(t, err, "an update of round 7")
}

func TestApproversReadOnlyAPlainWarningAboutBatchNorm(t *testing.T) {
	for _, change := range []func(*Bundle){
		func(b *Bundle) { b.Method = "" },
		func(b *Bundle) { b.JointNorms.Otherwise = strings.Repeat("a", maxFindingLength+1) },
		func(b *Bundle) { b.JointNorms.Otherwise = "\x1b[2J" },
	} {
		b := withNorms()
		require.NoError(t, b.checkJointNorms())
		change(b)
		wantError(t, b.checkJointNorms(), "needs a short, printable warning")
	}
}
