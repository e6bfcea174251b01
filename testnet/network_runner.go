package testnet

import (
	"context"
	"path/filepath"
	"sync/atomic"

	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/crypto"
	"github.com/libp2p/go-libp2p/core/host"

	"consilium/node"
	"consilium/node/job"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/testnet/rig"
)

// runner decides where hospitals run: in this process, in separate processes, or in virtual time.
type runner interface {
	// run runs a hospital's node until the study is finished, a fault crashes it (rig.ErrCrash), or the context ends. It calls
	// h.markStarted when the hospital listens, and also h's hooks and h.recordProgress. It returns the last state that the hospital
	// reached.
	run(ctx context.Context, h *hospital, c *committee) (state []byte, err error)
}

// runningNode is a hospital's node between a start and the next crash or the end.
type runningNode interface {
	Addresses() []string
	Traffic() node.Traffic
	// CutOff cuts the node off from these hospitals, and reconnects it to the others.
	CutOff(others protocol.Set)
	// SetMessageFaults corrupts everything that the node sends from now on, unless its hooks do that.
	SetMessageFaults(rig.MessageFaults)
	// Freeze stops the node where it is, or lets it continue. The testnet holds its driver already.
	Freeze(frozen bool)
	// EndWait lets the sums that prepare a private training go on with a quorum.
	EndWait()
}

// inProcessRunner runs nodes in this process.
type inProcessRunner struct {
	listen func(protocol.Party) string
	// newHost makes a hospital's libp2p host. nil makes real ones.
	newHost func(crypto.PrivKey, connmgr.ConnectionGater) (host.Host, error)
	// dials is shared by all nodes. Without it thousands of handshakes compete for the processors, and all take too long.
	dials *node.Turns
}

// onLoopback runs nodes that connect over this machine's loopback interface.
func onLoopback() inProcessRunner {
	return inProcessRunner{listen: func(protocol.Party) string { return rig.Loopback }, dials: node.NewDials()}
}

func (r inProcessRunner) run(ctx context.Context, h *hospital, c *committee) ([]byte, error) {
	n := h.network
	s := h.network.scenario
	home, err := r.open(h, c)
	if err != nil {
		return nil, err
	}
	defer home.Close()

	running := &inProcessNode{Hospital: home}
	options := job.Options{
		Ready: func() { h.markStarted(running) },
		Rounds: func(ctx context.Context, cfg *rounds.Config) context.Context {
			cfg.Paillier = s.key.Of(h.party)
			cfg.Linger = rig.Linger
			cfg.WaitsUntil = running.Until
			own := cfg.Progress
			cfg.Progress = func(p rounds.Progress) {
				own(p)
				h.recordProgress(p)
			}
			n.trainings.Watch(h.party, cfg)
			if s.faults != nil {
				rig.WatchTraining(cfg, n.noteTraining)
			}
			cfg.Hooks = rounds.Hooks{BeforeRound: h.beforeRound, BeforePhase: h.beforePhase, Outgoing: h.outgoing, Round: h.wrapScheme}
			cfg.Hooks.IsBarrier = true
			return ctx
		},
	}
	s.workload.hookNode(h, running, &options)

	place := job.Place{Home: n.homes[h.party-1], Roster: c.roster, Self: home.Self, Logger: home.Logger}
	j, err := s.workload.job(ctx, place)
	if err != nil {
		return nil, err
	}
	o, err := j.Run(ctx, home, options)
	if o == nil {
		return nil, err
	}

	n.mu.Lock()
	defer n.mu.Unlock()
	h.outcome = o
	return o.State, err
}

// open opens a hospital's home.
func (r inProcessRunner) open(h *hospital, c *committee) (*node.Hospital, error) {
	return node.Open(h.network.homes[h.party-1], node.Options{
		Roster:    c.roster,
		Listen:    []string{r.listen(h.party)},
		Dial:      func(p protocol.Party) []string { return h.network.addresses(c.members[p].party) },
		Logger:    h.network.loggerOf(h),
		Connected: h.recordPeers,
		Dials:     r.dials,
		NewHost:   r.newHost,
	})
}

// inProcessNode is a node in this process.
type inProcessNode struct {
	*node.Hospital
	rig.Wait
	onShares bool
	sent     rig.SharesTraffic
}

// Traffic returns what the node has sent.
func (l *inProcessNode) Traffic() node.Traffic {
	if l.onShares {
		return node.Traffic{StreamBytes: l.sent.Bytes()}
	}
	return l.Hospital.Traffic.Read()
}

// SetMessageFaults does nothing, since hospital.outgoing corrupts the messages.
func (*inProcessNode) SetMessageFaults(rig.MessageFaults) {}

// Freeze does nothing, since holding the driver stops everything that others see of a node.
func (*inProcessNode) Freeze(bool) {}

// processRunner runs each node in a child process.
type processRunner struct {
	program string
	folder  *folder
	logs    string // the folder for them
}

func (p *processRunner) run(ctx context.Context, h *hospital, c *committee) ([]byte, error) {
	n := h.network
	hooks := rig.Hooks{
		Up:          func(child *rig.Child) { h.markStarted(child) },
		Connected:   h.recordPeers,
		Progress:    h.recordProgress,
		Training:    n.noteTraining,
		BeforeRound: h.beforeRound,
		BeforePhase: h.beforePhase,
		Finished: func() bool {
			n.mu.Lock()
			defer n.mu.Unlock()
			return h.finished && !h.isAbsent()
		},
	}
	n.scenario.workload.hookChild(h, &hooks)

	// The study has its defaults already, and whoever rehearses it has agreed to it.
	home := p.folder.homes[h.party-1]
	written, err := study.Read(p.folder.studyFile())
	if err != nil {
		return nil, err
	}
	if err := job.AsWritten(written).Save(home); err != nil {
		return nil, err
	}

	args := []string{"--home", home, "--roster", c.file, "--study", p.folder.studyFile()}
	return rig.RunChild(ctx, p.program, filepath.Join(p.logs, h.name+".log"), hooks, args...)
}

// runVirtually runs real nodes in this process, on a simulated network and in virtual time.
func (s *scenario) runVirtually(ctx context.Context, opt Options) (*network, error) {
	if err := s.defaultLinks(); err != nil {
		return nil, err
	}

	s.realTime = rig.NewRealTime()
	defer s.realTime.Stop()

	var ended atomic.Pointer[network]
	failed := rig.InVirtualTime(ctx, func(ctx context.Context) error {
		links := &s.links
		net := rig.NewVirtualNet(links)
		net.Start()
		defer net.Close()

		n, err := s.runOn(ctx, opt, inProcessRunner{listen: rig.VirtualAddress, newHost: rig.VirtualHost(net, links)})
		ended.Store(n)
		return err
	})
	return ended.Load(), failed
}

// defaultLinks gives the links the default profile, unless a manifest has set them.
func (s *scenario) defaultLinks() (err error) {
	if s.links.Bits == 0 {
		s.links, err = rig.Links{}.Parse()
	}
	return err
}
