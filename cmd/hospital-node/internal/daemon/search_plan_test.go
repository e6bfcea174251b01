package daemon

import (
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"consilium/internal/test/require"
)

// plan is the list of a schedule's events. Each has a random stream of its own, so deleting one leaves the others' draws as they are.
type plan []event

// event is an action at a hospital. Its text is ACTION/HOSPITAL/SEED, such as restore/h2/4711.
type event struct {
	action   string
	hospital int // from 1; if that one is no member then, another takes its place
	seed     uint64
}

// action is something that happens to a hospital, or that its operator does. A node may well refuse it.
type action func(*schedule, *hospital)

// namedAction has an action's relative frequency within an episode. One without any has a fixed place in the plan.
type namedAction struct {
	name   string
	weight int
	happen action
}

var actions = []namedAction{
	{"open", 0, (*schedule).openEpisode},
	{"import", 0, (*schedule).refreshTable},
	{"open-cohorts", 0, (*schedule).openCohortEpisode},
	{"declare", 0, (*schedule).declareCohort},
	{"repeat-imports", 0, (*schedule).repeatImports},
	{"miss-preparation", 0, (*schedule).missPreparation},
	{"settle", 0, func(s *schedule, _ *hospital) { s.settle() }},

	{"propose", 2, (*schedule).proposeStudy},
	{"propose-private", 2, (*schedule).proposePrivateStudy},
	{"repeat", 2, (*schedule).repeatProposal},
	{"outgrow-approval", 1, (*schedule).outgrowApproval},
	{"approve", 1, (*schedule).approveStudies},
	{"leave", 3, (*schedule).leaveStudy},
	{"stop", 2, (*schedule).stopStudy},
	{"delete", 1, (*schedule).deleteStudy},
	{"change-members", 3, (*schedule).changeMembers},
	{"cancel-removal", 1, (*schedule).removeByMistake},
	{"take-back", 2, (*schedule).takeBackMistake},
	{"readmit", 2, (*schedule).readmitMember},
	{"decide-unheard", 3, (*schedule).decideUnheard},

	{"restart", 2, (*schedule).restartNode},
	{"switch-off", 2, (*schedule).switchOff},
	{"cut-line", 3, (*schedule).cutLine},
	{"cut-power", 3, (*schedule).cutPower},
	{"fill-disk", 2, (*schedule).fillDisk},
	{"damage-notices", 3, (*schedule).damageNotices},
	{"tighten-policy", 1, (*schedule).tightenPolicy},
	{"break-program", 3, (*schedule).breakProgram},
	{"back-up", 3, (*schedule).backUp},
	{"restore", 3, (*schedule).restore},
}

func actionNamed(name string) action {
	for _, a := range actions {
		if a.name == name {
			return a.happen
		}
	}
	return nil
}

// planner draws a plan.
type planner struct {
	plan
	random    *rand.Rand
	hospitals int
	victim    int // of the last event
}

func drawPlan(seed uint64, founders int) plan {
	p := &planner{random: rand.New(rand.NewPCG(seed, 0)), hospitals: founders + 1} // with the first guest
	p.victim = p.anybody()
	for episode := range episodes {
		if episode == 0 && seed%4 == 0 {
			p.addCohortEpisode()
		} else {
			p.addEpisode()
		}
	}
	p.addAftermath()
	if seed%4 == 1 { // an episode rarely meets these few rounds
		p.add("miss-preparation", p.anybody())
	}
	return p.plan
}

func (p *planner) anybody() int { return 1 + p.random.IntN(p.hospitals) }

func (p *planner) add(action string, hospital int) {
	p.plan = append(p.plan, event{action, hospital, p.random.Uint64N(1e6)})
}

// addEpisode begins a study, lets events meet it, ends the faults, and judges the outcome.
//
// Most bugs need two or three particular events at one hospital. So an episode draws from only half of the actions, as in swarm testing
// (Groce et al., ISSTA 2012), and an event usually hits the same hospital as the one before, in every other episode always.
func (p *planner) addEpisode() {
	drawable := slices.DeleteFunc(shuffled(p.random, actions), func(a namedAction) bool { return a.weight == 0 })
	var urn []string
	for _, a := range drawable[:len(drawable)/2] {
		urn = append(urn, slices.Repeat([]string{a.name}, a.weight)...)
	}

	p.add("open", p.anybody())
	victimChanges := p.random.IntN(2) == 0
	for step := range episodeSteps {
		if victimChanges && p.random.IntN(3) == 0 {
			p.victim = p.anybody()
		}
		if step == episodeSteps/2 { // by now studies wait or run, and a backup is older
			p.add("import", p.victim)
		}
		p.add(pick(p.random, urn), p.victim)
	}
	p.add("settle", p.victim)
}

// addCohortEpisode lets one hospital declare cohorts and take part in private studies, and restores it in the second half.
func (p *planner) addCohortEpisode() {
	urn := []string{"declare", "declare", "import", "propose-private", "stop", "restart", "cut-line", "repeat-imports"}
	p.add("open-cohorts", p.victim)
	const steps = episodeSteps / 2 // it opens with several imports
	for step := range steps {
		if step == steps/2 {
			p.add("restore", p.victim)
			urn = append(urn, "restore", "back-up")
		}
		p.add(pick(p.random, urn), p.victim)
	}
	p.add("settle", p.victim)
}

// addAftermath lets the events that act on closed studies happen in a drawn order, each when the one before has run its course. Within an
// episode, a change of members is rarely complete before the last event.
func (p *planner) addAftermath() {
	h := p.anybody()
	for _, action := range shuffled(p.random, []string{"change-members", "readmit", "restore", "damage-notices", "delete"}) {
		p.add(action, h)
		p.add("settle", h)
	}
}

// play lets the events happen, and leaves the federation at rest.
func (p plan) play(s *schedule) {
	for _, e := range p {
		present := s.present()
		h := present[e.hospital%len(present)]
		if at := slices.IndexFunc(present, func(h *hospital) bool { return hostOf(h.name)+1 == e.hospital }); at >= 0 {
			h = present[at]
		}

		s.random = rand.New(rand.NewPCG(e.seed, 0))
		pause := 20 * time.Millisecond << s.random.IntN(8)
		actionNamed(e.action)(s, h)
		s.pass(pause)
		s.checkMeanwhile()
	}

	if len(p) == 0 || p[len(p)-1].action != "settle" {
		s.settle()
	}
}

func (p plan) String() string {
	var texts []string
	for _, e := range p {
		texts = append(texts, fmt.Sprintf("%s/h%d/%d", e.action, e.hospital, e.seed))
	}
	return strings.Join(texts, " ")
}

func parsePlan(text string) (p plan, err error) {
	for word := range strings.FieldsSeq(text) {
		name, rest, _ := strings.Cut(word, "/")
		e := event{action: name}
		if _, err := fmt.Sscanf(rest, "h%d/%d", &e.hospital, &e.seed); err != nil || actionNamed(name) == nil {
			return nil, fmt.Errorf("%q is not an event such as restore/h2/4711", word)
		}
		p = append(p, e)
	}
	return p, nil
}

// shrink deletes ever shorter runs of events for as long as the plan still fails, as in delta debugging.
func (p plan) shrink(fails func(plan) bool) plan {
	for size := len(p) / 2; size > 0; size /= 2 {
		for end := len(p); end > 0; end -= size {
			if shorter := slices.Concat(p[:max(0, end-size)], p[end:]); len(shorter) > 0 && fails(shorter) {
				p = shorter
			}
		}
	}
	return p
}

// failsApart plays a plan in another process, so that neither its log nor a panic reaches this one.
func (p plan) failsApart(seed uint64) bool {
	cmd := exec.Command(os.Args[0], "-test.run=^TestSchedulesOfWholeNodes$", "-test.timeout=5m", "-plan="+p.String())
	cmd.Env = append(os.Environ(), fmt.Sprint("CONSILIUM_SEED=", seed))
	output, _ := cmd.Output()
	return strings.Contains(string(output), "--- FAIL")
}

func TestAPlanShrinksToTheEventsThatMatter(t *testing.T) {
	whole := drawPlan(1, 4)
	want := plan{whole[3], whole[17], whole[18]}

	got := whole.shrink(func(p plan) bool {
		replayed, err := parsePlan(p.String())
		require.NoError(t, err)
		return !slices.ContainsFunc(want, func(e event) bool { return !slices.Contains(replayed, e) })
	})
	if !slices.Equal(got, want) {
		t.Errorf("the plan has shrunk to %v, want %v", got, want)
	}
}
