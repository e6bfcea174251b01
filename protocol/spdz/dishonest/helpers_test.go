package dishonest

import (
	"crypto/sha3"
	"encoding/binary"
	"fmt"
	"io"
	"math"
	"testing"

	"consilium/protocol/interactive"
	"consilium/protocol/protocoltest/interactivetest"
	"consilium/protocol/spdz"
	"consilium/protocol/transfer"
	"consilium/sharing/wide"
)

func seeded(what string, seed uint64) io.Reader {
	shake := sha3.NewSHAKE256()
	_, _ = fmt.Fprint(shake, what, " ", seed)
	return shake
}

// dealt replaces base transfers, which would take most of the time of a small run. Both ends draw them from one seed.
func dealt(seed uint64) func(p *party, other int) (*transfer.Chooser, *transfer.Offerer) {
	return func(p *party, other int) (*transfer.Chooser, *transfer.Offerer) {
		pairs, _, _ := baseOf(seed, p.self, other)
		_, choices, chosen := baseOf(seed, other, p.self)
		return transfer.NewChooser(pairs, nil), transfer.NewOfferer(choices, chosen, nil)
	}
}

// baseOf returns the base transfers in which chooser chooses.
func baseOf(seed uint64, chooser, offerer int) (pairs [][2]transfer.Key, choices transfer.Key, chosen []transfer.Key) {
	body := make([]byte, 257*transfer.KeySize)
	_, _ = io.ReadFull(seeded(fmt.Sprint("base ", chooser, offerer), seed), body)
	keys := make([]transfer.Key, 257)
	_, _ = binary.Decode(body, binary.LittleEndian, keys)
	choices = keys[256]
	for i := range 128 {
		pairs = append(pairs, [2]transfer.Key{keys[2*i], keys[2*i+1]})
		chosen = append(chosen, pairs[i][bitOf(wide.Element(choices), i)])
	}
	return pairs, choices, chosen
}

// program returns a party's program. prepare runs before it begins.
func program(cfg Config, seed uint64, prepare func(*party), code func(p *party, e *spdz.Engine) error) interactive.Program {
	return func(c *interactive.Channel) error {
		own := cfg
		own.Random = seeded("party", 100*seed+uint64(c.Self()))
		p, err := newParty(c, own)
		if err != nil {
			return err
		}
		p.fakeBaseOTs = dealt(seed)
		if prepare != nil {
			prepare(p)
		}
		if err := p.setUp(); err != nil {
			return err
		}
		e, err := spdz.NewOn(c, p.Config.Config, p)
		if err != nil {
			return err
		}
		return code(p, e)
	}
}

// run runs the same code at all parties, and fails unless all end well.
func run(t testing.TB, n int, o interactivetest.Options, code func(p *party, e *spdz.Engine) error) interactivetest.Report {
	t.Helper()
	report := runWith(n, Config{}, o, nil, code)
	if err := report.Err(); err != nil {
		t.Fatalf("%d parties, seed %d: %v", n, o.Seed, err)
	}
	return report
}

func runWith(n int, cfg Config, o interactivetest.Options, prepare func(*party),
	code func(p *party, e *spdz.Engine) error) interactivetest.Report {
	programs := make([]interactive.Program, n)
	for i := range programs {
		programs[i] = program(cfg, o.Seed, prepare, code)
	}
	return interactivetest.Run(o, programs...)
}

// shared inputs one matrix of party 1.
func shared(e *spdz.Engine, rows, cols int, values []float64, reach float64) (*spdz.Secret, error) {
	shapes := make([]spdz.Shape, e.Parties()+1)
	shapes[1] = spdz.Shape{Rows: rows, Cols: cols}
	if e.Self() != 1 {
		values = nil
	}
	list, err := e.Input(shapes, values, reach)
	if err != nil {
		return nil, err
	}
	return list[1], nil
}

// near compares opened numbers with the expected ones.
func near(what string, got, want []float64, within float64) error {
	if len(got) != len(want) {
		return fmt.Errorf("%s: %d numbers, not %d", what, len(got), len(want))
	}
	for i := range got {
		if math.Abs(got[i]-want[i]) > within {
			return fmt.Errorf("%s: number %d is %v, not %v", what, i, got[i], want[i])
		}
	}
	return nil
}
