package page

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/invitation"
)

// ceremony returns the start page's sentences about a distributed Paillier key generation. There are none unless this hospital has
// agreed to a key that is not made yet.
func (p *Server) ceremony() []string {
	progress, err := invitation.ReadKeyProgress(p.hospital.Home, p.hospital.Roster.Hash().String())
	if err != nil { // package joining logs a damaged report
		return nil
	}
	return describeCeremony(progress)
}

func describeCeremony(progress invitation.KeyProgress) []string {
	switch search := progress.Search; {
	case !progress.UnderWay():
		return nil
	case progress.Paused != nil:
		return []string{progress.Paused.Sentences("It")}
		// The hospitals test random candidates until one is an RSA modulus, so there is a probability of having ended, and no time left.
	case search != nil:
		return []string{
			fmt.Sprintf("The search for the key has taken %s so far.", words.SpokenDuration(search.Seconds)),
			fmt.Sprintf("It ends by chance. Of 100 such searches, %d would have ended by now.", search.Percent()),
		}
	case len(progress.Waiting) > 0:
		return []string{"It is waiting for " + words.And(words.Names(progress.Awaited())) + "."}
	}
	return []string{"Studies wait until the key is made."}
}
