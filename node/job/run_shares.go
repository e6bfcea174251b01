package job

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"consilium/internal/base/clock"
	"consilium/node"
	"consilium/node/mpc"
	"consilium/node/results"
	"consilium/node/rounds"
	"consilium/node/study"
	"consilium/protocol"
	"consilium/protocol/spdz/learning"
	asked "consilium/protocol/spdz/questions"
)

// onShares computes on secret shares, with all hospitals.
type onShares struct {
	*run
	mesh *mpc.Mesh

	mu sync.Mutex
	at Progress
}

// onShares connects to the other hospitals, and reports progress while f computes.
func (r *run) onShares(ctx context.Context, f func(ctx context.Context, s *onShares) ([]byte, error)) (*Outcome, error) {
	s := &onShares{run: r, mesh: mpc.ForStudy(r.hospital, r.Study.Kind().Computation()), at: Progress{OnShares: true}}
	defer s.mesh.Close()
	s.at.Smallest = r.hospital.Parties()
	s.at.Last, s.at.Early = r.kind.last(r.Job)

	if err := r.hospital.MayStudy(); err != nil {
		return nil, err
	}
	if err := r.hospital.Study(s.status); err != nil {
		return nil, err
	}
	defer r.hospital.EndStudy()
	if err := r.hospital.Listen(); err != nil {
		return nil, err
	}
	r.ready()

	// The computation blocks while it waits for a message, so another goroutine has to report whom it waits for.
	watching, stop := context.WithCancel(ctx)
	watched := make(chan struct{})
	go func() { defer close(watched); s.watch(watching) }()
	state, err := f(ctx, s)
	stop()
	<-watched

	o := &Outcome{State: state, Rounds: int(s.at.Round)}
	if ended := (*node.AbortedError)(nil); errors.As(err, &ended) {
		r.end(nil, ended)
		return o, ended
	}
	if err != nil {
		if ctx.Err() != nil && errors.Is(ctx.Err(), context.Canceled) {
			err = nil // the same study can be run again
		}
		return o, err
	}

	o.Finished = true
	s.step(func(p *Progress) { p.Complete = true })
	r.end(state, nil)
	return o, nil
}

// step changes the progress, and reports it.
func (s *onShares) step(change func(*Progress)) {
	s.mu.Lock()
	change(&s.at)
	at := s.at
	s.mu.Unlock()
	s.reportProgress(at)
}

// watch polls which hospitals the computation waits for, and reports those that take three seconds or more.
func (s *onShares) watch(ctx context.Context) {
	var told []protocol.Party
	for range clock.Ticks(ctx, time.Second) {
		var waiting []protocol.Party
		for _, w := range s.mesh.Waiting() {
			if time.Since(w.Since) >= 3*time.Second {
				waiting = append(waiting, w.Party)
			}
		}
		if !slices.Equal(waiting, told) {
			told = waiting
			s.step(func(p *Progress) { p.Status.Waiting = waiting })
		}
	}
}

// status adds what `hospital-node status` shows of the computation.
func (s *onShares) status(status *node.Status) {
	s.mu.Lock()
	at := s.at
	s.mu.Unlock()
	status.Study = s.Study.Name
	status.Finished = at.Complete
	status.Round = at.Round
	status.Step = at.Step
	for _, w := range s.mesh.Waiting() {
		status.Waiting = append(status.Waiting, w.Hospital)
	}
}

func (sharedTask) run(ctx context.Context, r *run) (*Outcome, error) {
	work := r.Work.(rounds.Training)
	plan, err := r.Study.SharesPlan(work.Program, r.hospital.Parties())
	if err != nil {
		return nil, err
	}
	part := learning.Study{Plan: plan, Train: work.Train, Test: work.Test}
	if err := r.Sums.Guard(&part); err != nil {
		return nil, err
	}

	// The testnet's hook is installed before the mesh exists, so it reaches the mesh through this variable.
	var mesh *mpc.Mesh
	if r.Shares != nil {
		ctx = r.Shares(ctx, &part, func() { mesh.Abandon() })
	}

	var learned *learning.Result
	var cost mpc.Report
	o, err := r.onShares(ctx, func(ctx context.Context, s *onShares) (_ []byte, err error) {
		mesh = s.mesh
		part.Tell = func(p learning.Progress) {
			s.step(func(at *Progress) {
				at.Step = p.Step
				at.Round = uint64(p.Epoch)
				at.Sent = p.Cost.Bytes
			})
		}
		if err := r.recording.Shared(r.Used * r.Columns); err != nil {
			return nil, err
		}
		if learned, cost, err = s.mesh.LearnOnShares(ctx, r.Study.Hash(), part); err != nil {
			return nil, err
		}
		return learned.State.MarshalBinary()
	})
	if o != nil {
		o.Learned = learned
		o.Cost = cost
	}
	return o, err
}

// read also checks whether these hospitals can compute on shares as the study says.
func (k sharedTask) read(ctx context.Context, j *Job, file string) error {
	if err := k.task.read(ctx, j, file); err != nil {
		return err
	}
	_, err := j.Study.SharesPlan(j.Work.(rounds.Training).Program, j.Roster.Thresholds().Parties)
	return err
}

// write writes the model. Where no hospital can read the model, it writes the predictions for this hospital's patients.
func (k sharedTask) write(p Place, folder string, s *study.Study, state []byte) error {
	if s.SharesSettings().Reveal != learning.RevealPredictions {
		return k.task.write(p, folder, s, state)
	}
	learned, err := mpc.Learned(node.StudyDir(p.Home, s.Hash()))
	if err != nil || learned == nil {
		return err
	}
	return results.Predictions(folder, s.ModelTask().Name, learned.Predictions)
}

func (sharedTask) last(j *Job) (number uint64, early bool) {
	return uint64(j.Work.(rounds.Training).Program.Plan().Rounds), false
}

func (sharedQuestions) run(ctx context.Context, r *run) (*Outcome, error) {
	part := r.Work.(rounds.Questions).OnShares()
	if err := r.Sums.GuardQuestions(&part); err != nil {
		return nil, err
	}
	var answered *asked.Result
	var cost mpc.Report
	o, err := r.onShares(ctx, func(ctx context.Context, s *onShares) (_ []byte, err error) {
		part.Tell = func(p asked.Progress) {
			s.step(func(at *Progress) {
				at.Step = p.Step
				at.Round = uint64(p.Number)
				at.Sent = p.Cost.Bytes
			})
			r.stopUnlessRecorded(r.recording.Answering(p))
		}
		if answered, cost, err = s.mesh.AnswerOnShares(ctx, r.Study.Hash(), part); err != nil {
			return nil, err
		}
		return answered.Known.MarshalBinary()
	})
	if o != nil {
		o.Answered = answered
		o.Cost = cost
	}
	return o, err
}
