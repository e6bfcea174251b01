package secagg

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"time"

	"consilium/node"
	"consilium/node/driver"
	"consilium/protocol"
)

// Peer is one member's part in a series of sums. Its methods may be called from any goroutine.
type Peer struct {
	name     string
	hospital *node.Hospital
	series   *series
	driver   *driver.Node

	differences sync.Map // by protocol.Party: how its series differs from this one, or ""

	leave   chan struct{} // closed by Close
	stopped chan struct{} // closed when the driver has returned
	close   func() error
}

// Result is the outcome of a round. It is the same at every member.
type Result struct {
	Round    int      // from 1
	Sum      []int64  // of the vectors of the included members
	Included []string // their names, in the order of the roster
}

// maxLinger is how long Close serves members that have not finished the last round.
const maxLinger = 10 * time.Second

// Join opens a home and starts to connect to the other members of its roster, without waiting for them. The home stays locked until
// [Peer.Close].
//
// name identifies a series of sums, which the home remembers: joining again with the same name and Config resumes it. So take a new
// name for new data. Once this home has contributed to a series, its name is refused with any other Config ([ErrConfigMismatch]).
func Join(home, name string, cfg Config) (*Peer, error) {
	isDefaultScheme := cfg.Scheme == ""
	cfg, err := cfg.withDefaults()
	if err != nil {
		return nil, fmt.Errorf("join %s: %w", name, err)
	}
	h, err := node.Open(home, cfg.Node)
	if err != nil {
		return nil, fmt.Errorf("join %s: %w", name, err)
	}

	if isDefaultScheme {
		cfg.Scheme = cfg.defaultScheme(h, name)
	}

	p := &Peer{
		name:     name,
		hospital: h,
		series:   newSeries(cfg.step(), h.Parties()),
		leave:    make(chan struct{}),
		stopped:  make(chan struct{}),
	}
	p.close = sync.OnceValue(p.shutDown)
	if err := p.start(cfg); err != nil {
		return nil, errors.Join(fmt.Errorf("join %s: %w", name, err), h.Close())
	}
	return p, nil
}

// start runs the driver in the background, until the hospital is closed.
func (p *Peer) start(cfg Config) error {
	if err := cfg.checkRoster(p.hospital); err != nil {
		return err
	}
	key, err := cfg.paillierKey(p.hospital)
	if err != nil {
		return err
	}

	description := cfg.description(p.name)
	binding, err := openBinding(p.hospital.Home, description)
	if err != nil {
		return err
	}

	reported := make(chan struct{})
	markReported := sync.OnceFunc(func() { close(reported) })
	p.driver, err = driver.New(p.hospital, description, driver.Config{
		Paillier:   key,
		Work:       p.series,
		Leave:      p.leave,
		BeforeDeal: binding.save,
		Compared:   func(party protocol.Party, difference string) { p.differences.Store(party, difference) },
		Reached: func(r driver.Reached) {
			p.series.advance(r.State)
			markReported()
		},
		Progress: func(report driver.Progress) {
			if report.Ended != nil { // the driver stays for slower members, which Sum need not wait for
				p.series.fail(report.Ended)
			}
		},
	})
	if err != nil {
		return err
	}

	go func() {
		defer close(p.stopped)
		_, err := p.driver.Run(context.Background())
		p.series.fail(explain(err))
	}()
	<-reported // Run begins with the state that the home has saved, which the first Sum must know
	return nil
}

// Sum contributes a vector to a round, and waits for the result. Rounds are numbered from 1, and each follows the last Result.Round.
// A vector that comes too late is left out, which Result.Included shows.
//
// Only the latest result is kept. A member that has restarted, or that the others have left behind, therefore gets a Result.Round
// above the round that it asked for, and continues from that one. An iteration that must survive this sums models rather than changes.
//
// If ctx ends, or the process crashes, the vector may still enter the sum. Call Sum for that round again to get the result, which
// has at most one of the vectors that this member has offered. An error that wraps a *node.AbortedError ends the series for all members.
//
// When ctx ends, the error wraps ctx.Err() and names the members that the round was waiting for. If one of them has joined with another
// name or Config, it also wraps [ErrConfigMismatch].
func (p *Peer) Sum(ctx context.Context, round int, vector []int64) (Result, error) {
	result, err := p.sum(ctx, round, vector)
	if err != nil {
		return Result{}, fmt.Errorf("sum round %d of %s: %w", round, p.name, err)
	}
	return result, nil
}

func (p *Peer) sum(ctx context.Context, round int, vector []int64) (Result, error) {
	step := p.series.step
	if len(vector) != step.Length {
		return Result{}, fmt.Errorf("the vector has %d values, and the Length is %d", len(vector), step.Length)
	}
	if i := slices.IndexFunc(vector, func(x int64) bool { return x > step.Limit || x < -step.Limit }); i >= 0 {
		return Result{}, fmt.Errorf("the value at index %d is %w of ±%d: clip or rescale the vector", i, ErrOverLimit, step.Limit)
	}
	if err := ctx.Err(); err != nil {
		return Result{}, err
	}

	if err := p.series.offer(round, slices.Clone(vector)); err != nil {
		return Result{}, err
	}
	encoded, err := p.series.await(ctx, round)
	if err != nil && errors.Is(err, ctx.Err()) {
		err = p.explainWait(err)
	}
	if err != nil {
		return Result{}, err
	}

	last := p.series.decode(encoded)
	return Result{Round: last.round, Sum: last.sum, Included: p.hospital.Roster.Names(last.included)}, nil
}

// Close leaves the series, makes a waiting Sum return, and releases the home. It first serves connected members that have not finished
// the last round, for at most ten seconds. To those that continue, this member is then a dropout.
func (p *Peer) Close() error { return p.close() }

func (p *Peer) shutDown() error {
	p.series.fail(ErrClosed)
	close(p.leave)
	select {
	case <-p.stopped:
	case <-time.After(maxLinger):
	}

	err := p.hospital.Close()
	<-p.stopped
	return err
}
