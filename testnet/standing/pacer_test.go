package standing

import (
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/protocol"
	"consilium/testnet/rehearsal"
	"consilium/testnet/rig"
)

// pacedNodes records which requests a pacer has released.
type pacedNodes struct {
	pacer
	released sync.Map
	aims     map[string]protocol.Phase // a fault that has struck counts as the release of "fault at NAME"
}

func newPacedNodes() *pacedNodes { return &pacedNodes{changed: func() {}} }

func (p *pacedNodes) ask(study, name string, round uint64, phase protocol.Phase) {
	takeFault := func() func() {
		if aimed, found := p.aims[name]; !found || aimed != phase {
			return nil
		}
		delete(p.aims, name)
		return func() { p.released.Store("fault at "+name, true) }
	}
	p.request(rig.Study{Name: study}, request{gate: Gate{round, phase}, release: func() { p.released.Store(name, true) }, takeFault: takeFault})
}

// expect checks which requests have been released since the last call.
func (p *pacedNodes) expect(t *testing.T, want ...string) {
	t.Helper()
	var got []string
	for name := range p.released.Range {
		got = append(got, name.(string))
	}
	p.released.Clear()
	slices.Sort(got)
	if !slices.Equal(got, want) {
		t.Errorf("released %v, want %v", got, want)
	}
}

func TestAStepOpensOneGateForAll(t *testing.T) {
	p := newPacedNodes()
	p.setPace(Stepwise)
	p.step() // nobody waits, so this is not saved up
	p.ask("s", "a", 3, protocol.Deal)
	p.ask("s", "b", 3, protocol.Deal)
	p.ask("s", "ahead", 3, protocol.Open)
	p.expect(t)

	p.step()
	p.expect(t, "a", "b")
	p.ask("s", "late", 3, protocol.Deal)
	p.expect(t, "late")

	p.setPace(Full)
	p.expect(t, "ahead")
}

// Were a node that returns held like the others, it would stay behind them for ever.
func TestANodeThatIsBehindIsNeverHeld(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPacedNodes()
		p.ask(slowMotion, "leader", 9, protocol.Deal)
		time.Sleep(gateDelays[Normal] - time.Millisecond)
		synctest.Wait()
		p.expect(t)
		time.Sleep(time.Millisecond)
		synctest.Wait()
		p.expect(t, "leader")

		p.ask(slowMotion, "behind", 8, protocol.Open)
		p.ask(slowMotion, "caught up", 9, protocol.Attest)
		p.expect(t, "behind")
		p.setPace(Stepwise)
		time.Sleep(time.Hour)
		p.expect(t)
	})
}

func TestEachStudyBeginsWithClosedGates(t *testing.T) {
	p := newPacedNodes()
	p.ask("first", "unpaced", 40, protocol.Open)
	p.expect(t, "unpaced")

	p.setPace(Stepwise)
	p.ask("second", "held", 0, protocol.Describe)
	p.expect(t)
}

// Three of four hospitals finish a round without the fourth. If they did so while its fault was on the way, it would strike in the next.
func TestNobodyPassesAGateUntilAnAimedFaultHasStruck(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPacedNodes()
		p.aims = map[string]protocol.Phase{"west": protocol.Open}
		p.setPace(Stepwise)
		p.ask("s", "north", 7, protocol.Open)
		p.step()
		p.ask("s", "north", 8, protocol.Describe)
		p.expect(t, "north")

		p.ask("s", "west", 7, protocol.Open)
		p.ask("s", "south", 7, protocol.Open)
		p.step() // takes effect after the fault
		p.expect(t)
		time.Sleep(gossipFlush)
		synctest.Wait()
		p.expect(t, "fault at west", "north", "south", "west")
	})
}

func TestAnAimedFaultStaysArmedWhileItsNodeIsBehind(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newPacedNodes()
		p.aims = map[string]protocol.Phase{"west": protocol.Open}
		p.ask("s", "north", 8, protocol.Describe)
		p.ask("s", "west", 7, protocol.Open)
		time.Sleep(time.Hour)
		p.expect(t, "north", "west")

		p.ask("s", "west", 8, protocol.Open)
		time.Sleep(time.Hour)
		p.expect(t, "fault at west", "west")
	})
}

func TestOnlyTheWatchedStudyStartsSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		federation := newFederation("", "")
		federation.setOpener(&Playground{Settings: rehearsal.Testnet{Watched: "readmitted"}})

		for name, want := range map[string]Pace{"readmitted": Normal, "another": Full} {
			federation.console.pacer.request(rig.Study{Name: name}, request{release: func() {}, takeFault: func() func() { return nil }})
			if got, _, _ := federation.console.Pace(); got != want {
				t.Errorf("study %s has the pace %s, want %s", name, got, want)
			}

			resumed := newFederation("", "").console // without the study's flags
			resumed.Resume(federation.console.Hold())
			resumed.pacer.request(rig.Study{Name: name}, request{release: func() {}, takeFault: func() func() { return nil }})
			if got, _, _ := resumed.Pace(); got != want {
				t.Errorf("study %s resumes at the pace %s, want %s", name, got, want)
			}
		}
	})
}
