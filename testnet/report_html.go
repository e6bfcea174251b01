package testnet

import (
	"cmp"
	"errors"
	"slices"

	"consilium/testnet/htmlreport"
	"consilium/testnet/standing"
)

// This file converts the reports of `testnet run` to the input of package htmlreport, which writes report.html.

// Page returns the report as one HTML page without scripts, fonts or requests. failed is the error that ended the run, or nil.
func (r *Report) Page(failed error) ([]byte, error) { return r.forPage(failed).Page(failed) }

func (r *Report) forPage(failed error) *htmlreport.Run {
	run := &htmlreport.Run{
		Header: htmlreport.Header{Name: r.Name, Replay: r.Replay, Version: r.Version, Hospitals: r.Hospitals, Started: r.Started},
		Mode:   r.Mode, Dropouts: r.Dropouts, Liars: r.Liars, Seconds: r.Seconds, Private: r.Privacy != nil, Named: r.Named, Ended: r.Ended,
		Accuracy: r.Accuracy, AUC: r.AUC, MSE: r.MSE, Recoveries: r.Recoveries, Phases: r.Phases, Checks: r.Checks,
	}
	if r.Shares != nil {
		run.OnShares = true
		run.SharesBytes = r.Shares.Bytes
	}
	if few := (*QuorumError)(nil); errors.As(failed, &few) {
		run.NoQuorum = &htmlreport.NoQuorum{Round: few.Round, Missing: few.Missing}
	}
	for _, h := range r.Rows {
		run.TestRows += h.Test
	}

	for _, x := range r.results() {
		run.Rounds = append(run.Rounds, htmlreport.Round{Round: x.Round, Included: x.Included, Unopened: x.Unopened, Seconds: x.Seconds})
	}

	for _, h := range r.Timeline {
		switch h.What {
		case Strike:
			f := htmlreport.Fault{Hospital: h.Hospital, Kind: h.Detail, Phase: h.Phase, Round: h.Round, For: h.For, Lasts: h.Lasts}
			run.Faults = append(run.Faults, f)
		case Back: // the fault may have been cut short
			for i, f := range slices.Backward(run.Faults) {
				if f.Hospital == h.Hospital && f.Kind == h.Detail {
					run.Faults[i].Lasts = cmp.Or(h.Lasts, f.Lasts)
					break
				}
			}
		case Waiting:
			run.Waits = append(run.Waits, h.Round)
		}
	}
	return run
}

// Page returns the report as one page, like that of a [Report].
func (r *LivesReport) Page(failed error) ([]byte, error) {
	series := htmlreport.Series{
		Header: htmlreport.Header{Name: r.Name, Replay: r.Replay, Version: r.Version, Hospitals: r.Hospitals, Started: r.Started},
		Studies: convert(r.Studies, func(s *standing.Outcome) htmlreport.Study {
			return htmlreport.Study{Name: s.Name, State: string(s.State), OK: s.OK(), Seconds: s.Seconds, Faults: standing.FaultsOf(s)}
		}),
	}
	return series.Page(failed)
}

// results returns all rounds in order.
func (r *Report) results() (all []RoundResult) {
	if r.Standardise != nil {
		all = append(all, *r.Standardise)
	}
	all = append(all, r.Rounds...)
	if r.Evaluate != nil {
		all = append(all, *r.Evaluate)
	}
	return all
}
