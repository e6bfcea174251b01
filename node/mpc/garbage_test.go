package mpc

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"github.com/libp2p/go-libp2p"
	"github.com/libp2p/go-libp2p/core/peer"

	"consilium/internal/test/await"
	"consilium/node/frame"
	"consilium/protocol/interactive"
)

func TestStrangersGetNoLink(t *testing.T) {
	p := all(t, 3)
	stranger, err := libp2p.New(libp2p.NoListenAddrs, libp2p.DisableMetrics())
	require.NoError(t, err)
	defer stranger.Close()
	ctx, cancel := await.Context(t)
	defer cancel()
	h := p.meshes[1].hospital
	_ = stranger.Connect(ctx, peer.AddrInfo{ID: h.Host.ID(), Addrs: h.Host.Addrs()})
	s, err := stranger.NewStream(ctx, h.Host.ID(), computeProtocol+"1")
	if err == nil {
		if err = frame.Write(s, frame.Hello{Roster: p.Roster.Hash(), Incarnation: 1}.Encode()); err == nil {
			_, err = s.Read(make([]byte, 1))
		}
		s.Close()
	}
	if err == nil {
		t.Error("a stranger was welcomed")
	}
}

// TestGarbageIsAttributed: garbage is refused, and its sender is named. Runs with that sender end, because they would wait
// forever.
func TestGarbageIsAttributed(t *testing.T) {
	long.SkipIfShort(t)

	message := frame.Item{Kind: frame.Message, ID: 1, Body: []byte("body")}
	begin := frame.Item{Kind: frame.Begin, ID: 1, Run: 1, Name: "other"}.AppendHead(nil)
	hello := func(p *parties) []byte { return frame.Hello{Roster: p.Roster.Hash(), Incarnation: 7}.Encode() }
	for name, bad := range map[string]struct {
		hello func(p *parties) []byte
		items []byte
		why   string
	}{
		"an unknown kind": {hello, []byte{1<<2 | 3}, "kind 3"},
		"nothing began":   {hello, append(message.AppendHead(nil), "body"...), "which has not begun"},
		"a number left out": {hello, frame.Item{
			Kind: frame.Begin,
			ID:   2,
			Run:  1,
			Name: "x",
		}.AppendHead(nil), "begins after 0"},
		"begun twice":        {hello, append(begin, begin...), "begins after 1"},
		"too long":           {hello, append(append([]byte{}, begin...), 1<<2|1, 0, 0xff, 0xff, 0xff, 0xff, 0x7f), "at most"},
		"another roster":     {func(*parties) []byte { return frame.Hello{Incarnation: 7}.Encode() }, nil, "different roster"},
		"a hello of 2 bytes": {func(*parties) []byte { return []byte{1, 2} }, nil, "decode hello"},
		"many begun nowhere": {hello, manyBegin(maxPendingRuns+1, "x%d"), "not begun here"},
		"one begun for ever": {hello, manyBegin(maxRuns+1, "the same"), "has not ended"},
		"after it has ended": {hello, append(append(begin, frame.Item{
			Kind: frame.End,
			ID:   1,
		}.AppendHead(nil)...), frame.Item{Kind: frame.End, ID: 1}.AppendHead(nil)...), "has ended"},
	} {
		t.Run(name, func(t *testing.T) {
			p := newParties(t, 3)
			log := make(lines, 100)
			o := p.Options(0)
			o.Logger = slog.New(slog.NewTextHandler(log, &slog.HandlerOptions{Level: slog.LevelWarn}))
			m := p.beginWith(1, o).hospital
			liar := p.begin(2).hospital
			p.begin(3)
			require.NoError(t, liar.Connect(t.Context(), m.Self))
			s, err := liar.NewStream(t.Context(), m.Self, computeProtocol+"1")
			require.NoError(t, err)
			defer s.Reset()
			require.NoError(t, frame.Write(s, bad.hello(p)))
			if _, err := s.Write(bad.items); err != nil {
				t.Fatal(err)
			}
			if line := <-log; !strings.Contains(line, "from=h2") || !strings.Contains(line, bad.why) {
				t.Errorf("it says %q", line)
			}
		})
	}
}

func manyBegin(count int, name string) (b []byte) {
	for i := range uint64(count) {
		b = frame.Item{
			Kind: frame.Begin,
			ID:   i + 1,
			Run:  1,
			Name: strings.ReplaceAll(name, "%d", fmt.Sprint(i)),
		}.AppendHead(b)
	}
	return b
}

func TestGarbageEndsWhatRuns(t *testing.T) {
	long.SkipIfShort(t)

	p := all(t, 3)
	_, errs := p.run("sum", func(party int) interactive.Program {
		return func(c *interactive.Channel) error {
			for range 2 { // messages of the second round answer the first, so every stream is open
				if _, err := c.Tell([]byte("here")); err != nil {
					return err
				}
			}
			other := 3
			if party == 3 {
				other = 1
				l := p.meshes[3].links[1]
				l.mu.Lock()
				stream := l.stream
				l.mu.Unlock()
				if _, err := stream.Write(bytes.Repeat([]byte{0xff}, 100)); err != nil {
					return err
				}
			}
			_, err := c.Receive(other)
			return err
		}
	})
	garbled := (*GarbledError)(nil)
	if !errors.As(errs[1], &garbled) || garbled.Party != 3 {
		t.Errorf("party 1: %v", errs[1])
	}
}

// lines receives the lines of a log.
type lines chan string

func (l lines) Write(p []byte) (int, error) {
	l <- string(p)
	return len(p), nil
}
