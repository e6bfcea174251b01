package testnet

import (
	"context"

	"consilium/model/curve"
	"consilium/node/trainer"
	"consilium/protocol"
)

// aloneResult is the outcome of the copy that a hospital trains on its own patients.
type aloneResult struct {
	found curve.Own
	err   error
}

// trainAlone trains these copies after the joint training, if the program asks for them by alone=True.
func (x *programTraining) trainAlone(ctx context.Context, final []byte) {
	if report, err := x.plan.Report(final); err != nil || !report.AwaitsAlone {
		return
	}

	x.alone = map[string]aloneResult{}
	for i, name := range x.Names {
		party := protocol.Party(i + 1)
		cfg := x.config(party, nil)
		cfg.Secrets = x.secrets(party)
		if err := x.placeForTrials(&cfg); err != nil {
			x.alone[name] = aloneResult{err: err}
			continue
		}

		hospital := trainer.New(ctx, x.plan, cfg)
		found, err := hospital.TrainAlone(final)
		hospital.Close()
		if ctx.Err() != nil {
			return
		}
		if err != nil {
			x.plain.Failed = append(x.plain.Failed, party) // whose last output is shown
		}
		x.alone[name] = aloneResult{found, err}
	}
}

// addAlone adds the copies to a report.
func (x *programTraining) addAlone(r *curve.Report) {
	r.AwaitsAlone = false
	for i, own := range r.Own {
		result, trained := x.alone[own.Hospital]
		if trained {
			r.SetAlone(i, result.found)
		}
		if result.err != nil {
			r.Remarks = append(r.Remarks, curve.Remark{Hospital: own.Hospital, Text: result.err.Error()})
		}
	}
}
