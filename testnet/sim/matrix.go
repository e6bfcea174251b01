package sim

import (
	"context"
	"errors"
	"fmt"
	"time"

	"consilium/protocol/protocoltest"
)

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

// RunMatrix injects each fault into the smallest federation that tolerates it, once for each seed. With an error it still returns
// the finished rows.
func RunMatrix(ctx context.Context, cells []protocoltest.Cell, seeds int, progress func(string, ...any)) ([]MatrixRow, error) {
	// For coverage, one run in 16 has bodies too large for a message, and some runs of scheme masked are sliced (AddFirst).
	m := protocoltest.Matrix{Large: 16, AddFirst: true}
	rows := []MatrixRow{}
	bad := 0
	shown := time.Now()
	for i, c := range cells {
		s, err := protocoltest.BatchOf(1, seeds, func(seed uint64) protocoltest.Options {
			opt := m.Options(c, seed)
			opt.Stop = ctx.Err
			return opt
		}, nil)
		if ctx.Err() != nil {
			err = errors.New("interrupted")
		}
		if err != nil {
			return rows, err
		}

		bad += len(s.Bad)
		rows = append(rows, MatrixRow{
			Fault: c.Kind, Phase: c.Phase.String(), Scheme: c.Scheme, Runs: s.Runs, Completed: s.Completed,
			Aborted: s.Runs - s.Completed - s.Hung, Wrong: s.Wrong, Split: s.Split, Hung: s.Hung,
		})
		if time.Since(shown) >= time.Second {
			shown = time.Now()
			progress("%d of %d", i+1, len(cells))
		}
	}

	if bad > 0 {
		return rows, fmt.Errorf("%d runs violated an invariant, although the federation tolerates their faults", bad)
	}
	return rows, nil
}
