package testnet

import (
	"context"
	"fmt"
	"os"
	"strings"
	"time"

	"consilium/internal/base/strict"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/sim"
)

// Simulation describes a batch of simulated runs of the protocol's state machine. Its fields are the flags of `hospital-node sim`.
type Simulation = sim.Settings

// SimulationReport has the results of a [Simulation]. Its fields are a contract.
type SimulationReport = sim.Report

// MatrixRow is the result of one fault in one phase and scheme. Its fields are a contract.
type MatrixRow = sim.MatrixRow

// StrikeAll injects each fault into the smallest federation that tolerates it, once for each seed. With an error it still returns
// the finished rows.
func StrikeAll(ctx context.Context, cells []protocoltest.Cell, seeds int, progress func(string, ...any)) ([]MatrixRow, error) {
	return sim.RunMatrix(ctx, cells, seeds, progress)
}

// Finding is a schedule of faults that violates an invariant, after shrinking.
type Finding = sim.Finding

// Exploration is `hospital-node testnet explore`: a random search for simulated runs that violate an invariant although the federation
// tolerates their faults.
type Exploration struct {
	Seed uint64
	Time time.Duration
	Dir  string // for the manifests of what is found; made when something is
	// Tell is called from time to time with the number of runs, and with each finding. Calls do not overlap.
	Tell func(runs int, found *Finding)
}

// Run explores until the time is over, or there are enough findings. An error concerns the context or the disk.
func (e *Exploration) Run(ctx context.Context) (found []Finding, runs int, err error) {
	search := sim.Search{Seed: e.Seed, Time: e.Time, Dir: e.Dir, Progress: e.Tell}
	return search.Run(ctx)
}

// ReadSchedule reads a manifest with [simulation]. It returns nil for a manifest without it, which is for Run.
func ReadSchedule(file string) (*protocoltest.Schedule, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, &InputError{Cause: err}
	}
	if !strings.Contains(string(data), "\n[simulation]") {
		return nil, nil
	}
	s := &protocoltest.Schedule{}
	if err := strict.TOML(data, s); err != nil {
		return nil, &InputError{Cause: fmt.Errorf("%s: %w", file, err)}
	}
	if _, err := s.Options(); err != nil {
		return nil, &InputError{Cause: fmt.Errorf("%s: %w", file, err)}
	}
	return s, nil
}

// RealCrypto returns the signers and sealers of real nodes, for simulated hospitals. Such runs cannot be repeated bit for bit,
// since boxes take their randomness from the system.
func RealCrypto(hospitals int) (signer func(protocol.Party) protocol.Signer, sealer func(protocol.Party) protocol.Sealer, err error) {
	return sim.RealCrypto(hospitals)
}
