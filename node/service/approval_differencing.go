package service

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/words"
	"consilium/model/curve"
	"consilium/node/frame"
	"consilium/node/identity"
	"consilium/node/job"
	"consilium/node/repeat"
	"consilium/node/rounds"
	"consilium/node/store"
	"consilium/node/streams"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// A hospital that joined later does not know which sets of hospitals were in earlier aggregates over the others' tables, and so
// cannot tell whether they would reject a study as a differencing risk. It asks them before it proposes. Hospitals that are
// offline, or whose release lacks the protocol, are skipped.
const (
	setsProtocol = "/consilium/sets/1"
	setsTimeout  = 5 * time.Second // short, because the proposer is waiting
	maxSets      = 256 << 10
)

// setsRequest is the request of setsProtocol.
type setsRequest struct {
	FindsData bool `json:"finds_data"` // the study's program finds its own data, and no table is read
}

// serveSets sends a member the sets of hospitals in earlier first aggregates over this hospital's table.
func (s *Service) serveSets(ctx context.Context, stream network.Stream, _ streams.Caller) error {
	data, err := frame.Read(stream, maxHello)
	if err != nil {
		return err
	}
	var asked setsRequest
	if err := json.Unmarshal(data, &asked); err != nil {
		return err
	}

	sets, err := job.EarlierSets(ctx, s.hospital.Home, asked.FindsData)
	if err != nil {
		return err
	}
	if data, err = json.Marshal(sets); err != nil {
		return err
	}
	return s.hospital.Traffic.WriteFrame(stream, data)
}

// fetchSets requests these sets from one hospital.
func (s *Service) fetchSets(ctx context.Context, party protocol.Party, asked setsRequest) (sets []rounds.EarlierSet, err error) {
	err = streams.Call(ctx, s.hospital, party, setsProtocol, setsTimeout, func(stream network.Stream) error {
		data, err := json.Marshal(asked)
		if err == nil {
			err = s.hospital.Traffic.WriteFrame(stream, data)
		}
		if err == nil {
			data, err = frame.Read(stream, maxSets)
		}
		if err != nil {
			return err
		}
		return json.Unmarshal(data, &sets)
	})
	return sets, err
}

// fetchAllSets asks all connected hospitals in parallel.
func (s *Service) fetchAllSets(ctx context.Context, asked setsRequest) (connected []protocol.Party, answers [][]rounds.EarlierSet) {
	connected = s.hospital.Connected()
	answers = make([][]rounds.EarlierSet, len(connected))
	var all sync.WaitGroup
	for i, party := range connected {
		all.Go(func() {
			var err error
			if answers[i], err = s.fetchSets(ctx, party, asked); err != nil {
				s.hospital.Logger.Debug("ask for earlier sums", "hospital", s.hospital.Name(party), "error", err)
			}
		})
	}
	all.Wait()
	return connected, answers
}

// missingFrom returns the members that one of the sets lacks.
func (s *Service) missingFrom(sets []rounds.EarlierSet) []string {
	names := []string{}
	for _, m := range s.hospital.Roster.Members {
		member := store.Member{Key: identity.Fingerprint(m.PublicKey()), Name: m.Name}
		if slices.ContainsFunc(sets, func(set rounds.EarlierSet) bool { return slices.ContainsFunc(set.Missing, member.Is) }) {
			names = append(names, m.Name)
		}
	}
	return names
}

func findsData(spec *study.Study) bool {
	return spec.Kind() == study.Program && spec.Variables() == nil
}

// uncounted returns the members that the count of a program which finds its own data has to leave out, given the other hospitals' sets.
func (s *Service) uncounted(ctx context.Context, spec *study.Study, others ...[]rounds.EarlierSet) []string {
	if !findsData(spec) || spec.Privacy != nil {
		return nil
	}
	own, _ := job.EarlierSets(ctx, s.hospital.Home, true) // the guard itself refuses a damaged ledger
	return slices.DeleteFunc(s.missingFrom(slices.Concat(append(others, own)...)), func(name string) bool {
		return spec.Helps(name) || slices.Contains(spec.Reveals, name)
	})
}

// foreseeCount returns the warnings about such members that shown lacks, for a study that has not begun. It asks the other hospitals,
// because one that was offline has no record of the earlier sum, and its own results would then lack the reason.
func (s *Service) foreseeCount(ctx context.Context, spec *study.Study, shown []string) (warnings []string) {
	if !findsData(spec) {
		return nil
	}

	_, others := s.fetchAllSets(ctx, setsRequest{FindsData: true})
	for _, name := range s.uncounted(ctx, spec, others...) {
		if warning := curve.DescribeUncounted(name); !slices.Contains(shown, warning) {
			warnings = append(warnings, warning)
		}
		if name == s.hospital.Name(s.hospital.Self) {
			_ = curve.NoteUncounted(s.hospital.StudyDir(spec.Hash()), name) // the other hospitals' results have it, too
		}
	}
	return warnings
}

// checkOthersSets returns an error if any connected hospital would reject the study. The error groups the hospitals by reason.
func (s *Service) checkOthersSets(ctx context.Context, j *job.Job) error {
	connected, answers := s.fetchAllSets(ctx, setsRequest{j.FindsData()})

	by := map[string][]string{}
	reasons := []string{}
	for i, party := range connected {
		err := s.explainTableless(j, j.AllowedBy(answers[i]))
		if err == nil {
			continue
		}
		if by[err.Error()] == nil {
			reasons = append(reasons, err.Error())
		}
		by[err.Error()] = append(by[err.Error()], words.Name(s.hospital.Name(party)))
	}

	slices.Sort(reasons)
	var errs []error
	for _, reason := range reasons {
		errs = append(errs, fmt.Errorf("%s would reject it: %s", words.And(by[reason]), reason))
	}
	return errors.Join(errs...)
}

// newJob is job.New for a study that somebody here reads, proposes or approves.
func (s *Service) newJob(ctx context.Context, spec *study.Study) (*job.Job, error) {
	j, err := job.New(ctx, s.place(), spec, "")
	reasons := job.Reasons(err)
	for i, reason := range reasons {
		reasons[i] = s.explainTableless(j, reason)
	}
	return j, errors.Join(reasons...)
}

// explainTableless rewords the refusal of a study that would add members without a table to an earlier set. The usual text warns of
// their totals and advises to remove them from the roster, but they have no totals, and one may be the federation's only relay.
// The study is refused all the same: nobody can verify that a member has no table, whereas a helper's rows are never summed.
func (s *Service) explainTableless(j *job.Job, err error) error {
	var set *rounds.SetError
	if !errors.As(err, &set) || set.Waits() || len(set.Hospitals) == 0 || j.FindsData() {
		return err
	}
	// The usual text stays unless every hospital that it names is a member without a table, and not yet a helper.
	members := s.memberNames()
	for _, name := range set.Hospitals {
		if at := slices.Index(members, name); at < 0 || j.Study.Helps(name) || !s.Hospital(protocol.Party(at+1)).NoTable {
			return err
		}
	}

	count := len(set.Hospitals)
	fact := fmt.Sprintf("%s, and %s no table", set.Earlier(), words.Plural(count, "has", "have"))
	if j.Study.Asks() || j.Study.Kind() == study.Program {
		return fmt.Errorf("%s. To let %s take part without patients, write helpers = [\"%s\"]", fact, words.Plural(count, "it", "them"),
			strings.Join(slices.Concat(j.Study.Helpers, set.Hospitals), `", "`))
	}
	return fmt.Errorf("%s. The other hospitals cannot verify that, and this kind of study has no helpers, so write reveals = [\"%s\"]. "+
		"Without a table that reveals nothing", fact, strings.Join(slices.Concat(j.Study.Reveals, set.Hospitals), `", "`))
}

// compareWithEarlier returns the comparison of a study with all others that have begun. It has none of these if the study is closed.
// It runs in the main loop.
func (s *Service) compareWithEarlier(spec *study.Study) repeat.Comparison {
	c := repeat.Comparison{Home: s.hospital.Home, Members: s.hospital.Roster, Study: spec}
	for _, e := range s.epochs() {
		for _, p := range e.book.Studies() {
			switch {
			case p.Spec == spec && p.State().Closed():
				return repeat.Comparison{}
			case p.Spec != spec && p.Begun():
				c.Earlier = append(c.Earlier, p.Spec)
			}
		}
	}
	return c
}

// noteRetracing adds the warning about a repeat to the results of a training that has indeed left this hospital out. The other
// hospitals find the reason in their ledgers of sums, but this one was offline when those sums were made.
func (s *Service) noteRetracing(p *proposal.Study, r result) error {
	warning, retraces := s.retracing.Load(p.ID)
	if !retraces || r.Attendance == nil {
		return nil
	}

	for _, run := range r.Attendance.Missing {
		if run.Hospital == s.hospital.Name(s.hospital.Self) {
			return curve.NoteRemark(s.hospital.StudyDir(p.Hash), "barred "+run.Hospital, warning.(string))
		}
	}
	return nil
}
