package standing

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/BurntSushi/toml"

	"consilium/internal/base/words"
	"consilium/model/outofrange"
	"consilium/node/budget"
	"consilium/node/service"
	"consilium/node/study"
	"consilium/node/study/proposal"
	"consilium/protocol"
)

// This file proposes and approves studies in place of the hospitals' people. It gives the consents that follow from the study which the
// user has described: to a training without noise, and to merged stages. It also states one example for each patient. Consents that
// depend on earlier studies are left to a person.

// approver is the person whom the records name.
const approver = "testnet"

var oneExample = service.Examples("1")

// PendingError says that a hospital's approval needs a consent which only a person can give.
type PendingError struct {
	Hospital string
	Missing  []service.Consent // empty if the study is a draft that has yet to reach this hospital

	shown  *service.Shown // at this hospital, or at the draft's
	home   string
	folder string // that the study's program reads, or ""
}

func (e *PendingError) Error() string {
	text := fmt.Sprintf("%s needs your consent at %s.", e.shown.Name, e.Hospital)
	for _, c := range e.Missing {
		text += " " + c.Text
	}
	return fmt.Sprintf("%s If you agree: `%s`", text, e.Command())
}

// Command returns the command line that gives the approval.
func (e *PendingError) Command() string {
	command := fmt.Sprintf("hospital-node study approve %s --home %s%s", e.shown.Name, words.Shell(e.home), service.Flags(e.shown.Consents))
	if e.folder != "" {
		command += " --folder " + words.Shell(e.folder)
	}
	return command
}

// RefusalError is a node's reason why it cannot approve a study. Waiting does not change it.
type RefusalError struct{ error }

func (e *RefusalError) Unwrap() error { return e.error }

// wanted returns the request for a study. The node reports faulty files.
func wanted(files map[string][]byte) service.Wanted {
	w := service.Wanted{Person: approver, Files: files}
	var keys study.Study
	if _, err := toml.Decode(string(files[proposal.StudyFile]), &keys); err == nil && keys.TrainsExactly() {
		w.Accept = []string{service.Exact}
	}
	if s, err := (&proposal.Proposal{Files: files}).Parse(protocol.Hash{}); err == nil && s.ProtectsExamples() {
		w.Accept = []string{oneExample}
	}
	return w
}

// propose proposes a study at this hospital. One that may not leave without a person's consent stays as a draft, which `study approve`
// sends.
func (r *Resident) propose(ctx context.Context, w service.Wanted) (*service.Shown, error) {
	shown, err := r.Client().Propose(ctx, w)
	if errors.As(err, new(*service.UnconsentedError)) {
		w.Draft = true
		return r.Client().Propose(ctx, w)
	}
	return shown, err
}

// Approve approves a study at the first so many hospitals, of which the very first has proposed it. It returns those approvals that it
// has to leave to a person.
func (f *Federation) Approve(ctx context.Context, hash string, hospitals int) (all []*PendingError, err error) {
	for _, r := range f.members[:hospitals] {
		if all != nil && all[0].shown.State == service.Draft {
			all = append(all, r.pending(all[0].shown, nil))
			continue
		}

		err := r.Approve(ctx, hash)
		if pending, isPending := errors.AsType[*PendingError](err); isPending {
			all = append(all, pending)
		} else if err != nil {
			return nil, err
		}
	}
	return all, nil
}

// Approve approves a study at this hospital, unless it has answered already or the study has ended. It returns a [PendingError] or a
// [RefusalError] at once. Otherwise it retries while the proposal may be on its way, which takes longer the more nodes share the machine
// and are still connecting.
func (r *Resident) Approve(ctx context.Context, hash string) error {
	ctx, cancel := context.WithTimeout(ctx, max(5*time.Second, time.Duration(len(r.federation.members))*time.Second))
	defer cancel()
	for {
		shown, err := r.Client().Show(ctx, hash[:min(16, len(hash))], "")
		if err == nil && shown.Mine == "" && !shown.State.Closed() {
			err = r.answer(ctx, shown)
		}
		if err == nil || errors.As(err, new(*PendingError)) || errors.As(err, new(*RefusalError)) {
			return err
		}
		if pollDelay(ctx) != nil {
			return fmt.Errorf("approve the study at %s: %w; see %s, and use fewer hospitals if the machine is overloaded", r.Name, err, r.Log())
		}
	}
}

// answer makes one attempt to approve the study that this hospital has shown.
func (r *Resident) answer(ctx context.Context, shown *service.Shown) error {
	reply := service.Reply{Approve: true, Person: approver, Hash: shown.Hash, Folder: r.folderFor(shown)}
	var missing []service.Consent
	for _, c := range shown.Consents {
		switch {
		case c.Code == service.Exact || strings.HasPrefix(c.Code, outofrange.MergedConsent):
			reply.Accept = append(reply.Accept, c.Code)
		case isStatement(c):
			reply.Accept = append(reply.Accept, oneExample)
		default:
			missing = append(missing, c)
		}
	}

	switch {
	case missing != nil && len(shown.Reasons) > 0: // a consent would not help
		return &RefusalError{fmt.Errorf("%s cannot take part in %s: %s", words.Name(r.Name), shown.Name, strings.Join(shown.Reasons, "\n"))}
	case missing != nil:
		return r.pending(shown, missing)
	}

	_, err := r.Client().Answer(ctx, shown.Hash, reply)
	isArriving := slices.ContainsFunc(shown.Documents, func(d service.Document) bool { return !d.Here })
	switch {
	case err == nil || ctx.Err() != nil || isArriving || errors.Is(err, service.ErrNotRunning):
		return err
	case errors.As(err, new(*service.UnconsentedError)): // a patient has several rows
		return r.pending(shown, slices.DeleteFunc(slices.Clone(shown.Consents), func(c service.Consent) bool { return !isStatement(c) }))
	case errors.As(err, new(*service.ConsentError)): // a study has run since this one was shown, and the next attempt sees that
		return err
	}
	return &RefusalError{err}
}

func isStatement(c service.Consent) bool { return c.Code == service.AskedExamples }

func (r *Resident) folderFor(shown *service.Shown) string {
	return r.federation.opener.folderOf(r.Name, shown.Provenance.ReadsAt)
}

func (r *Resident) pending(shown *service.Shown, missing []service.Consent) *PendingError {
	return &PendingError{Hospital: r.Name, Missing: missing, shown: shown, home: r.Home, folder: r.folderFor(shown)}
}

// awaitDecision waits until a person has approved or rejected a study at this hospital.
func (r *Resident) awaitDecision(ctx context.Context, pending *PendingError) error {
	for {
		if l, err := r.Client().Look(ctx, pending.shown.Hash); err == nil && (l.Mine != "" || l.State.Closed()) {
			return nil
		}
		if err := pollDelay(ctx); err != nil {
			return fmt.Errorf("nobody has consented to %s at %s: %w", pending.shown.Name, r.Name, err)
		}
	}
}

// SupplyStatements states one example for each patient where an approval of an open study lacks its statement, which would hold the
// study back. The testnets of releases up to 0.19.0 stored none. Where a node refuses the statement, its status says what to do.
func (f *Federation) SupplyStatements(ctx context.Context) error {
	for _, r := range f.members {
		all, err := r.Client().List(ctx)
		if err != nil {
			return err
		}
		for _, l := range all {
			if l.Mine != "yes" || l.State.Closed() {
				continue
			}
			if stated, err := budget.Stated(r.Home, l.Hash); err != nil || stated > 0 {
				continue
			}
			if shown, err := r.Client().Show(ctx, l.Hash, ""); err == nil && slices.ContainsFunc(shown.Consents, isStatement) {
				_ = r.answer(ctx, shown)
			}
		}
	}
	return nil
}
