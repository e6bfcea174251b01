package job

import (
	"crypto/hmac"
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"

	"consilium/node/policy"
	"consilium/node/record"
	"consilium/node/rounds"
	"consilium/node/study"
)

// nominationSecret returns what draws this hospital's nominations in a study. It does not depend on the round, so an approver sees the very
// list that will be sent.
func (p Place) nominationSecret(s *study.Study) ([32]byte, error) {
	if !s.Samples() {
		return [32]byte{}, nil
	}
	secrets, err := policy.Secrets(p.Home)
	return secrets.Draw("nominations "+s.Hash().String(), 0), err
}

// Nominations are the texts of this hospital's table that a study will show to all members.
type Nominations struct {
	List string // by variable, for people; empty if there are none
	// Digests has a keyed hash of each, by which the record names it. It is nil only for a study of another kind.
	Digests []string

	begunWith string // the hash of the snapshot, if the study has begun here
}

// Nominations returns those of the job's table. s is the job's study with the ID of its proposal, which the proposer's job may lack.
func (j *Job) Nominations(s *study.Study) (n Nominations) {
	w, isPrivate := j.Work.(rounds.PrivateNetwork)
	secret, err := j.nominationSecret(s)
	if !isPrivate || err != nil || !s.Nominates() { // after an error the job cannot run
		return n
	}
	if j.began {
		n.begunWith = j.Table.Hash
	}

	n.Digests = []string{}
	texts := s.Questions().Nominations(w.Rows, s.Privacy.Stated(), secret)
	var lists []string
	for _, v := range s.Variables().Variables {
		for _, text := range texts[v.Name] {
			mac := hmac.New(sha256.New, secret[:])
			fmt.Fprintf(mac, "approved %q %q", v.Name, text)
			n.Digests = append(n.Digests, fmt.Sprintf("%.12x", mac.Sum(nil)))
		}
		if own := texts[v.Name]; own != nil {
			lists = append(lists, v.Name+": “"+strings.Join(own, "”, “")+"”")
		}
	}
	if lists != nil {
		n.List = strings.Join(lists, "; ") + "."
	}
	return n
}

// Text announces the list to an approver, or is empty.
func (n Nominations) Text() string {
	if n.List == "" {
		return ""
	}
	return "All members will see that your table has these answers, which the study does not list. Each has passed a noisy " +
		"threshold, which needs many patients, and no count is sent.\n" + n.List
}

// AreWithin reports whether a recorded approval, which may be the zero value, has shown all of the texts. One of release 0.19.0 has no
// list, and covers only a study that has begun with the very snapshot that was shown.
func (n Nominations) AreWithin(approval record.Event) bool {
	if approval.Nominations == nil && n.begunWith != "" && n.begunWith == approval.Table {
		return true
	}
	return !slices.ContainsFunc(n.Digests, func(digest string) bool { return !slices.Contains(approval.Nominations, digest) })
}
