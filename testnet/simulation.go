package testnet

import (
	"context"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"slices"
	"strings"
	"time"

	"consilium/internal/base/strict"
	"consilium/internal/base/words"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/testnet/internal/sim"
)

// Simulation has runs of the pure machine, in the form of the flags of `hospital-node sim`.
type Simulation struct {
	Hospitals    int
	Values       int
	Modulus      int
	Scheme       string
	Liars        int
	Dropouts     int
	Colluders    int
	Faults       []string
	Drops        []string
	RandomFaults float64
	Seed         uint64
	Runs         int
	Crypto       string
	Adaptive     bool
	Sliced       string
}

// SimulationReport has their results. Its fields are a contract.
type SimulationReport struct {
	Runs      int            `json:"runs"`
	Completed int            `json:"completed"`
	Aborted   map[string]int `json:"aborted"`
	Wrong     int            `json:"wrong"`
	Split     int            `json:"split"`
	Hung      int            `json:"hung"`
	LeftOut   int            `json:"left_out"` // runs in which an honest hospital that was there in every phase is not in the sum
	Named     map[string]int `json:"named"`
	Bytes     float64        `json:"bytes_per_hospital"`
	Messages  float64        `json:"messages_per_hospital"`
	Virtual   float64        `json:"virtual_ms"` // mean of a run
	Threshold int            `json:"threshold"`
	Seed      uint64         `json:"seed"`
	BadSeeds  []uint64       `json:"bad_seeds"`
	Seconds   float64        `json:"seconds"`
	Trace     string         `json:"trace"`
}

// Run runs the simulations, and reports progress about once a second. If any violates an invariant, it returns the report with
// an error.
func (f *Simulation) Run(ctx context.Context, progress func(format string, args ...any), logger *slog.Logger) (*SimulationReport, error) {
	report, err := sim.Run(ctx, (*sim.Settings)(f), progress, logger)
	return (*SimulationReport)(report), publicError(err)
}

// Text returns the report for people.
func (r *SimulationReport) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d runs in %.2f s: %d completed, %d aborted, wrong %d, split %d, hung %d, left out %d\n",
		r.Runs, r.Seconds, r.Completed, r.Runs-r.Completed-r.Hung, r.Wrong, r.Split, r.Hung, r.LeftOut)
	for _, reason := range slices.Sorted(maps.Keys(r.Aborted)) {
		fmt.Fprintf(&b, "  aborted %s: %s\n", words.Count(r.Aborted[reason], "time"), reason)
	}
	fmt.Fprintf(&b, "a hospital posted %s in %.1f messages a run; %.0f virtual ms a run\ntrace %s\n",
		words.Bytes(int64(r.Bytes)), r.Messages, r.Virtual, r.Trace)
	return b.String()
}

// MatrixRow is the result of one fault in one phase and scheme. Its fields are a contract.
type MatrixRow struct {
	Fault     string `json:"fault"`
	Phase     string `json:"phase"`
	Scheme    string `json:"scheme"`
	Runs      int    `json:"runs"`
	Completed int    `json:"completed"`
	Aborted   int    `json:"aborted"`
	Wrong     int    `json:"wrong"`
	Split     int    `json:"split"`
	Hung      int    `json:"hung"`
}

// StrikeAll injects each fault into the smallest federation that tolerates it, once for each seed. With an error it still returns
// the finished rows.
func StrikeAll(ctx context.Context, cells []protocoltest.Cell, seeds int, progress func(string, ...any)) ([]MatrixRow, error) {
	rows, err := sim.RunMatrix(ctx, cells, seeds, progress)
	return convert(rows, func(r sim.MatrixRow) MatrixRow { return MatrixRow(r) }), err
}

// Finding is a run with a failure, made as small as possible.
type Finding struct {
	Manifest string `json:"manifest"` // plays it again
	Kind     string `json:"kind"`     // what broke: see package protocoltest
	Strikes  int    `json:"strikes"`
}

// Exploration searches for runs of the pure machine that fail although the federation tolerates their faults.
type Exploration struct {
	Seed uint64
	Time time.Duration
	Dir  string // for the manifests of what is found; made when something is
	// Tell is called from time to time with the number of runs, and with each finding. Calls do not overlap.
	Tell func(runs int, found *Finding)
}

// Run explores until the time is over, or there are enough findings. An error concerns the context or the disk.
func (e *Exploration) Run(ctx context.Context) (found []Finding, runs int, err error) {
	search := sim.Search{Seed: e.Seed, Time: e.Time, Dir: e.Dir}
	if e.Tell != nil {
		search.Progress = func(runs int, found *sim.Finding) { e.Tell(runs, (*Finding)(found)) }
	}

	all, runs, err := search.Run(ctx)
	return convert(all, func(f sim.Finding) Finding { return Finding(f) }), runs, err
}

// ReadSchedule reads a manifest with [simulation]. It returns nil for a manifest without it, which is for Run.
func ReadSchedule(file string) (*protocoltest.Schedule, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, &InputError{err}
	}
	if !strings.Contains(string(data), "\n[simulation]") {
		return nil, nil
	}
	s := &protocoltest.Schedule{}
	if err := strict.TOML(data, s); err != nil {
		return nil, &InputError{fmt.Errorf("%s: %w", file, err)}
	}
	if _, err := s.Options(); err != nil {
		return nil, &InputError{fmt.Errorf("%s: %w", file, err)}
	}
	return s, nil
}

// RealCrypto returns the signers and sealers of real nodes, for simulated hospitals. Such runs cannot be repeated bit for bit,
// since boxes take their randomness from the system.
func RealCrypto(hospitals int) (signer func(protocol.Party) protocol.Signer, sealer func(protocol.Party) protocol.Sealer, err error) {
	return sim.RealCrypto(hospitals)
}
