package membercmd

import (
	"strings"

	"consilium/cmd/hospital-node/internal/home"
	"consilium/node/invitation"
	"consilium/node/roster/removal"
)

// DescribeMembership says what a home waits for that has founded or joined a federation, or has to confirm a change of its members. It is
// empty for other homes.
func DescribeMembership(dir string) (string, error) {
	if !invitation.Begun(dir) {
		return "", nil
	}
	if notice := removal.Notice(dir); notice != "" {
		return notice + ".", nil
	}
	s, err := home.Membership(dir)
	if err != nil {
		return "", err
	}

	stand, err := s.Stand()
	if stand != "" && s.Confirmed != "" {
		stand = strings.TrimSpace(stand + " " + describeAwaitedStudy(dir))
	}
	return stand, err
}
