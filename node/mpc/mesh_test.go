package mpc

import (
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"sync"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/node"
	"consilium/node/nodetest"
	"consilium/protocol/interactive"
)

func TestMain(m *testing.M) {
	systemRandom.source = rand.Reader
	rand.Reader = &systemRandom
	nodetest.Main(m)
}

// parties holds the hospitals of a federation, with a mesh each.
type parties struct {
	*nodetest.Federation
	t testing.TB

	mu     sync.Mutex
	meshes []*Mesh // by party
}

func newParties(t testing.TB, n int) *parties {
	t.Helper()
	p := &parties{Federation: nodetest.Honest(t, n), t: t, meshes: make([]*Mesh, n+1)}
	t.Cleanup(p.endAll)
	return p
}

func (p *parties) endAll() {
	var all sync.WaitGroup
	for party := range p.meshes {
		all.Go(func() { p.end(party) })
	}
	all.Wait()
}

// begin starts the process of a party.
func (p *parties) begin(party int) *Mesh {
	p.t.Helper()
	return p.beginWith(party, p.Options(party-1))
}

func (p *parties) beginWith(party int, o node.Options) *Mesh {
	p.t.Helper()
	h, err := p.Open(party-1, o)
	require.NoError(p.t, err)
	m := New(h)
	p.mu.Lock()
	p.meshes[party] = m
	p.mu.Unlock()
	require.NoError(p.t, h.Listen())
	return m
}

func (p *parties) mesh(party int) *Mesh {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.meshes[party]
}

func (p *parties) end(party int) {
	p.mu.Lock()
	m := p.meshes[party]
	p.meshes[party] = nil
	p.mu.Unlock()
	if m != nil {
		if err := errors.Join(m.Close(), m.hospital.Close()); err != nil {
			p.t.Errorf("close hospital %d: %v", party, err)
		}
	}
}

// kill ends a process without telling the others.
func (p *parties) kill(party int) {
	p.mesh(party).Abandon()
	p.end(party)
}

// run runs a program at every party.
func (p *parties) run(name string, program func(party int) interactive.Program) ([]Report, []error) {
	ctx, cancel := await.Context(p.t)
	defer cancel()
	reports := make([]Report, len(p.meshes))
	errs := make([]error, len(p.meshes))
	var all sync.WaitGroup
	for party := 1; party < len(p.meshes); party++ {
		all.Go(func() { reports[party], errs[party] = p.meshes[party].Compute(ctx, name, program(party)) })
	}
	all.Wait()
	return reports, errs
}

func all(t testing.TB, n int) *parties {
	p := newParties(t, n)
	for party := 1; party <= n; party++ {
		p.begin(party)
	}
	return p
}

// counting sends all parties a number in each round, and checks that all of them sent the same. It fails if a message is lost,
// repeated or out of order.
func counting(rounds, size int, each func(round int)) interactive.Program {
	return func(c *interactive.Channel) error {
		for round := range rounds {
			if each != nil {
				each(round)
			}
			body := make([]byte, size)
			binary.BigEndian.PutUint32(body, uint32(round))
			from, err := c.Tell(body)
			if err != nil {
				return err
			}
			for party, body := range from[1:] {
				if len(body) != size || binary.BigEndian.Uint32(body) != uint32(round) {
					return fmt.Errorf("round %d: party %d says %x (%d bytes)", round, party+1, body[:4], len(body))
				}
			}
		}
		return nil
	}
}

func TestComputations(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	p := all(t, 4)
	for _, size := range []int{4, 1 << 10, 300 << 10} {
		reports, errs := p.run("count", func(int) interactive.Program { return counting(20, size, nil) })
		for party := 1; party <= 4; party++ {
			r := reports[party]
			if errs[party] != nil || r.Rounds != 20 || r.Messages != 60 || r.BytesReceived != int64(60*size) {
				t.Errorf("party %d, %d bytes: %+v, %v", party, size, r, errs[party])
			}
			if extra := r.BytesSent - int64(60*size); extra > 60*8+300 {
				t.Errorf("party %d, %d bytes: %d bytes more than the bodies", party, size, extra)
			}
		}
	}
}

func BenchmarkComputeRounds(b *testing.B) {
	for _, listen := range []string{"/ip4/127.0.0.1/tcp/0", "/ip4/127.0.0.1/udp/0/quic-v1"} {
		for _, size := range []int{32, 1 << 20} {
			name := "tcp"
			if listen[len(listen)-1] == '1' {
				name = "quic"
			}
			b.Run(fmt.Sprintf("%s/%d", name, size), func(b *testing.B) {
				p := newParties(b, 3)
				p.Listen = listen
				for party := 1; party <= 3; party++ {
					p.begin(party)
				}
				p.run("warm", func(int) interactive.Program { return counting(1, 4, nil) })
				b.SetBytes(int64(3 * 2 * size))
				b.ResetTimer()
				_, errs := p.run("count", func(int) interactive.Program { return counting(b.N, size, nil) })
				b.StopTimer()
				require.NoError(b, errors.Join(errs...))
			})
		}
	}
}
