// Package recordtext words the events of an audit record in the light of those before them.
package recordtext

import "consilium/node/record"

// Sentences returns the sentence of each event. The record stores a proposer's stop as a no, like a rejection, so only the earlier
// proposal tells the two apart. A draft has no such event, and its rejection stays one.
func Sentences(events []record.Event) []string {
	proposers := map[string]string{} // by the study's hash
	sentences := make([]string, len(events))

	for i, e := range events {
		switch proposer, isProposed := proposers[e.Hash]; {
		case e.Kind == record.Asked:
			proposers[e.Hash] = e.Hospital
		case e.Answer == "no" && isProposed && e.Hospital == proposer:
			e.Answer = "stop"
		}
		sentences[i] = e.Sentence()
	}
	return sentences
}
