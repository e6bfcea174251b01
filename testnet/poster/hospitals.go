package poster

import (
	"context"
	"fmt"
	"log/slog"
	"os"
	"sync"

	"consilium/node"
	"consilium/node/mpc"
	"consilium/paillier"
	"consilium/protocol"
	"consilium/protocol/interactive"
	"consilium/testnet/rig"
)

// This file has the three hospitals on which the experiments run their multi-party computations, and their Paillier key.

// Every experiment has three hospitals. If they hold a Paillier key, two of them decrypt.
const (
	parties   = 3
	threshold = 2
)

var listen = []string{"/ip4/127.0.0.1/tcp/0"}

// key is a Paillier key that was dealt in this process.
type key struct {
	*paillier.ThresholdKey
	shares []*paillier.KeyShare
	worth  string // in words
}

// dealKey deals the published key of that length, or a fresh one.
func dealKey(bits int, fresh bool) (*key, error) {
	worth := fmt.Sprintf("INSECURE: the built-in test key of %d bits, whose factors everybody knows, protects nothing", bits)
	if fresh {
		worth = fmt.Sprintf("A key of %d bits, dealt in this process, which knows its factors", bits)
	}
	public, shares, err := rig.DealKey(bits, fresh, paillier.MinBits, parties, threshold)
	return &key{public, shares, worth}, err
}

// computers are hospitals that compute with each other over real connections on loopback.
type computers struct {
	dir    string
	open   []*node.Hospital
	meshes [parties + 1]*mpc.Mesh // by party
}

func openComputers(logger *slog.Logger) (_ *computers, err error) {
	c := &computers{}
	defer func() {
		if err != nil {
			c.close()
		}
	}()
	if c.dir, err = os.MkdirTemp("", "consilium-poster-"); err != nil {
		return nil, err
	}
	var settings []node.Settings
	for i := range parties {
		settings = append(settings, node.Settings{Name: fmt.Sprintf("hospital-%d", i+1), Listen: listen})
	}
	members, err := rig.MakeHomes(c.dir, settings)
	if err != nil {
		return nil, err
	}
	roster, err := rig.SignedRoster("poster", members, protocol.Thresholds{Dropouts: protocol.MostDropouts(parties, 0)}, nil)
	if err != nil {
		return nil, err
	}
	dial := func(p protocol.Party) []string { return c.open[p-1].Addresses() }
	for i, m := range members {
		hospital, err := node.Open(m.Home, node.Options{Roster: roster, Listen: listen, Logger: logger, Dial: dial})
		if err != nil {
			return nil, err
		}
		c.open = append(c.open, hospital)
		c.meshes[i+1] = mpc.New(hospital)
	}
	for _, hospital := range c.open {
		if err := hospital.Listen(); err != nil {
			return nil, err
		}
	}
	return c, nil
}

func (c *computers) close() {
	for i := range c.open {
		c.meshes[i+1].Close()
	}
	for _, hospital := range c.open {
		hospital.Close()
	}
	os.RemoveAll(c.dir)
}

// compute runs a program at every party. It returns the cost for each, by party, and the first error. If the context ended, the
// error is its cause.
func (c *computers) compute(parent context.Context, name string, program func(party int) interactive.Program) ([]mpc.Report, error) {
	ctx, cancel := context.WithCancelCause(parent)
	defer cancel(nil)
	reports := make([]mpc.Report, len(c.meshes))
	var all sync.WaitGroup
	for party := 1; party < len(c.meshes); party++ {
		all.Go(func() {
			var err error
			if reports[party], err = c.meshes[party].Compute(ctx, name, program(party)); err != nil {
				cancel(fmt.Errorf("party %d: %w", party, err))
			}
		})
	}
	all.Wait()
	return reports, context.Cause(ctx)
}
