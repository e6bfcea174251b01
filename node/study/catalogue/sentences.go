package catalogue

import "consilium/node/record"

// Sentences returns the sentence of each event. The record stores a proposer's stop and a withdrawal as a no, like a rejection, so only
// the earlier proposal or approval tells them apart. A draft has no such event, and its rejection stays one.
func Sentences(events []record.Event) []string {
	type approval struct{ hash, hospital string }
	approved := map[approval]bool{}
	proposers := map[string]string{} // by the study's hash
	latest := map[string]uint64{}    // the round, likewise
	sentences := make([]string, len(events))

	for i, e := range events {
		switch proposer, isProposed := proposers[e.Hash]; {
		case e.Kind == record.Asked:
			proposers[e.Hash] = e.Hospital
		case e.Answer == "no" && isProposed && e.Hospital == proposer:
			e.Answer = "stop"
		case e.Answer == "no" && approved[approval{e.Hash, e.Hospital}]:
			e.Answer = "withdraw"
		case e.Answer == "yes":
			approved[approval{e.Hash, e.Hospital}] = true
		}
		sentences[i] = e.Sentence()

		if e.Kind == record.Round && e.Round != nil {
			if round, found := latest[e.Hash]; found && round == *e.Round {
				sentences[i] += " This entry replaces the one before it: the step was resumed, and counts once."
			}
			latest[e.Hash] = *e.Round
		}
	}
	return sentences
}
