package trainer

// Finding is a result of the Python library's checks. Its kind decides how it is treated, whatever its words are.
type Finding struct {
	Kind  string `json:"kind"`  // differs, unverified, note or warning
	Text  string `json:"text"`  // if it is unverified, the reason
	Claim string `json:"claim"` // that was not verified
	Name  string `json:"name"`  // of a difference, by which a script can accept it
}

// Sentence returns the finding as it is stored, which is with the beginning or the code that marks its kind.
func (f Finding) Sentence() string {
	switch {
	case f.Kind == "differs" && f.Name != "":
		return f.Text + " [" + f.Name + "]"
	case f.Kind == "note":
		return NoteFinding + f.Text
	case f.Kind == "unverified":
		return Unverified + f.Claim + ", because " + f.Text
	}
	return f.Text
}
