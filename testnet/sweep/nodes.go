package sweep

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"time"

	"consilium/internal/base/clock"
	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/roster"
	"consilium/node/rounds"
	"consilium/node/simhost"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/testnet/rig"
)

const (
	// connectTime passes before the study begins, as a federation's nodes are connected long before they approve one.
	connectTime = 10 * time.Second
	// maxRoundTime is how long nodes may spend in one round before their run is given up. Unlike the simulator, they need processor time
	// while they wait.
	maxRoundTime = 7 * 24 * time.Hour
)

// nodeRun is a run on real nodes. It records their reports as the simulator's are recorded.
type nodeRun struct {
	members  []rig.Member
	roster   *roster.Roster
	works    []rounds.StudyWork
	realTime *rig.RealTime

	mu sync.Mutex // guards all below
	*simulation
	began     time.Time
	stop      context.CancelFunc
	overdue   *time.Timer
	completed bool
	failure   error // of a node, which ends the sweep
	sent      []int64
}

// RunNodes is [Simulate] with real nodes, on a simulated network and in virtual time. They have the same absences, and choose their own
// sets. A run does not repeat exactly, and its noise does not follow from the seed.
func RunNodes(ctx context.Context, f *Federation) (*Run, error) {
	s, err := newSimulation(f)
	if err != nil {
		return nil, err
	}
	s.run.OnNodes = true

	dir, remove, err := durable.ScratchDir("consilium-testnet-*")
	if err != nil {
		return nil, err
	}
	defer remove()

	n := &nodeRun{simulation: s, realTime: rig.NewRealTime()}
	defer n.realTime.Stop()
	if err := n.found(dir); err != nil {
		return nil, err
	}
	if err := rig.InVirtualTime(ctx, n.runStudy); err != nil {
		return nil, err
	}
	return s.run, s.finish(n.completed, n.sent)
}

// found makes the homes, the roster and the hospitals' works, which must not belong to virtual time.
func (n *nodeRun) found(dir string) (err error) {
	var settings []node.Settings
	for i, h := range n.Hospitals {
		settings = append(settings, node.Settings{Name: h.Name, Listen: []string{rig.Loopback}})
		n.works = append(n.works, n.Learner.Work(protocol.Party(i+1)))
	}
	if n.members, err = rig.MakeHomes(dir, settings); err != nil {
		return err
	}
	for _, m := range n.members {
		n.identities = append(n.identities, m.ID)
	}

	var key *paillier.ThresholdKey
	if n.Key != nil {
		key = n.Key.Public
	}
	n.roster, err = rig.SignedRoster("testnet", n.members, n.Thresholds, key)
	return err
}

// runStudy runs the nodes until the first has finished the study.
func (n *nodeRun) runStudy(ctx context.Context) error {
	network := rig.NewVirtualNet(n.Links)
	network.Start()
	defer network.Close()

	var hospitals []*node.Hospital
	address := func(p protocol.Party) []string { return []string{rig.VirtualAddress(p)} }
	for i, m := range n.members {
		h, err := node.Open(m.Home, node.Options{
			Roster:  n.roster,
			Listen:  address(protocol.Party(i + 1)),
			Dial:    address,
			Logger:  slog.New(slog.DiscardHandler),
			NewHost: simhost.Maker(network, int(n.Hospitals[i].Bandwidth), node.UserAgent()),
		})
		if err != nil {
			return err
		}
		defer h.Close()
		hospitals = append(hospitals, h)
	}

	running, stop := context.WithCancel(ctx)
	defer stop()
	n.began = time.Now().Add(connectTime)
	n.stop = stop
	n.overdue = time.AfterFunc(maxRoundTime, stop)
	defer n.overdue.Stop()

	var all sync.WaitGroup
	for _, h := range hospitals {
		part, err := n.join(running, h)
		if err != nil {
			n.fail(running, h, err)
			break
		}

		all.Go(func() { n.injectAbsences(running, h) })
		all.Go(func() {
			if _, err := part.Run(running); err != nil {
				n.fail(running, h, err)
			}
		})
	}
	all.Wait()

	for _, h := range hospitals {
		traffic := h.Traffic.Read()
		n.sent = append(n.sent, traffic.GossipBytes+traffic.StreamBytes)
	}
	return errors.Join(n.failure, ctx.Err())
}

// injectAbsences closes a hospital's connections whenever its schedule has it away.
func (n *nodeRun) injectAbsences(ctx context.Context, h *node.Hospital) {
	schedule := n.schedules[h.Self-1]
	reach := func(at time.Duration) bool { return clock.Sleep(ctx, time.Until(n.began.Add(at))) }

	for absence, ok := schedule.Next(0); ok && reach(absence.From); absence, ok = schedule.Next(absence.To) {
		h.CutOff(node.Everybody)
		if !reach(absence.To) {
			return
		}
		h.CutOff(protocol.Set{})
	}
}

// join connects a hospital, whose first round waits for the beginning of the study. The simulated network lets only one hospital join
// at a time.
func (n *nodeRun) join(ctx context.Context, h *node.Hospital) (*rounds.Node, error) {
	part, err := rounds.New(h, rounds.Config{
		Study:      n.Study,
		Paillier:   n.Key.Of(h.Self),
		StudyWork:  n.pacedWork(ctx, h.Self),
		WaitsUntil: func() time.Time { return n.began.Add(n.waitEnds) },
		Progress:   func(p rounds.Progress) { n.record(ctx, h.Self, p) },
		Hooks: rounds.Hooks{BeforeRound: func(ctx context.Context, _ uint64) error {
			clock.Sleep(ctx, time.Until(n.began))
			return ctx.Err()
		}},
	})
	if err != nil {
		return nil, err
	}
	if err := h.Listen(); err != nil {
		return nil, errors.Join(err, part.Close())
	}
	return part, nil
}

// fail ends the run with a node's error, unless the run has already ended.
func (n *nodeRun) fail(ctx context.Context, h *node.Hospital, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if ctx.Err() == nil {
		n.failure = fmt.Errorf("seed %d, hospital %s: %w", n.Seed, h.Name(h.Self), err)
		n.stop()
	}
}

// pacedWork returns a hospital's Work, whose steps take their time on the virtual clock.
func (n *nodeRun) pacedWork(ctx context.Context, p protocol.Party) rounds.StudyWork {
	work := n.works[p-1]
	return intercepted{work, func(state []byte, compute func() (protocol.Vector, error)) (update protocol.Vector, err error) {
		step, _, err := work.Next(state)
		if err != nil {
			return nil, err
		}

		takes, err := n.stepTime(p, step)
		if !clock.Sleep(ctx, takes) || err != nil {
			return nil, errors.Join(err, ctx.Err())
		}
		n.realTime.Do(func() { update, err = compute() })
		return update, err
	}}
}

// record notes a node's report. The shared state follows the nodes' sums, and they must end in it.
func (n *nodeRun) record(ctx context.Context, by protocol.Party, p rounds.Progress) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if ctx.Err() != nil {
		return
	}

	n.now = max(0, time.Since(n.began).Round(time.Millisecond))
	switch {
	case p.NoUpdate != "" && n.noUpdate[by] == nil:
		n.noUpdate[by] = errors.New(p.NoUpdate)
	case p.Ended != nil:
		n.err = studyError{p.Ended}
	case p.Complete:
		n.completed = true
		if !bytes.Equal(p.State, n.state) {
			n.failure = fmt.Errorf("seed %d: the final state of %s does not follow from the sums", n.Seed, n.Hospitals[by-1].Name)
		}
	case p.Round != n.running():
	case p.Finished != nil:
		n.endRound(protocol.Outcome{Included: p.Finished.Included, Sum: slices.Clone(p.Finished.Sum), Unopened: p.Finished.Unopened})
		n.overdue.Reset(maxRoundTime)
	default:
		n.waits = append(n.waits, wait{n.now, by, p.Status})
	}

	if n.completed || n.err != nil {
		n.stop()
	}
}
