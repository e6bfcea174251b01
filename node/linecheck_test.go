package node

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
func lineOf(rates ...int) probedLine {
	return probedLine{Open: func(ctx context.Context) (probeStream, error) {
		near, far := net.Pipe()
		go echoProbe(far)
		p := pipe{near, ctx, rates[0]}
		if len(rates) > 1 {
			rates = rates[1:]
		}
		return p, nil
	}}
}

func TestJudge(t *testing.T) {
	const fast, throttled, none = 10_000_000, 30_000, 100
	refusing := probedLine{Open: func(context.Context) (probeStream, error) { return nil, errors.New("protocol not supported") }}
	distant := lineOf(throttled)
	distant.RTT = 600 * time.Millisecond

	for name, c := range map[string]struct {
		suspect     probedLine
		carries     int64 // bytes a second, in all streams
		alternative probedLine
		want        lineVerdict
	}{
		"fast":                          {lineOf(fast), 0, lineOf(fast), lineHealthy},
		"far away":                      {distant, throttled, lineOf(fast), lineHealthy},
		"of an earlier release":         {refusing, 0, lineOf(fast), lineHealthy},
		"stalls once":                   {lineOf(none, fast), none, lineOf(fast), lineHealthy},
		"throttled":                     {lineOf(throttled), throttled, lineOf(fast), lineImpaired},
		"drops large packets":           {lineOf(none), none, lineOf(fast), lineImpaired},
		"drops them, no alternative":    {lineOf(none), none, probedLine{}, lineStalled},
		"slow, no alternative":          {lineOf(throttled), throttled, probedLine{}, lineSlow},
		"slow for both transports":      {lineOf(throttled), throttled, lineOf(throttled), lineSlow},
		"the alternative is no leap":    {lineOf(throttled), throttled, lineOf(3 * throttled), lineSlow},
		"the alternative is fast once":  {lineOf(throttled), throttled, lineOf(fast, throttled), lineSlow},
		"the probe queues behind parts": {lineOf(none), fast / 2, lineOf(fast), lineSlow},
	} {
		synctest.Test(t, func(t *testing.T) {
			began := time.Now()
			suspect := suspectLine{probedLine: c.suspect, Carried: func() int64 { return c.carries * time.Since(began).Milliseconds() / 1000 }}
			got, rate := judgeLine(t.Context(), suspect, func() (probedLine, bool) { return c.alternative, c.alternative.Open != nil })
			if got != c.want || got != lineHealthy && int64(rate+0.5) != c.carries {
				t.Errorf("%s: verdict %d at %.0f bytes a second, want %d at %d", name, got, rate, c.want, c.carries)
			}
		})
	}
}
