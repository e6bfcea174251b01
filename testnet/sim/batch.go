package sim

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"consilium/internal/base/words"
	"consilium/node/study"
	"consilium/node/trainer/footprint"
	"consilium/protocol"
	"consilium/protocol/protocoltest"
	"consilium/protocol/scheme"
	"consilium/testnet/input"
)

// Settings describes a batch of simulated runs of the protocol's state machine. Its fields are the flags of `hospital-node sim`.
type Settings struct {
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
	Hybrid       bool
}

// Report has the results of a batch. Its fields are a contract. Wrong counts the runs with a wrong sum, Split those in which hospitals
// disagree, and Hung those that did not end.
type Report struct {
	Runs      int            `json:"runs"`
	Completed int            `json:"completed"`
	Aborted   map[string]int `json:"aborted"`
	Wrong     int            `json:"wrong"`
	Split     int            `json:"split"`
	Hung      int            `json:"hung"`
	LeftOut   int            `json:"left_out"` // runs in which an honest hospital that was there in every phase is not in the sum
	Named     map[string]int `json:"named"`
	Faults    map[string]int `json:"faults"` // that were injected, by kind
	Pauses    int            `json:"pauses"` // in which faults that end had taken the quorum away, of all runs
	Bytes     float64        `json:"bytes_per_hospital"`
	Messages  float64        `json:"messages_per_hospital"`
	Virtual   float64        `json:"virtual_ms"` // mean of a run
	Threshold int            `json:"threshold"`
	Seed      uint64         `json:"seed"`
	BadSeeds  []uint64       `json:"bad_seeds"`
	Seconds   float64        `json:"seconds"`
	Trace     string         `json:"trace"`

	sum footprint.Sum // of a run, for the estimate of its cost
}

// Text returns the report for people.
func (r *Report) Text() string {
	var b strings.Builder
	fmt.Fprintf(&b, "%d runs in %.2f s: %d completed, %d aborted.\nViolations: wrong %d, split %d, hung %d, left out %d.\n",
		r.Runs, r.Seconds, r.Completed, r.Runs-r.Completed-r.Hung, r.Wrong, r.Split, r.Hung, r.LeftOut)
	for _, reason := range slices.Sorted(maps.Keys(r.Aborted)) {
		fmt.Fprintf(&b, "  aborted %s: %s\n", words.Count(r.Aborted[reason], "time"), reason)
	}
	fmt.Fprintln(&b, r.injected())
	if r.Pauses > 0 {
		fmt.Fprintf(&b, "The runs had %s without a quorum.\n", words.Count(r.Pauses, "pause"))
	}
	fmt.Fprintf(&b, "In a run a hospital posted %s in %.1f messages, in %.0f virtual ms.\n", words.Bytes(int64(r.Bytes)), r.Messages, r.Virtual)
	fmt.Fprintf(&b, "%strace %s\n", r.encryptionCost(), r.Trace)
	return b.String()
}

// encryptionCost estimates the processor time of scheme paillier, which virtual time leaves out. It returns "" for the other schemes.
func (r *Report) encryptionCost() string {
	if r.sum.Scheme != protocol.SchemePaillier {
		return ""
	}

	text := fmt.Sprintf("By estimate, not measurement, a real round with a key of %d bits takes each hospital about %s of processor time.\n",
		footprint.UsualKeyBits, footprint.Duration(r.sum.Seconds()))
	if hybrid, isCheaper := r.sum.AsHybrid(); isCheaper {
		text += fmt.Sprintf("With --hybrid it would take about %s.\n", footprint.Duration(hybrid.Seconds()))
	}
	return text
}

// injected says how many faults of each kind the runs had, the commonest first.
func (r *Report) injected() string {
	kinds := slices.Sorted(maps.Keys(r.Faults))
	slices.SortStableFunc(kinds, func(a, b string) int { return r.Faults[b] - r.Faults[a] })

	total := 0
	for i, kind := range kinds {
		total += r.Faults[kind]
		kinds[i] = fmt.Sprintf("%d %s", r.Faults[kind], kind)
	}
	if total == 0 {
		return "No fault was injected; --random-faults and --fault add some."
	}
	return fmt.Sprintf("Injected %s: %s.", words.Count(total, "fault"), strings.Join(kinds, ", "))
}

// batch is a series of runs while it is being set up.
type batch struct {
	*Settings
	chosen string // what was chosen automatically, and why
}

// Run simulates settings.Runs seeds, and reports progress about once a second. It replaces scheme "auto" in the settings by its
// choice. If a run violates an invariant, it returns the report with an error.
func (settings *Settings) Run(ctx context.Context, progress func(format string, args ...any), logger *slog.Logger) (*Report, error) {
	f := &batch{Settings: settings}
	opt, err := f.options()
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	if f.chosen != "" {
		logger.Info(f.chosen)
	}
	defer debug.SetGCPercent(debug.SetGCPercent(400)) // many small short-lived messages

	var mu sync.Mutex
	faults := map[string]int{}
	opt.Watch = func(note protocoltest.Note) {
		if note.What == protocoltest.Struck {
			mu.Lock()
			defer mu.Unlock()
			faults[note.Fault.Kind]++
		}
	}

	opt.Stop = ctx.Err
	started := time.Now()
	shown := time.Now()
	summary, err := protocoltest.Batch(opt, f.Runs, func(done int) {
		if time.Since(shown) >= time.Second {
			shown = time.Now()
			left := time.Since(started) * time.Duration(f.Runs-done) / time.Duration(done)
			progress("%d of %d runs, %s", done, f.Runs, words.TimeLeft(left))
		}
	})
	if ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	if err != nil {
		return nil, err
	}

	report := f.report(opt, summary, time.Since(started))
	report.Faults = faults
	if n := len(report.BadSeeds); n > 0 {
		err = fmt.Errorf("%d runs broke an invariant; the seeds are %v", n, report.BadSeeds)
	}
	return report, err
}

// check refuses settings that no simulation supports.
func (f *batch) check() error {
	switch {
	case f.Scheme == study.SchemeShares:
		return fmt.Errorf("--scheme %s: sim only simulates secure aggregation; use demo for this scheme", f.Scheme)
	case f.Scheme != "auto" && !slices.Contains(study.Schemes, f.Scheme):
		return fmt.Errorf("--scheme %s: this version knows auto, %s", f.Scheme, strings.Join(study.Schemes, ", "))
	case f.Hybrid && f.Scheme != protocol.SchemePaillier:
		return errors.New("--hybrid only applies to scheme paillier: use --scheme paillier, or leave --hybrid out")
	case f.Modulus != 32 && f.Modulus != 64:
		return fmt.Errorf("--modulus %d: it must be 32 or 64", f.Modulus)
	case f.Values < 1 || f.Values > 1<<24:
		return fmt.Errorf("--values %d: it must be from 1 to %d", f.Values, 1<<24)
	case f.Runs < 1:
		return fmt.Errorf("--runs %d: there must be at least 1 run", f.Runs)
	case !(f.RandomFaults >= 0 && f.RandomFaults <= 1):
		return fmt.Errorf("--random-faults %v: it must be a probability from 0 to 1", f.RandomFaults)
	}
	return nil
}

// options validates the settings, and translates them for the simulator.
func (f *batch) options() (protocoltest.Options, error) {
	t := protocol.Thresholds{Parties: f.Hospitals, Liars: f.Liars, Dropouts: f.Dropouts}
	opt := protocoltest.Options{
		Thresholds:   t,
		Values:       f.Values,
		RandomFaults: f.RandomFaults,
		Seed:         f.Seed,
		Adaptive:     f.Adaptive,
	}
	if err := errors.Join(t.Validate(), f.check()); err != nil {
		return opt, err
	}

	if f.Scheme == "auto" {
		// Choose needs the largest magnitude of a value. It gets that of scheme masked, whose ring --modulus sets.
		choice, err := scheme.Choose(t, uint64(f.Values), uint64(protocoltest.Options{
			Thresholds: t,
			Scheme:     protocol.SchemeMasked,
			Modulus:    f.Modulus,
		}.Limit()), f.Colluders)
		if err != nil {
			return opt, fmt.Errorf("--colluders: %w", err)
		}
		f.Scheme = choice.Scheme
		f.chosen = fmt.Sprintf("Scheme %s, chosen automatically: %s.", f.Scheme, choice.Why)
	}

	opt.Scheme = f.Scheme
	opt.Hybrid = f.Hybrid // even for few values, since this tests the protocol
	opt.Modulus = f.Modulus
	if err := f.chooseSlicing(&opt); err != nil {
		return opt, err
	}
	if f.Scheme == protocol.SchemeShamir {
		var err error
		if opt.Packing, err = scheme.Packing(t, f.Colluders); err != nil {
			return opt, fmt.Errorf("--colluders: %w", err)
		}
	} else if f.Colluders != 0 && f.Scheme != protocol.SchemeMasked {
		return opt, fmt.Errorf("--colluders is for schemes shamir, masked and auto; the scheme is %s", f.Scheme)
	}

	switch f.Crypto {
	case "fast": // scheme paillier without its arithmetic
	case "real":
		var err error
		if opt.Signer, opt.Sealer, err = RealCrypto(f.Hospitals); err != nil {
			return opt, err
		}
	default:
		return opt, fmt.Errorf("--crypto %s: it must be fast or real", f.Crypto)
	}

	if err := f.testKeys(&opt); err != nil {
		return opt, err
	}
	return opt, f.parseFaults(&opt)
}

// chooseSlicing decides whether masked rounds are sliced.
func (f *batch) chooseSlicing(opt *protocoltest.Options) error {
	var sliced bool
	switch f.Sliced {
	case "auto", "":
		var why string
		if f.Scheme == protocol.SchemeMasked {
			sliced, why = scheme.Sliced(opt.Thresholds, uint64(f.Values), uint32(f.Modulus))
		}
		if sliced {
			f.chosen = strings.TrimSpace(f.chosen + " " + why)
		}
	case "true", "false":
		sliced = f.Sliced == "true"
	default:
		return fmt.Errorf("--sliced %s: it must be true, false or auto", f.Sliced)
	}

	if sliced && f.Scheme != protocol.SchemeMasked {
		return fmt.Errorf("--sliced only applies to scheme %s; the scheme is %s", protocol.SchemeMasked, f.Scheme)
	}
	if sliced {
		opt.Sliced = func(int, int64) bool { return true }
	}
	return nil
}

// realKeyBits is the length of the published keys that simulations of scheme paillier use with --crypto real.
const realKeyBits = 2048

// testKeys deals the keys that the scheme needs, and refuses thresholds that it does not tolerate.
func (f *batch) testKeys(opt *protocoltest.Options) error {
	d := protocol.Description{
		Scheme:     f.Scheme,
		Hybrid:     f.Hybrid,
		Thresholds: opt.Thresholds,
		Length:     uint64(f.Values),
		Limit:      uint64(opt.Limit()),
	}
	if f.Scheme == protocol.SchemeMasked {
		d.Modulus = uint32(f.Modulus)
		d.Sliced = opt.Sliced != nil
	}

	if f.Scheme != protocol.SchemePaillier {
		// Party 1's scheme is constructed only so that its own checks apply.
		_, err := scheme.New(1, d, nil)
		return err
	}
	t := opt.Thresholds
	if f.Crypto == "fast" { // the keys are stand-ins
		return scheme.CheckHolders(t, scheme.Holders(t), scheme.HolderThreshold(t))
	}

	keys, err := protocoltest.TestKeys(realKeyBits, opt.Thresholds)
	if err != nil {
		return err
	}

	opt.Key = func(self protocol.Party) *scheme.PaillierKey { return keys[self] }
	d.Key = keys[1].Digest()
	_, err = scheme.New(1, d, keys[1])
	return err
}

func (f *batch) parseFaults(opt *protocoltest.Options) error {
	names := make([]string, f.Hospitals)
	for i := range names {
		names[i] = strconv.Itoa(i + 1)
	}

	texts := slices.Clone(f.Faults)
	for _, drop := range f.Drops {
		texts = append(texts, "kill:"+drop)
	}

	for _, text := range texts {
		fault, err := protocoltest.ParseFault(text, names)
		if err != nil {
			return err
		}
		if err := protocoltest.CheckFault(fault, opt.Scheme); err != nil {
			return err
		}

		if fault.NeedsTolerance() && opt.Thresholds.Liars == 0 {
			return fmt.Errorf("fault %s is Byzantine: set --tolerate-liars to the number of such hospitals that the "+
				"federation tolerates", fault)
		}
		if err := protocoltest.CheckLie(fault, opt.Scheme); err != nil {
			return err
		}
		if err := protocoltest.CheckSums(fault, opt.Sliced != nil); err != nil {
			return err
		}

		if fault.Round < 1 {
			return fmt.Errorf("fault %s: rounds count from 1 here", fault)
		}

		opt.Faults = append(opt.Faults, fault)
	}
	return nil
}

func (f *batch) report(opt protocoltest.Options, s protocoltest.Summary, took time.Duration) *Report {
	each := float64(f.Hospitals) * float64(s.Runs)
	r := &Report{
		Runs:      s.Runs,
		Completed: s.Completed,
		Aborted:   s.Aborted,
		Wrong:     s.Wrong,
		Split:     s.Split,
		Hung:      s.Hung,
		LeftOut:   s.LeftOut,
		Pauses:    s.Pauses,
		Named:     map[string]int{},
		Bytes:     float64(s.Bytes) / each,
		Messages:  float64(s.Messages) / each,
		Virtual:   float64(s.Virtual) / float64(s.Runs),
		Threshold: opt.Thresholds.Openings(),
		Seed:      f.Seed,
		BadSeeds:  s.Bad,
		Seconds:   took.Seconds(),
		Trace:     hex.EncodeToString(s.Trace[:]),
	}
	r.sum = footprint.Sum{Scheme: f.Scheme, Hybrid: f.Hybrid, Thresholds: opt.Thresholds, Length: uint64(f.Values), Limit: uint64(opt.Limit())}
	if r.BadSeeds == nil {
		r.BadSeeds = []uint64{}
	}

	if opt.Scheme == protocol.SchemePaillier {
		r.Threshold = scheme.HolderThreshold(opt.Thresholds)
	}

	for p, count := range s.Named {
		r.Named[p.String()] = count
	}
	return r
}
