package home

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"slices"

	"consilium/internal/base/words"
	"consilium/node/invitation"
	"consilium/node/roster"
)

// OpenKeyRequest returns this hospital's consent to a key, or nil if there is none or it has ended, and the node's last report.
func OpenKeyRequest(dir string, r *roster.Roster) (*invitation.KeyRequest, invitation.KeyProgress, error) {
	progress, err := invitation.ReadKeyProgress(dir, r.Hash().String())
	if err != nil {
		return nil, progress, &InputError{err}
	}
	request, err := invitation.ReadKeyRequest(dir, r.Hash().String())
	if err != nil {
		return nil, progress, &InputError{err}
	}

	if request == nil || request.Withdrawn != "" || request.ID == progress.Request && progress.Failure != nil {
		return nil, progress, nil
	}
	return request, progress, nil
}

// RequestKey records this hospital's consent, unless it stands already. first means that no other member is known to propose a key.
func RequestKey(dir string, r *roster.Roster, terms invitation.Terms) (request *invitation.KeyRequest, first bool, err error) {
	request, progress, err := OpenKeyRequest(dir, r)
	if err != nil {
		return nil, false, err
	}
	first = len(progress.Proposals) == 0
	if request != nil && request.Terms == terms {
		return request, first, nil
	}

	if !first && !slices.Contains(slices.Collect(maps.Values(progress.Proposals)), terms) {
		theirs := progress.Proposals[slices.Sorted(maps.Keys(progress.Proposals))[0]]
		return nil, false, &InputError{fmt.Errorf("%s, not %s: agree with `%s`, or reject it with `hospital-node keys make --cancel`",
			DescribeProposers(progress, theirs), terms, theirs.Command())}
	}

	request = invitation.NewKeyRequest(r.Hash().String(), terms)
	return request, first, request.Write(dir)
}

// DescribeProposers names all members that ask for these terms, since a node cannot know which of them was the first.
func DescribeProposers(p invitation.KeyProgress, terms invitation.Terms) string {
	names := slices.DeleteFunc(slices.Sorted(maps.Keys(p.Proposals)), func(name string) bool { return p.Proposals[name] != terms })
	return fmt.Sprintf("%s %s %s", words.And(names), words.Plural(len(names), "proposes", "propose"), terms)
}

// CancelKey withdraws this hospital's request for a key, or rejects those of the others. It returns the withdrawn request.
func CancelKey(dir string, r *roster.Roster) (*invitation.KeyRequest, error) {
	request, progress, err := OpenKeyRequest(dir, r)
	if err != nil {
		return nil, err
	}
	if request == nil && len(progress.Proposals) == 0 {
		return nil, &InputError{errors.New("no key is proposed")}
	}

	// Rejecting another member's proposal is done by a request of one's own that is withdrawn from the start.
	request = cmp.Or(request, invitation.NewKeyRequest(r.Hash().String(), invitation.Terms{}))
	request.Withdrawn = "it was cancelled"
	return request, request.Write(dir)
}
