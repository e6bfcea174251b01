package job

import (
	"strings"

	"consilium/node/policy"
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

// DescribeNominations lists the texts of this hospital's table that a study will show to all members, or returns "". s is the job's study
// with the ID of its proposal, which the proposer's job may lack.
func (j *Job) DescribeNominations(s *study.Study) string {
	w, isPrivate := j.Work.(rounds.PrivateNetwork)
	secret, err := j.nominationSecret(s)
	if !isPrivate || err != nil { // the job has failed for that error
		return ""
	}

	texts := s.Questions().Nominations(w.Rows, s.Privacy.Stated(), secret)
	var lists []string
	for _, v := range s.Variables().Variables {
		if own := texts[v.Name]; own != nil {
			lists = append(lists, v.Name+": “"+strings.Join(own, "”, “")+"”")
		}
	}
	if lists == nil {
		return ""
	}
	return "All members will see that your table has these answers, which the study does not list. Each has passed a noisy threshold, " +
		"which needs many patients, and no count is sent.\n" + strings.Join(lists, "; ") + "."
}
