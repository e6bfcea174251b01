package testnet

import (
	"encoding/json"
	"errors"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/golden"
	"consilium/internal/test/require"
	"consilium/node/study/proposal"
	"consilium/protocol/protocoltest"
	"consilium/testnet/htmlreport"
)

// threeHospitals returns a report with every kind of event. One hospital is killed for a round, one is paused for good, and one
// is cut off.
func threeHospitals() *Report {
	virtual := 3.1
	r := &Report{
		Name:           "three <hospitals>",
		Mode:           Virtual,
		VirtualSeconds: &virtual,
		Checks: []htmlreport.Check{{Name: "one set in every round", OK: true, Detail: "in 2 rounds"},
			{Name: "one model everywhere", OK: false, Detail: "east ends with another model"}},
		DemoReport: DemoReport{
			Scheme:    "shamir",
			Hospitals: []string{"north", "south", "east"},
			Threshold: 2,
			Seconds:   0.5,
		},
	}
	add := func(seconds float64, hospital string, round uint64, phase, what, detail string) {
		r.Timeline = append(r.Timeline, Happening{
			Seconds:  seconds,
			Hospital: hospital,
			Round:    round,
			Phase:    phase,
			What:     what,
			Detail:   detail,
		})
	}
	add(0, "", 0, "", Start, "three hospitals")
	for _, name := range r.Hospitals {
		add(0.01, name, 0, "", Up, "/ip4/127.0.0.1/tcp/20001")
		r.Rows = append(r.Rows, Rows{Name: name, Train: 60, Test: 30})
	}
	add(0.02, "", 0, "", Begin, "")
	for i, phase := range []string{"describe", "commit", "deal", "attest", "agree", "open", "combine", "done"} {
		for j, name := range r.Hospitals {
			add(0.02+0.03*float64(i)+0.002*float64(j), name, 0, phase, Enter, "")
		}
	}
	add(0.2, "south", 0, "open", Certify, "")
	add(0.25, "", 0, "", RoundDone, "north, south, east")
	r.Timeline[len(r.Timeline)-1].Step = "standardise"
	add(0.26, "", 1, "", Begin, "")
	add(0.27, "north", 1, "describe", Enter, "")
	add(0.27, "south", 1, "describe", Enter, "")
	add(0.3, "north", 1, "describe", Strike, "kill")
	add(0.31, "south", 1, "describe", Miss, "north")
	add(1.3, "south", 1, "commit", Enter, "")
	add(1.4, "south", 1, "commit", Strike, "disconnect")
	add(1.5, "east", 1, "describe", Strike, "pause")
	add(1.5, "", 1, "commit", Waiting, "north, east")
	add(2.0, "", 1, "", RoundDone, "south, east")
	add(2.1, "north", 2, "", Back, "kill")
	add(2.9, "north", 2, "", Recover, "")
	for i := range r.Timeline {
		if r.Timeline[i].Detail == "kill" {
			r.Timeline[i].For = 1
		}
	}
	r.Standardise = &RoundResult{Included: r.Hospitals, Seconds: 0.2}
	r.Rounds = []RoundResult{{Round: 1, Included: r.Hospitals[1:], Seconds: 1.7}, {Round: 2, Included: r.Hospitals[:1], Seconds: 0.1},
		{Round: 3, Included: r.Hospitals}}
	joint := 0.8125
	whole := 0.85
	r.Accuracy = &htmlreport.Comparison{Joint: &joint, Pooled: &whole, Whole: &whole, Local: map[string]*float64{"north": &joint}}
	r.Phases = []htmlreport.PhaseCost{
		{Phase: "describe", Seconds: 0.1, Bytes: 1200}, {Phase: "commit", Seconds: 1.21, Bytes: 56_000}, {Phase: "done", Seconds: 0, Bytes: 700},
	}
	r.Replay = "hospital-node testnet run three.toml"
	r.Version = "1.2"
	r.Started = time.Date(2026, 3, 1, 12, 0, 0, 0, time.UTC)
	r.Dropouts = 1
	r.Recoveries = []htmlreport.Recovery{{Hospital: "north", Fault: "kill:north@1:describe+1", Round: 1, Phase: "describe", Seconds: 0.8}}
	add(3.0, "", 2, "", Begin, "")
	add(3.1, "north", 2, "", Complete, "")
	return r
}

// The page says in plain words what happened. It needs nothing else: no script, no request.
func TestPage(t *testing.T) {
	page, err := threeHospitals().Page(nil)
	require.NoError(t, err)
	_, body, _ := strings.Cut(string(page), "<body>")
	golden.Compare(t, filepath.Join("testdata", "report.html"), body)
	if asks := regexp.MustCompile(`(?i)https?:|<script|\bsrc=|\bhref=|@import|url\([^#]`).FindString(string(page)); asks != "" {
		t.Errorf("the page asks for something: %q", asks)
	}
	if strings.Contains(string(page), "<hospitals>") {
		t.Error("a name is markup")
	}
}

// A run that ended before its first round has a page too.
func TestPageOfAnEmptyReport(t *testing.T) {
	for _, length := range []int{0, 1, 3, 5} {
		r := threeHospitals()
		r.Timeline = r.Timeline[:length]
		r.Standardise = nil
		r.Rounds = nil
		r.Recoveries = nil
		r.Checks = nil
		if _, err := r.Page(ErrTimeout); err != nil {
			t.Fatal(err)
		}
	}
}

// With noise, or on shares, training does not agree with the clear to the last digit. The page does not claim that.
func TestOnlyWhatIsExactIsCalledSo(t *testing.T) {
	noisy := &Report{}
	shared := &Report{}
	noisy.Privacy = &Privacy{Epsilon: 1}
	shared.Shares = &SharesResult{}
	for _, r := range []*Report{noisy, shared} {
		r.Hospitals = []string{"north", "south", "east"}
		if text, _ := r.forPage(nil).Verdict(nil); strings.Contains(text, "exact") {
			t.Error(text)
		}
	}
}

// The verdict is one sentence that answers a manager's question.
func TestVerdicts(t *testing.T) {
	fault := func(name string, round, rounds uint64, kind string) Happening {
		return Happening{What: Strike, Hospital: name, Round: round, Phase: "commit", Detail: kind, For: rounds}
	}
	four := []string{"north", "south", "east", "west"}
	for _, c := range []struct {
		want     string
		ok       bool
		timeline []Happening
		failed   error
		check    *htmlreport.Check
	}{
		{"All 4 hospitals were there throughout, and the result is exact.", true, nil, nil, nil},
		{"north was killed in round 1 and came back a round later; the others went on without it, and the result is exact.", true,
			[]Happening{fault("north", 1, 1, "kill")}, nil, nil},
		{"south was cut off in round 2 and did not come back; the others went on, and the result is exact.", true,
			[]Happening{fault("south", 2, 0, "disconnect")}, nil, nil},
		{"2 of 4 hospitals dropped out, 3 times in all, 1 of them for good; the others went on each time, and the result is exact.", true,
			[]Happening{fault("north", 1, 1, "kill"), fault("south", 2, 1, "pause"), fault("north", 2, 0, "kill")}, nil, nil},
		{"2 of 4 hospitals dropped out and 1 hospital lied; the others waited or went on, and the result is exact.", true,
			[]Happening{fault("north", 1, 1, "kill"), {What: Waiting, Round: 1}, fault("south", 2, 1, "pause"),
				fault("west", 2, 1, "equivocate")}, nil, nil},
		{"Too many hospitals were away in round 2: without north and west the study stopped, and nobody has a result.", false, nil,
			&QuorumError{
				Round:   2,
				Missing: []string{"north", "west"},
			}, nil},
		{"The test did not finish: nothing new for too long.", false, nil, ErrTimeout, nil},
		{"The hospitals failed this test: a sum of round 1 differs.", false, nil, nil, &htmlreport.Check{
			Name:   sumsName,
			Detail: "a sum of round 1 differs",
		}},
	} {
		r := &Report{
			Timeline: c.timeline,
			DemoReport: DemoReport{
				Hospitals:   four,
				Standardise: &RoundResult{Included: four},
				Rounds:      []RoundResult{{Round: 1, Included: four[1:]}, {Round: 2, Included: four}},
			},
		}
		if c.check != nil {
			r.Checks = []htmlreport.Check{*c.check}
		}
		if got, ok := r.forPage(c.failed).Verdict(c.failed); got != c.want || ok != c.ok {
			t.Errorf("got  %s\nwant %s", got, c.want)
		}
	}
}

// The page of studies says which hospitals were struck in which part of a study.
func TestPageOfSeveralStudies(t *testing.T) {
	series := htmlreport.Series{
		Name: "lives", Hospitals: []string{"north", "south"},
		Studies: []htmlreport.Study{{Name: "pilot", State: string(proposal.Finished), OK: true, Faults: []protocoltest.Fault{
			{Kind: "kill", Party: 1, Moment: "waits", Lasts: 1000}, {Kind: "pause", Party: 2, Moment: "ended"},
		}}},
	}
	page, err := series.Page(nil)
	require.NoError(t, err)
	for _, want := range []string{
		"The study finished with the same result at all hospitals that were there, though hospitals dropped out 2 times.",
		"north was killed for 1 second while the study waited for answers, and came back.",
		"south was frozen after it had ended and did not come back.",
	} {
		if !strings.Contains(string(page), want) {
			t.Errorf("the page does not say %q", want)
		}
	}
	if page, err = series.Page(errors.New("pilot: hospitals hold different results")); err != nil ||
		!strings.Contains(string(page), "The hospitals failed this test: pilot: hospitals hold different results.") {
		t.Errorf("%v", err)
	}
}

// The timeline of a real run can be read back unchanged, in order of time.
func TestTimelineJSON(t *testing.T) {
	r := threeHospitals()
	text, err := json.Marshal(r.Timeline)
	require.NoError(t, err)
	var back []Happening
	if err := json.Unmarshal(text, &back); err != nil || len(back) != len(r.Timeline) || back[7] != r.Timeline[7] {
		t.Fatalf("%v: %+v", err, back)
	}
}
