package mpc

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"consilium/internal/test/long"
	"consilium/internal/test/require"

	"consilium/internal/test/await"
	"consilium/protocol"
	"consilium/protocol/interactive"
)

// cutStreams breaks the streams on which a mesh sends.
func (m *Mesh) cutStreams() {
	for _, l := range m.links {
		if l == nil {
			continue
		}
		l.mu.Lock()
		s := l.stream
		l.mu.Unlock()
		if s != nil {
			_ = s.Reset()
		}
	}
}

func TestCutsLoseAndRepeatNothing(t *testing.T) {
	long.SkipIfShort(t)

	// In 60 rounds each party cuts once in each way.
	for _, size := range []int{4, 100 << 10} {
		p := all(t, 3)
		cuts := 0
		reports, errs := p.run("count", func(party int) interactive.Program {
			return counting(60, size, func(round int) {
				if round%10 != 5 || party != round/10%3+1 {
					return
				}
				m := p.meshes[party]
				cuts++
				if round%20 == 5 {
					m.cutStreams()
					return
				}
				for _, c := range m.hospital.Host.Network().Conns() {
					_ = c.Close()
				}
			})
		})
		for party := 1; party <= 3; party++ {
			if errs[party] != nil || reports[party].Rounds != 60 {
				t.Errorf("%d bytes, party %d: %+v, %v", size, party, reports[party], errs[party])
			}
		}
		if cuts != 6 {
			t.Errorf("%d cuts", cuts)
		}
	}
}

// again computes until a run ends without a restart.
func again(ctx context.Context, m *Mesh, name string, program interactive.Program) (restarts int, err error) {
	for {
		_, err := m.Compute(ctx, name, program)
		restarted := (*RestartedError)(nil)
		if !errors.As(err, &restarted) {
			return restarts, err
		}
		if restarted.Party != 3 {
			return restarts, fmt.Errorf("wrong party: %w", err)
		}
		restarts++
	}
}

// TestRestartIsNoticed: a hospital's process dies in the middle and restarts. The others notice, and all begin the same
// computation again. No message of the first run reaches the second.
func TestRestartIsNoticed(t *testing.T) {
	long.SkipIfShort(t)

	for range 3 {
		p := all(t, 3)
		ctx, cancel := await.Context(t)
		defer cancel()
		var all sync.WaitGroup
		for party := 1; party <= 2; party++ {
			all.Go(func() {
				restarts, err := again(ctx, p.meshes[party], "count", counting(100, 4, nil))
				if err != nil || restarts == 0 {
					t.Errorf("party %d: %d restarts, %v", party, restarts, err)
				}
			})
		}
		died := errors.New("died")
		dying := p.meshes[3]
		_, err := dying.Compute(ctx, "count", func(c *interactive.Channel) error {
			if err := counting(30, 4, nil)(c); err != nil {
				return err
			}
			dying.Abandon()
			for _, conn := range dying.hospital.Host.Network().Conns() {
				_ = conn.Close()
			}
			return died
		})
		if !errors.Is(err, died) {
			t.Fatalf("got %v, want %v", err, died)
		}
		p.kill(3)
		if _, err := again(ctx, p.begin(3), "count", counting(100, 4, nil)); err != nil {
			t.Error(err)
		}
		all.Wait()
	}
}

func nothing(*interactive.Channel) error { return nil }

// TestMessagesAreHeldUntilItBegins: messages of a computation that has not begun here are held, up to a limit. The sender then
// waits.
func TestMessagesAreHeldUntilItBegins(t *testing.T) {
	long.SkipIfShort(t)
	t.Parallel()

	p := all(t, 3)
	const messages, size = maxBuffered>>20 + 8, 1 << 20
	sent := make(chan error, 1)
	go func() {
		_, err := p.meshes[1].Compute(t.Context(), "flood", func(c *interactive.Channel) error {
			for range messages {
				c.Send(2, make([]byte, size))
			}
			return nil
		})
		sent <- err
	}()
	go p.meshes[3].Compute(t.Context(), "other", nothing)
	if _, err := p.meshes[2].Compute(t.Context(), "other", nothing); err != nil {
		t.Fatal(err)
	}
	require.NoError(t, <-sent)
	in := p.meshes[2].links[1].in
	await.Until(t, "the receiver holds all that it may", func() bool {
		in.mu.Lock()
		defer in.mu.Unlock()
		return in.buffered >= maxBuffered
	})
	in.mu.Lock()
	if in.buffered > maxBuffered+size+itemOverhead {
		t.Errorf("%d bytes are held", in.buffered)
	}
	in.mu.Unlock()
	report, err := p.meshes[2].Compute(t.Context(), "flood", func(c *interactive.Channel) error {
		for range messages {
			if body, err := c.Receive(1); err != nil || len(body) != size {
				return fmt.Errorf("%d bytes, %w", len(body), err)
			}
		}
		return nil
	})
	if err != nil || report.BytesReceived != messages*size {
		t.Errorf("%+v, %v", report, err)
	}
	if in.buffered != 0 {
		t.Errorf("%d bytes are held in the end", in.buffered)
	}
}

func TestEndsAreTold(t *testing.T) {
	long.SkipIfShort(t)

	p := all(t, 3)
	gaveUp := errors.New("gave up")
	_, errs := p.run("one gives up", func(party int) interactive.Program {
		return func(c *interactive.Channel) error {
			if _, err := c.Tell([]byte("round 1")); err != nil || party == 2 {
				return errors.Join(err, gaveUp)
			}
			_, err := c.Tell([]byte("round 2"))
			return err
		}
	})
	for _, party := range []int{1, 3} {
		ended := (*EndedError)(nil)
		if !errors.As(errs[party], &ended) || ended.Party != 2 || ended.Finished || ended.Hospital != "h2" {
			t.Errorf("party %d: %v", party, errs[party])
		}
	}
	if !errors.Is(errs[2], gaveUp) {
		t.Error(errs[2])
	}
	if _, errs := p.run("one gives up", func(int) interactive.Program { return counting(3, 4, nil) }); errors.Join(errs...) != nil {
		t.Errorf("the name cannot be used again: %v", errs)
	}
}

// TestWaitingIsSaidByName: people read the name of a missing hospital, before and after the first message.
func TestWaitingIsSaidByName(t *testing.T) {
	p := newParties(t, 3)
	m := p.begin(1)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error, 1)
	go func() {
		_, err := m.Compute(ctx, "sum", counting(1, 4, nil))
		ended <- err
	}()
	awaits := func(parties ...protocol.Party) {
		t.Helper()
		await.State(t, fmt.Sprint("it waits for ", parties), func() ([]protocol.Party, bool) {
			var got []protocol.Party
			for _, w := range m.Waiting() {
				if w.Computation != "sum" || w.Hospital != fmt.Sprintf("h%d", w.Party) || w.Since.IsZero() {
					t.Fatalf("%+v", w)
				}
				got = append(got, w.Party)
			}
			return got, fmt.Sprint(got) == fmt.Sprint(parties)
		})
	}
	awaits(2, 3)
	other := p.begin(2)
	p.begin(3)
	go other.Compute(ctx, "sum", counting(1, 4, nil))
	go p.meshes[3].Compute(ctx, "another", counting(1, 4, nil))
	awaits(3)
	if _, err := m.Compute(ctx, "sum", counting(1, 4, nil)); err == nil || !strings.Contains(err.Error(), "runs already") {
		t.Errorf("begun twice: %v", err)
	}
	cancel()
	if err := <-ended; !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want %v", err, context.Canceled)
	}
}

// TestRoundsWaitForTheWayOnly: a round takes as long as its messages travel, and no timer delays it. The simulated network takes
// 20 ms between any two hospitals.
func TestRoundsWaitForTheWayOnly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newParties(t, 3)
		defer p.Simulate().Close()
		defer p.endAll()
		for party := 1; party <= 3; party++ {
			p.begin(party)
		}
		var began [4]time.Time
		_, errs := p.run("count", func(party int) interactive.Program {
			return func(c *interactive.Channel) error {
				if err := counting(5, 100, nil)(c); err != nil { // the streams are open then
					return err
				}
				began[party] = time.Now()
				err := counting(50, 100, nil)(c)
				if way := 50 * 20 * time.Millisecond; time.Since(began[party]) > way+way/20 {
					t.Errorf("50 rounds took %v", time.Since(began[party]))
				}
				return err
			}
		})
		if err := errors.Join(errs...); err != nil {
			t.Error(err)
		}
	})
}

// TestComputationsEndWithTheHospital: running computations end with the hospital. So do those that wait for others to begin.
func TestComputationsEndWithTheHospital(t *testing.T) {
	long.SkipIfShort(t)

	ends := func(m *Mesh, awaited int) {
		t.Helper()
		ended := make(chan error, 1)
		go func() {
			_, err := m.Compute(t.Context(), "sum", func(c *interactive.Channel) error {
				_, err := c.Receive(2)
				return err
			})
			ended <- err
		}()
		await.Until(t, "the program waits", func() bool { return len(m.Waiting()) == awaited })
		if err := m.hospital.Close(); err != nil {
			t.Error(err)
		}
		await.Until(t, "the computation has ended", func() bool { return len(ended) > 0 })
		if err := <-ended; !errors.Is(err, ErrMeshClosed) {
			t.Errorf("got %v, want %v", err, ErrMeshClosed)
		}
	}
	ends(newParties(t, 3).begin(1), 2)
	p := all(t, 3)
	for party := 2; party <= 3; party++ {
		go p.mesh(party).Compute(t.Context(), "sum", func(c *interactive.Channel) error {
			_, err := c.Receive(1)
			return err
		})
	}
	ends(p.mesh(1), 1)
}
