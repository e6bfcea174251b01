package service

import (
	"errors"

	"consilium/node/study/proposal"
)

// A new Paillier key comes with a new roster, which ends the open studies, whatever their scheme. The ceremony waits for a study that
// has started, but none can start during it.

var errMakingKey = errors.New("the hospitals are making a Paillier key, and the new key would end this study before it starts: " +
	"propose it when `hospital-node status` no longer shows the ceremony, or end that with `hospital-node keys make --cancel`")

// checkNoCeremony refuses a proposal that the running key ceremony would end.
func (s *Service) checkNoCeremony() error {
	if s.keyProgress().Running {
		return errMakingKey
	}
	return nil
}

// addKeyWarning returns the state of an open study in words, with what a key ceremony means for it.
func (s *Service) addKeyWarning(state string, l Listed) string {
	const (
		running  = "The hospitals are making an encryption key, which ends this study. Propose it again when the key is ready."
		proposed = "An encryption key is to be made. If that begins before this study starts, the study ends. Then propose it again."
	)

	switch key := s.keyProgress(); {
	case l.Mine == "no":
		return state
	case key.Running && l.Mine == "yes" && l.State != proposal.Asked: // it only seems to start
		return "Approved. " + running
	case key.Running:
		return addSentence(state, running)
	case key.IsProposed() && l.State != proposal.Running:
		return addSentence(state, proposed)
	}
	return state
}
