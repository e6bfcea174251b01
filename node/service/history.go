package service

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/libp2p/go-libp2p/core/network"

	"consilium/internal/base/words"
	"consilium/node/frame"
	"consilium/node/proposal"
	"consilium/node/roster"
	"consilium/node/study"
	"consilium/protocol"
)

// historyProtocol gives members of an earlier epoch its notices. Studies belong to the members who made them. When these
// change, the notices stay in the home, and a hospital that has lost some gets them from another member of then.
const historyProtocol = "/consilium/history/1"

// epoch holds the notices of a time with other members.
type epoch struct {
	roster  *roster.Roster
	self    protocol.Party // this hospital's number then
	book    *proposal.Book
	notices *noticeFile
}

func noticesOf(home string, r *roster.Roster) string {
	return filepath.Join(home, "notices-"+r.Hash().Short()+".jsonl")
}

// openHistory opens the epochs in which this hospital was a member, the earliest first.
func (s *Service) openHistory() error {
	for r := s.hospital.Roster.Settled().Before; r != nil; r = r.Before {
		r = r.Settled()
		self, was := r.Find(s.hospital.Public())
		if !was {
			continue
		}
		e := &epoch{roster: r, self: self, book: proposal.NewBook(r.Thresholds(), r.Hash(), r.Keys())}
		var err error
		if e.notices, err = openNotices(noticesOf(s.hospital.Home, r), e.book); err != nil {
			return err
		}
		s.history = slices.Insert(s.history, 0, e)
	}
	return nil
}

func (s *Service) closeHistory() (err error) {
	for _, e := range s.history {
		err = errors.Join(err, e.notices.Close())
	}
	return err
}

// number returns the number of a present member in an earlier epoch, or 0.
func (e *epoch) number(s *Service, party protocol.Party) protocol.Party {
	then, _ := e.roster.Find(s.hospital.Roster.Members[party-1].PublicKey())
	return then
}

// earlier returns the studies of all epochs before this one, the oldest first.
func (s *Service) earlier() (all []Listed) {
	for _, e := range s.history {
		for _, study := range e.book.Studies() {
			all = append(all, e.list(s.hospital.Home, study))
		}
	}
	return all
}

// list describes a study as it ended under its members.
func (e *epoch) list(home string, study *proposal.Study) Listed {
	l := Listed{
		Name:    study.Name,
		Hash:    study.ID.String(),
		State:   study.State(),
		AskedBy: e.roster.Name(study.By),
		Asked:   study.Proposal.Time.Format("2006-01-02"),
		Purpose: study.Purpose,
		Answers: map[string]*string{},
		Results: resultsOf(home, study),
		Trains:  study.Spec.HasCurve(),
	}
	for p := range e.roster.Members {
		l.Answers[e.roster.Name(protocol.Party(p+1))] = answerOf(study.Said(protocol.Party(p + 1)))
	}
	if mine := l.Answers[e.roster.Name(e.self)]; mine != nil {
		l.Mine = *mine
	}
	end, _ := study.End()
	switch {
	case l.State == proposal.Finished:
		l.Now = "Finished."
	case end.Reason != "":
		l.Now = "Stopped without results: " + end.Reason
	case l.State == proposal.Over:
		l.Now = "Stopped without results."
	default:
		l.State, l.Now = proposal.Over, "The members or their key changed before it ended. Propose it again."
	}
	if l.State == proposal.Over {
		l.Ended = &Ended{Reason: cmp.Or(end.Reason, l.Now)}
	}
	return l
}

// findEarlier finds the latest study of a name, or the one of a hash, in the epochs before this one.
func (s *Service) findEarlier(name string) (*epoch, *proposal.Study) {
	for _, e := range slices.Backward(s.history) {
		for _, study := range slices.Backward(e.book.Studies()) {
			if study.Name == name || len(name) >= 12 && strings.HasPrefix(study.ID.String(), name) {
				return e, study
			}
		}
	}
	return nil, nil
}

// showEarlier returns what there is to read of a study that is over, with its members.
func (e *epoch) showEarlier(home string, p *proposal.Study) (*Shown, error) {
	shown := &Shown{Listed: e.list(home, p)}
	shown.Head = fmt.Sprintf("%s, proposed by %s on %s", p.Name, e.roster.Name(p.By), p.Proposal.Time.Format("2 January 2006"))
	if p.Purpose != "" {
		shown.Head += fmt.Sprintf(": %q", p.Purpose)
	}
	names := e.roster.Names(protocol.AllOf(len(e.roster.Members)).Parties())
	shown.Lines = []Line{{"Members", strings.Join(names, ", ") + ", until the members changed"}}
	brief := p.Spec.Brief(study.Members{Self: words.Name(e.roster.Name(e.self)), Thresholds: e.roster.Thresholds()})
	shown.Lines = append(shown.Lines, Line{"Wants to know", strings.Join(brief.Questions, "\n")})
	shown.write()
	return shown, nil
}

// catchUp gets notices of earlier epochs from a hospital that has connected and was a member, too.
func (s *Service) catchUp(ctx context.Context, party protocol.Party) {
	s.recalling.Lock() // two would write one result
	defer s.recalling.Unlock()
	for _, e := range s.history {
		if e.number(s, party) == 0 {
			continue
		}
		if err := s.askHistory(ctx, party, e); err != nil && ctx.Err() == nil {
			s.hospital.Logger.Debug("ask for earlier studies", "hospital", s.hospital.Name(party), "error", err)
		}
	}
	s.fetchEarlier(ctx)
}

// askHistory gets the notices of an epoch from one hospital.
func (s *Service) askHistory(ctx context.Context, party protocol.Party, e *epoch) error {
	var ids []byte
	if err := s.ask(ctx, func() error { ids = e.book.IDs(); return nil }); err != nil {
		return err
	}
	return s.talk(ctx, party, historyProtocol, exchangeTimeout, func(stream network.Stream) error {
		hash := e.roster.Hash()
		if err := s.write(stream, append(hash[:], ids...)); err != nil {
			return err
		}
		notices, err := s.readNotices(stream, party)
		if err != nil || len(notices) == 0 {
			return err
		}
		return s.ask(ctx, func() error {
			news, errs := e.book.Add(notices...)
			for _, err := range errs {
				s.hospital.Refused(party, err.Error())
			}
			if err := s.chargeForgotten(e.book, e.self, news); err != nil {
				return err
			}
			return e.notices.append(news)
		})
	})
}

// serveHistory answers a hospital that was a member in an earlier epoch.
func (s *Service) serveHistory(ctx context.Context, stream network.Stream, party protocol.Party) error {
	if party == 0 {
		return errors.New("not in the roster")
	}
	asked, err := frame.Read(stream, maxIDs)
	if err != nil {
		return err
	}
	hash := protocol.Hash{}
	ids := asked[min(len(asked), copy(hash[:], asked)):]
	var lacked []*proposal.Notice
	if err := s.ask(ctx, func() (err error) {
		for _, e := range s.history {
			if e.roster.Hash() == hash && e.number(s, party) != 0 {
				lacked, err = e.book.Lacked(ids)
			}
		}
		return err
	}); err != nil {
		return err
	}
	return s.sendNotices(stream, lacked)
}

// fetchEarlier fetches results of earlier epochs that this hospital may read and does not have.
func (s *Service) fetchEarlier(ctx context.Context) {
	type lost struct {
		epoch *epoch
		study *proposal.Study
		end   proposal.Statement
		from  []protocol.Party
	}
	var all []lost
	if err := s.ask(ctx, func() error {
		for _, e := range s.history {
			for _, study := range e.book.Studies() {
				end, ended := study.End()
				if !ended || !study.MayRead(e.self) || s.isKept(study) {
					continue
				}
				have, missing := study.Have(end.Result), lost{e, study, end, nil}
				for _, party := range s.hospital.Connected() {
					if then := e.number(s, party); then != 0 && have.Has(then) {
						missing.from = append(missing.from, party)
					}
				}
				all = append(all, missing)
			}
		}
		return nil
	}); err != nil {
		return
	}
	for _, each := range all {
		for _, party := range each.from {
			err := s.takeEarlier(ctx, party, each.epoch, each.study, each.end.Result)
			if err == nil {
				break
			}
			s.hospital.Logger.Warn("get a result", "study", each.study.Name, "from", s.hospital.Name(party), "error", err)
		}
	}
}

// takeEarlier fetches a result and keeps it. It sends no notice: those of earlier epochs are complete.
func (s *Service) takeEarlier(ctx context.Context, party protocol.Party, e *epoch, p *proposal.Study, want protocol.Hash) error {
	r, data, err := s.getResult(ctx, party, p, want)
	if err != nil {
		return err
	}
	return s.keep(p, e.roster, r, data)
}

// isKept reports whether the result of a study is on this hospital's disk. It looks once for each: what people delete while the
// node runs stays deleted.
func (s *Service) isKept(study *proposal.Study) bool {
	if !s.kept[study.ID] {
		_, err := os.Stat(s.resultOf(study))
		s.kept[study.ID] = err == nil && resultsOf(s.hospital.Home, study) != ""
	}
	return s.kept[study.ID]
}

// mayHave finds the study whose result another hospital may get, of any epoch.
func (s *Service) mayHave(id protocol.Hash, party protocol.Party) *proposal.Study {
	if study := s.book.Study(id); study != nil {
		if study.MayRead(party) {
			return study
		}
		return nil
	}
	for _, e := range s.history {
		if study := e.book.Study(id); study != nil {
			if then := e.number(s, party); then != 0 && study.MayRead(then) {
				return study
			}
		}
	}
	return nil
}
