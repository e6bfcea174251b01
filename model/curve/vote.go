package curve

import (
	"errors"
	"math"
)

// In a vote, each hospital compares a candidate with the best model on its own test examples, and a secure sum adds the ballots. The
// hospitals' own figures are never summed. A hospital that lacks either figure abstains from the round: if it added 0, it would count
// towards the minimum number of hospitals in the sum without hiding anybody.

// StepVote names the round of a vote. If it ends without a sum, it is not repeated.
const StepVote = "vote"

// BallotLength is the number of values in a ballot.
const BallotLength = 2

// Ballot returns a hospital's vector in a vote, given its own figures of both models: 1, which counts the voters, and +1 if the
// candidate is strictly better or else −1.
func (r Rule) Ballot(candidate, best float64) []float64 {
	if r.Better(candidate, best) {
		return []float64{1, 1}
	}
	return []float64{1, -1}
}

// Tally is the result of a vote. The zero value stands for a vote that was not held, or had too few voters.
type Tally struct {
	Voters int
	Margin int // votes for the candidate, less those against it
}

// TallyOf checks the range and the parity of a sum of ballots, which at most so many hospitals could cast. An empty sum has no voters.
func TallyOf(sum []float64, hospitals int) (Tally, error) {
	if len(sum) == 0 {
		return Tally{}, nil
	}

	voters := sum[0]
	margin := sum[1]
	inRange := voters >= 1 && voters <= float64(hospitals) && math.Abs(margin) <= voters
	// voters − margin is twice the number of votes against the candidate, so it is even.
	if !inRange || voters != math.Trunc(voters) || math.Mod(voters-margin, 2) != 0 {
		return Tally{}, errors.New("the sum of a vote is not a sum of ballots")
	}
	return Tally{int(voters), int(margin)}, nil
}

// VoteName names a vote by the hashes of both models. A hospital reveals an aggregate of one name over only one set of hospitals, since
// two sets would differ by somebody's ballot. With the roles swapped, the ballots would only change their signs, so the order does not
// matter.
func VoteName(candidate, best string) string {
	return min(candidate, best) + "+" + max(candidate, best) + "/" + StepVote
}
