package service

import (
	"fmt"

	"consilium/internal/base/words"
	"consilium/node/study/proposal"
)

// describeEnd words why a study is over. A proposer's no is stored like a rejection, but stops the study whatever the others have said.
func describeEnd(study *proposal.Study, proposer string, end *Ended) string {
	said := study.Said(study.By)
	if end.By == "" || said == nil || said.Stage != proposal.No || said.Follows {
		return end.String()
	}

	text := "Stopped by " + words.Name(proposer) + ", which proposed it"
	if said.Reason == "" {
		return text + "."
	}
	return fmt.Sprintf("%s: “%s”", text, said.Reason)
}

// describeUndecided names the hospitals whose decisions are missing. One that is offline may not even have received the proposal.
func describeUndecided(decisions []Decision) string {
	var undecided, offline []string
	for _, d := range decisions {
		if d.Stage != "" {
			continue
		}
		undecided = append(undecided, words.Name(d.Hospital))
		if !d.Connected {
			offline = append(offline, words.Name(d.Hospital))
		}
	}

	text := words.And(undecided) + words.Plural(len(undecided), " has", " have") + " not decided yet."
	if len(offline) > 0 {
		text += " " + words.And(offline) + words.Plural(len(offline), " is", " are") + " offline."
	}
	return text
}
