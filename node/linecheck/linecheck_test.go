package linecheck

import (
	"context"
	"errors"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

// pipe is a stream that takes its time over each kilobyte.
type pipe struct {
	net.Conn
	ctx  context.Context
	rate int // bytes a second
}

func (p pipe) Reset() error { return p.Close() }

func (p pipe) Read(b []byte) (int, error) {
	select {
	case <-time.After(2 * 1000 * time.Second / time.Duration(p.rate)): // there and back
	case <-p.ctx.Done():
		return 0, p.ctx.Err()
	}
	return p.Conn.Read(b[:min(len(b), 1000)])
}

// lineOf returns a line whose probes get these rates in turn, and then the last one.
func lineOf(rates ...int) Line {
	return Line{Open: func(ctx context.Context) (Stream, error) {
		near, far := net.Pipe()
		go Echo(far)
		p := pipe{near, ctx, rates[0]}
		if len(rates) > 1 {
			rates = rates[1:]
		}
		return p, nil
	}}
}

func TestJudge(t *testing.T) {
	const fast, throttled, none = 10_000_000, 30_000, 100
	refusing := Line{Open: func(context.Context) (Stream, error) { return nil, errors.New("protocol not supported") }}
	distant := lineOf(throttled)
	distant.RTT = 600 * time.Millisecond

	for name, c := range map[string]struct {
		suspect     Line
		carries     int64 // bytes a second, in all streams
		alternative Line
		want        Verdict
	}{
		"fast":                          {lineOf(fast), 0, lineOf(fast), Healthy},
		"far away":                      {distant, throttled, lineOf(fast), Healthy},
		"of an earlier release":         {refusing, 0, lineOf(fast), Healthy},
		"stalls once":                   {lineOf(none, fast), none, lineOf(fast), Healthy},
		"throttled":                     {lineOf(throttled), throttled, lineOf(fast), Impaired},
		"drops large packets":           {lineOf(none), none, lineOf(fast), Impaired},
		"drops them, no alternative":    {lineOf(none), none, Line{}, Stalled},
		"slow, no alternative":          {lineOf(throttled), throttled, Line{}, Slow},
		"slow for both transports":      {lineOf(throttled), throttled, lineOf(throttled), Slow},
		"the alternative is no leap":    {lineOf(throttled), throttled, lineOf(3 * throttled), Slow},
		"the alternative is fast once":  {lineOf(throttled), throttled, lineOf(fast, throttled), Slow},
		"the probe queues behind parts": {lineOf(none), fast / 2, lineOf(fast), Slow},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			suspect := Suspect{Line: c.suspect, Carried: func() int64 { return c.carries * time.Since(began).Milliseconds() / 1000 }}
			got, rate := Judge(t.Context(), suspect, func() (Line, bool) { return c.alternative, c.alternative.Open != nil })
			if got != c.want || got != Healthy && int64(rate+0.5) != c.carries {
				t.Errorf("%s: verdict %d at %.0f bytes a second, want %d at %d", name, got, rate, c.want, c.carries)
			}
		})
	}
}
