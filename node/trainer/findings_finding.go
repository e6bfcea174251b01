package trainer

// Finding is a result of the Python library's checks. Its kind decides how it is treated, whatever its words are.
type Finding struct {
	Kind  string `json:"kind"`  // differs, unverified, note or warning
	Text  string `json:"text"`  // if it is unverified, the reason
	Claim string `json:"claim"` // that was not verified
}

// Sentence returns the finding as it is stored, which is with the beginning that marks its kind.
func (f Finding) Sentence() string {
	switch f.Kind {
	case "note":
		return NoteFinding + f.Text
	case "unverified":
		return Unverified + f.Claim + ", because " + f.Text
	}
	return f.Text
}

// IsCertain is the function [IsCertain] for a finding with a kind.
func (f Finding) IsCertain() bool { return f.Kind == "differs" }
