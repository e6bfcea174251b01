package service

import (
	"consilium/node/policy"
	"consilium/node/study/proposal"
)

// approveAsHelper automatically approves the studies in which this member only helps to compute and contributes no patients, if its
// policy.toml allows that. A study that reveals a hospital's own totals still needs a person's approval.
func (s *Service) approveAsHelper() error {
	self := s.hospital.Self
	for _, study := range s.book.Studies() {
		if study.State() != proposal.Asked || study.Said(self) != nil || !study.Spec.Helps(s.hospital.Name(self)) ||
			len(study.Spec.Reveals) > 0 || s.attachments.CheckDocuments(study.Documents) != nil {
			continue
		}

		rules, err := policy.Of(s.hospital.Home)
		if err != nil || rules.Help == nil { // `doctor` reports a faulty file
			return nil
		}

		yes := proposal.Statement{
			Study:  study.ID,
			Stage:  proposal.Yes,
			Person: rules.Help.Name,
			Reason: rules.Help.Reason,
		}
		if err := s.signer.declare(yes, ""); err != nil {
			return err
		}
	}
	return nil
}
