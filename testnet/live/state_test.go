package live

import (
	"bytes"
	"net/url"
	"slices"
	"strings"
	"testing"

	"consilium/internal/test/require"
	"consilium/node/health"
	"consilium/node/rounds"
	"consilium/node/service"
	"consilium/node/study/proposal"
	"consilium/protocol"
	"consilium/testnet/comparison"
	"consilium/testnet/rig"
	"consilium/testnet/standing"
)

// script feeds a state with the reports of four nodes.
type script struct {
	*state
	told []string
}

func newScript(names ...string) *script {
	s := &script{}
	s.state = newState(names, true, func(sentence string) { s.told = append(s.told, sentence) })
	for _, h := range s.hospitals {
		s.observe(standing.Event{Hospital: h.key, State: standing.Running})
		s.observe(standing.Event{Hospital: h.key, Message: &rig.Message{Connected: new(s.everybody().Minus(protocol.NewSet(h.party)))}})
	}
	s.setOverview(overview{study: &service.Listed{Name: "heart", State: proposal.Running, Trains: true}})
	return s
}

func (s *script) report(o rig.Observation, from ...protocol.Party) {
	for _, p := range from {
		s.observe(standing.Event{Hospital: s.hospitals[p-1].key, Message: &rig.Message{Study: &rig.Study{Name: "heart"}, Observed: &o}})
	}
}

// begin starts a round of the protocol, which is two ahead of the training's.
func (s *script) begin(round uint64, at ...protocol.Party) {
	s.report(rig.Observation{Round: round, Began: &rig.RoundStart{Scheme: protocol.SchemePaillier, Updates: 3, Openings: 3}}, at...)
	s.report(rig.Observation{Round: round, Entered: &rig.PhaseEntry{Trains: int(round) - 2}}, at...)
}

func (s *script) post(round uint64, phase protocol.Phase, from ...protocol.Party) {
	p := &rig.Post{Slot: protocol.Slot{Phase: phase}, Topic: "/topic/of/heart", Size: 2345, Head: []byte{0xde, 0xad, 0xbe, 0xef, 1}}
	s.report(rig.Observation{Round: round, Posted: p}, from...)
}

func (s *script) finish(round uint64, included []protocol.Party, at ...protocol.Party) {
	s.report(rig.Observation{Round: round, Finished: &rounds.RoundReport{Included: included}}, at...)
}

func (s *script) setState(party protocol.Party, states ...string) {
	for _, state := range states {
		s.observe(standing.Event{Hospital: s.hospitals[party-1].key, State: state})
	}
}

func (s *script) render(t *testing.T, query string) string {
	t.Helper()
	values, err := url.ParseQuery(query)
	require.NoError(t, err)
	v, err := s.view(selectionOf(values), controls{pace: standing.Normal})
	require.NoError(t, err)
	var html bytes.Buffer
	require.NoError(t, pageTemplate.Execute(&html, v))
	return html.String()
}

func expectAll(t *testing.T, html string, texts ...string) {
	t.Helper()
	for _, text := range texts {
		if !strings.Contains(html, text) {
			t.Errorf("the page lacks %q", text)
		}
	}
}

var all, three = []protocol.Party{1, 2, 3, 4}, []protocol.Party{1, 2, 3}

func TestLogTellsADropoutBeforeItsUpdateFromOneAfter(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, all...)
	s.post(3, protocol.Deal, all...)
	s.report(rig.Observation{Round: 3, Entered: &rig.PhaseEntry{Phase: protocol.Open, Certified: s.everybody()}}, 4)
	s.setState(4, "kill", standing.Stopped)
	s.finish(3, all, three...)
	for round := uint64(4); round <= 5; round++ {
		s.begin(round, three...)
		s.finish(round, three, three...)
	}

	s.begin(6, three...)
	s.setState(3, "pause")
	s.setOverview(overview{study: &service.Listed{Name: "heart", State: proposal.Running, Paused: &health.Pause{Online: 2, Hospitals: 4, Needed: 3}}})
	expectAll(t, s.render(t, ""), `<h1 class="warning">Paused: 2 of 4 hospitals are online, and 3 are needed.</h1>`)

	s.setState(3, standing.Running)
	s.setState(4, standing.Running)
	s.begin(3, 4) // it resumes the round in which it died
	s.post(3, protocol.Open, 4)
	s.setOverview(overview{study: &service.Listed{Name: "heart", State: proposal.Running}})
	s.finish(6, all, all...)

	want := []string{
		"All 4 hospitals are connected to each other.",
		"The study heart runs, with the scheme paillier.",
		"West was killed in round 1, after its update was in the agreed set.",
		"Round 1 finished with the update of West, which had arrived in time.",
		"Round 2 finished without West.",
		"East was suspended in round 4, before it had posted its update.",
		"Paused: 2 of 4 hospitals are online, and 3 are needed.",
		"East is healed.",
		"West has restarted from its disk.",
		"Enough hospitals are online again, and the study resumes.",
		"West is back in the sum of round 4.",
	}
	if !slices.Equal(s.told, want) {
		t.Errorf("the log is:\n%s", strings.Join(s.told, "\n"))
	}
	expectAll(t, s.render(t, "round=3"), "West, decryption share: not posted", "<b>all 4 hospitals</b>")
	expectAll(t, s.render(t, "round=4"), "<b>North, South and East</b>")
}

func TestAnUpdateSurvivesAlsoIfTheOthersFinishBeforeTheFault(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, all...)
	s.finish(3, all, three...)
	s.setState(4, "kill")
	expectAll(t, s.render(t, ""), "West has dropped out, and its update still counts.")
	s.setState(1, "kill")

	want := []string{
		"West was killed in round 1, after its update was in the agreed set.",
		"Round 1 finished with the update of West, which had arrived in time.",
		"North was killed after round 1.",
	}
	if !slices.Equal(s.told[2:], want) {
		t.Errorf("the log is:\n%s", strings.Join(s.told, "\n"))
	}
}

func TestPageDrawsOnlyWhatIsReported(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	expectAll(t, s.render(t, ""), "6 libp2p connections", "No round yet", "Test key: it protects nothing")

	// A suspended node reports nothing more, so a connection ends when its other side says so.
	s.observe(standing.Event{Hospital: "north", Message: &rig.Message{Connected: new(protocol.NewSet(2, 3))}})
	s.begin(3, all...)
	s.post(3, protocol.Deal, 2, 3)
	expectAll(t, s.render(t, "post=1"), "5 libp2p connections", "<b>not yet</b>", "<b>2 posted</b> 3 needed", "<b>0 opened</b> 3 needed",
		"North, ciphertext: not posted", "South, ciphertext: 1 post, 2.3 kB",
		"<b>South</b> to everybody, 2,345 bytes", "/topic/of/heart", "deadbeef 01")

	expectAll(t, s.render(t, "hospital=nobody&round=77&post=x"), "Round 1", "Faults of West")
}

func TestNamesStayText(t *testing.T) {
	const name = `<img src=x onerror="alert(1)">`
	s := newScript("north", "south", name)
	s.setOverview(overview{study: &service.Listed{Name: name, Title: name, State: proposal.Over, Now: name}})
	s.begin(3, three...)
	s.post(3, protocol.Deal, three...)
	s.setState(3, "kill")

	if html := s.render(t, "hospital="+url.QueryEscape(name)); strings.Contains(html, "<img") || strings.Contains(html, `="alert(`) {
		t.Error(html)
	}
}

func TestMemoryIsBounded(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	for round := range uint64(3 * maxRounds) {
		s.begin(round+3, all...)
		s.finish(round+3, [][]protocol.Party{all, three}[round%2], 1)
	}
	for range 2 * maxPosts {
		s.post(s.latest().number, protocol.Agree, 1)
	}
	if len(s.rounds) != maxRounds || len(s.log) != maxEntries || len(s.latest().posts[1]) != maxPosts {
		t.Errorf("%d rounds, %d entries, %d posts", len(s.rounds), len(s.log), len(s.latest().posts[1]))
	}
}

func TestAHybridRoundShowsWhatIsPosted(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, 1)
	s.post(3, protocol.Deal, 1)
	if html := s.render(t, ""); strings.Contains(html, "ring-LWE") || strings.Contains(html, "peers fetch") {
		t.Error("a plain round with a small update is shown as hybrid, or as large")
	}

	start := rig.RoundStart{Scheme: protocol.SchemePaillier, Updates: 3, Openings: 3, Hybrid: true, DealSize: 500_000, OpeningSize: 2000}
	s.report(rig.Observation{Round: 4, Began: &start}, 1)
	s.report(rig.Observation{Round: 4, Entered: &rig.PhaseEntry{Trains: 2}}, 1)
	s.post(4, protocol.Deal, 1)
	s.post(4, protocol.Open, 1)
	expectAll(t, s.render(t, "hospital=north"), "Threshold Paillier, hybrid", "under a fresh ring-LWE key", "the sum of the keys",
		"ciphertexts: 1 post, 502 kB", "2,345 bytes, and 500 kB that peers fetch", "decryption share: 1 post, 2.3 kB")
}

func TestARoundWithoutASumSaysWhyItIsRepeated(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	attempt := func(round uint64, updates int) {
		s.report(rig.Observation{Round: round, Began: &rig.RoundStart{Scheme: protocol.SchemePaillier, Updates: updates, IsNoisy: true}}, three...)
		s.report(rig.Observation{Round: round, Entered: &rig.PhaseEntry{Trains: 4}}, three...)
	}
	attempt(6, 4)
	s.setState(4, "kill")
	s.report(rig.Observation{Round: 6, Finished: &rounds.RoundReport{Unopened: "fewer than 4 hospitals dealt"}}, three...)

	page := s.render(t, "")
	expectAll(t, page, "<small>no sum</small>", "the updates of fewer than 4 hospitals arrived", "noise was shared among 4 hospitals",
		"It is repeated.", "</b> 4 expected")
	if strings.Contains(page, "<small>has the sum") {
		t.Error("a hospital has the sum of a round without one")
	}

	attempt(7, 3)
	expectAll(t, s.render(t, ""), "<h2>Round 4 (attempt 2) ")
}

func TestAPreparationHasItsPurposeAndTheirNumber(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.report(rig.Observation{Round: 2, Began: &rig.RoundStart{Scheme: protocol.SchemePaillier}}, all...)
	s.report(rig.Observation{Round: 2, Entered: &rig.PhaseEntry{Purpose: rounds.Purpose{Gives: "a life table", Number: 3, Of: 12}}}, all...)
	expectAll(t, s.render(t, ""), "<h2>Preparation 3 of 12 ", "This sum gives a life table.", ">deal: before it posts its update<")
}

func TestTheHeadlineNamesAnAwaitedHospital(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, all...)
	s.setState(4, "kill")
	s.finish(3, three, three...)
	report := &health.Report{Awaited: map[string]health.Reason{"west": health.Offline}}
	s.setOverview(overview{study: &service.Listed{Name: "heart", State: proposal.Running, Health: report}})
	expectAll(t, s.render(t, ""), "The study is waiting for West.")
}

func TestAResultAndItsTableOutlastTheNextProposal(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, three...)
	s.setOverview(overview{
		study: &service.Listed{Name: "heart", State: proposal.Finished},
		result: &result{Name: "heart", Text: "An AUC of 0.9.",
			Comparison: &comparison.Table{Rows: [][]string{{"", "AUC"}, {"all together", "0.912"}}}},
	})
	expectAll(t, s.render(t, ""), "An AUC of 0.9.", "<td>0.912</td>")

	s.setOverview(overview{study: &service.Listed{Name: "lung", State: proposal.Asked}})
	page := s.render(t, "")
	expectAll(t, page, "of heart</small>", "An AUC of 0.9.", "<td>0.912</td>")
	if strings.Contains(page, "catching up") {
		t.Error("an idle hospital is catching up")
	}
}

func TestAResumedPageHasTheEarlierResultAndNotItsRound(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, all...)
	next := &service.Listed{Name: "lung", State: proposal.Asked, Decisions: []service.Decision{{Hospital: "west"}}}
	s.setOverview(overview{study: next, earlier: &result{Name: "heart", Text: "An AUC of 0.9.\n  age   0.5\n"}})

	page := s.render(t, "")
	expectAll(t, page, "waits for the decision of West.", "approve the study there", "An AUC of 0.9.", `<span class="cells">  age   0.5`)
	if strings.Contains(page, "<h2>Round 1") {
		t.Error("the earlier study's round stands under the name of the next")
	}
}

func TestABadLineIsExplained(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.setState(4, "corrupt")
	expectAll(t, s.render(t, ""), "West now sends damaged posts. The others fetch intact copies")
}

func TestTheWaitAfterARestartIsExplained(t *testing.T) {
	s := newScript("north", "south", "east", "west")
	s.begin(3, all...)
	s.setState(4, "kill")
	s.setState(3, "kill", standing.Running)
	expectAll(t, s.render(t, ""), "East has restarted from its disk. It waits ten seconds for West")
}
