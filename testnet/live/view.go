package live

import (
	"cmp"
	"errors"
	"fmt"
	"html/template"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"consilium/internal/base/htmlpage"
	"consilium/internal/base/words"
	"consilium/node/study/proposal"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/standing"
)

// maxRoomy is the number of hospitals up to which the page draws the round large, and gives each one's own curve a colour.
const maxRoomy = 4

// selection is what a viewer has picked. It is the query of the page's address, so the server keeps nothing of a browser.
type selection struct {
	hospital string // by default the last
	round    string // the number of a round of the protocol; by default the latest
	post     string // by default the latest update of that hospital
}

func selectionOf(query url.Values) selection {
	return selection{query.Get("hospital"), query.Get("round"), query.Get("post")}
}

func (s selection) href() string {
	query := url.Values{}
	for name, value := range map[string]string{"hospital": s.hospital, "round": s.round, "post": s.post} {
		if value != "" {
			query.Set(name, value)
		}
	}
	return "?" + query.Encode()
}

func (s selection) withHospital(h *hospital) string {
	s.hospital = h.key
	s.post = ""
	return s.href()
}

// controls is the state of the federation's console at a version of the observations.
type controls struct {
	version int
	pace    standing.Pace
	next    standing.Gate
	waiting bool // a node waits at next
	aims    map[string]standing.Aim
}

// view is the input of the template.
type view struct {
	Version        int
	Dense          bool
	Headline, Tone string
	Facts          []string
	TestKey        bool

	Paces   []choice
	CanStep bool

	Connections string
	Graph       template.HTML
	Hospital    hospitalView
	Round       *roundView // nil before the first
	Post        *postView
	Idle        string // stands in place of a round
	Training    *trainingView
	Result      *result // the latest
	IsEarlier   bool    // another study has followed that of Result
	HasEnded    bool
	Log         []entry
}

// textLine is a line of a text that was written for a terminal, with its end.
type textLine struct {
	Text  string
	IsRow bool // of a table, which must not wrap
}

// ResultLines returns the text of the result.
func (v view) ResultLines() (lines []textLine) {
	for line := range strings.Lines(v.Result.Text) {
		lines = append(lines, textLine{line, strings.Contains(strings.TrimSpace(line), "  ")})
	}
	return lines
}

// choice is a button, a link or an option.
type choice struct {
	Value, Label, Help string
	Chosen             bool
}

// hospitalView is the selected hospital, with its buttons.
type hospitalView struct {
	Key, Name, State string
	Condition        htmlpage.Condition
	Faults, Aims     []choice
	CanStrike        bool
	Heal             string // the label of that button; empty if there is nothing to heal
	Aimed            string
}

func (s *state) view(chosen selection, c controls) (view, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	selected := cmp.Or(s.find(chosen.hospital), s.hospitals[len(s.hospitals)-1])

	v := view{
		Version:   c.version,
		Dense:     len(s.hospitals) > maxRoomy,
		Facts:     s.facts(),
		TestKey:   s.testKey,
		CanStep:   c.waiting && c.pace == standing.Stepwise,
		Hospital:  s.hospitalView(selected, c),
		Idle:      s.idleText(),
		Result:    s.printed,
		IsEarlier: s.overview.result == nil,
		HasEnded:  s.hasEnded(),
		Log:       slices.Clone(s.log),
	}
	v.Headline, v.Tone = s.headline()
	for _, pace := range standing.Paces {
		v.Paces = append(v.Paces, choice{Value: string(pace), Label: paceLabels[pace], Chosen: pace == c.pace})
	}

	if r := s.shownRound(chosen); r != nil && !s.awaitsAnother() {
		p := s.shownPost(chosen, r, selected)
		v.Round = s.roundView(r, chosen, selected, p, c)
		v.Post = s.postView(p, chosen)
	}

	graph := s.graph(chosen, selected)
	v.Connections = words.Count(len(graph.Links), "libp2p connection")
	var graphErr, trainingErr error
	v.Graph, graphErr = graph.HTML()
	v.Training, trainingErr = newTrainingView(s.overview.training, v.Dense)
	return v, errors.Join(graphErr, trainingErr)
}

// headline says in one sentence how the federation is.
func (s *state) headline() (text, tone string) {
	away := s.away()
	study := s.overview.study
	all := fmt.Sprintf("%d hospitals", len(s.hospitals))

	switch {
	case !slices.ContainsFunc(s.hospitals, (*hospital).answers):
		return "No hospital is running.", warning
	case study == nil && away.Len() > 0:
		return fmt.Sprintf("%d of %s are online. No study is running.", len(s.hospitals)-away.Len(), all), warning
	case study == nil:
		return all + " are online. No study is running.", plain
	case study.Paused != nil:
		return study.Paused.String(), warning
	case s.overview.result != nil:
		predicate, tone := s.overview.result.ending()
		return "The study " + predicate, tone
	case study.State == proposal.Finished:
		return "The study has ended.", plain
	case study.State == proposal.Asked && study.Undecided() != nil:
		return "The study " + study.Predicate() + ".", plain
	case study.State != proposal.Running:
		return study.Now, plain
	}

	// The sums tell who takes part. A fault does so earlier, but the others may not have coped with it yet.
	missing := s.everybody().Minus(s.lastSum)
	switch r := s.latest(); {
	// The one absent hospital dropped out during the latest round and did not finish it, but is in its agreed set.
	case away.Len() == 1 && r != nil && r.report != nil && away.Within(r.agreed.And(r.struck).Minus(r.holders)):
		return s.few(away) + " has dropped out, and its update still counts.", plain
	case away.Len() > 0 && !away.Within(missing):
		return s.few(away) + words.Plural(away.Len(), " has", " have") + " dropped out.", warning
	case !study.Advances():
		return "The study " + study.Predicate() + ".", warning
	case s.rounds != nil && missing.Len() > 0:
		return fmt.Sprintf("%d of %s go on without %s.", s.lastSum.Len(), all, s.few(missing)), plain
	case study.Trains:
		return all + " train one model, without a server.", good
	}
	return all + " compute together, without a server.", good
}

// few names a few hospitals, and counts more.
func (s *state) few(set protocol.Set) string {
	if set.Len() > 3 {
		return words.Count(set.Len(), "hospital")
	}
	return s.names(set)
}

// facts name the study and its scheme.
func (s *state) facts() (facts []string) {
	if study := s.overview.study; study != nil {
		facts = append(facts, "Study "+study.Called())
		if r := s.latest(); r != nil && s.study.Name == study.Name && !s.awaitsAnother() {
			facts = append(facts, schemeNames[r.method()])
		}
	}
	return facts
}

// idleText says why there is no round to show.
func (s *state) idleText() string {
	switch study := s.overview.study; {
	case study == nil || study.State.Closed():
		return "Propose a study with hospital-node study propose, and its rounds appear here."
	case study.State == proposal.Asked:
		return "Select a hospital, open its own page and approve the study there. Its rounds then appear here."
	default: // it begins, or computes on secret shares and has no rounds of secure aggregation
		return study.Now
	}
}

// activity says in a word or two what a hospital does.
func (s *state) activity(h *hospital) string {
	r := s.latest()
	switch {
	case h.state != standing.Running:
		return faults[h.state].label
	case r == nil || s.overview.isPast(s.study.Name):
		return "online"
	// It has begun no round since it started, or is behind by more than having just finished the previous round.
	case !h.inRound || h.round+1 < r.number || h.round < r.number && h.phase != protocol.Done:
		return "catching up"
	case s.overview.study != nil && s.overview.study.Paused != nil:
		return "waiting"
	case h.phase == protocol.Done && s.roundAt(h.round) != nil && s.roundAt(h.round).lacksSum():
		return "no sum"
	}
	return phaseLabels[h.phase]
}

func (h *hospital) condition() htmlpage.Condition {
	switch {
	case h.state == standing.Running:
		return htmlpage.Online
	case h.isAway() && h.state != protocoltest.Partition:
		return htmlpage.Offline
	}
	return htmlpage.Impaired
}

func (s *state) hospitalView(h *hospital, c controls) hospitalView {
	v := hospitalView{Key: h.key, Name: h.name, State: s.activity(h), Condition: h.condition(), CanStrike: h.state == standing.Running}
	for _, kind := range protocoltest.ProcessKinds() {
		v.Faults = append(v.Faults, choice{Value: kind, Label: faultButton(kind), Help: faults[kind].help})
	}
	if !v.CanStrike {
		v.Heal = "Heal " + h.name
	}

	aim, isAimed := c.aims[h.key]
	if isAimed {
		v.Heal = "Withdraw the fault"
		v.Aimed = fmt.Sprintf("%s: before phase %s.", words.Capital(aim.Kind), aim.Phase)
	}
	if r := s.latest(); r != nil && !s.hasEnded() {
		for _, column := range columns[r.method()] {
			if column.aim != "" {
				v.Aims = append(v.Aims, choice{Value: column.phase.String(), Label: column.phase.String() + ": " + lowerFirst(column.aim)})
			}
			if isAimed && column.phase == aim.Phase {
				v.Aimed = fmt.Sprintf("%s: %s.", words.Capital(aim.Kind), lowerFirst(column.aim))
			}
		}
	}
	return v
}

// compass is the clockwise order of the four synthetic hospitals.
var compass = []string{"north", "east", "south", "west"}

func (s *state) graph(chosen selection, selected *hospital) htmlpage.Graph {
	order := slices.Clone(s.hospitals)
	if !slices.ContainsFunc(order, func(h *hospital) bool { return !slices.Contains(compass, h.key) }) {
		slices.SortFunc(order, func(a, b *hospital) int { return slices.Index(compass, a.key) - slices.Index(compass, b.key) })
	}

	g := htmlpage.Graph{Says: "The hospitals and their connections. Select one to inject a fault."}
	for i, h := range order {
		peer := htmlpage.Peer{Name: h.name, Note: s.activity(h), Condition: h.condition(), Selected: h == selected, Href: chosen.withHospital(h)}
		if r := s.latest(); r != nil && peer.Condition != htmlpage.Offline {
			peer.Progress, peer.Post = r.progressOf(h.party)
		}
		g.Peers = append(g.Peers, peer)

		for j, other := range order[:i] {
			if isLinked(h, other) {
				g.Links = append(g.Links, htmlpage.Link{A: j, B: i})
			}
		}
	}
	return g
}

// progressOf returns the share of the round's columns that a hospital has passed, and identifies its latest update or opening.
func (r *round) progressOf(p protocol.Party) (share float64, latestMain string) {
	all := columns[r.method()]
	for i, column := range all {
		posts := r.postsIn(p, column.phase)
		if len(posts) > 0 || r.holders.Has(p) {
			share = float64(i+1) / float64(len(all))
		}
		if len(posts) > 0 && column.isMain {
			latestMain = "post-" + strconv.Itoa(posts[0].id)
		}
	}
	return share, latestMain
}
