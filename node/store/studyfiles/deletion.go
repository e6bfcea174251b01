package studyfiles

// DeleteRequest is the body of the route POST /studies/NAME/delete.
type DeleteRequest struct {
	Confirmed bool   `json:"confirmed"` // false only asks what would be deleted
	Person    string `json:"person"`

	// Shown, if set, is what the person has read. The request is refused if it would delete any other results.
	Shown *Deletion `json:"shown,omitempty"`
}

// Deletion is the reply to a DeleteRequest, and the output of `study delete --json`. Paths are relative to the home.
type Deletion struct {
	Name    string `json:"name"`
	Hash    string `json:"hash"`
	Deleted bool   `json:"deleted"`
	Bytes   int64  `json:"bytes"`

	Results       string   `json:"results,omitempty"`        // the folder
	Files         []string `json:"files"`                    // the names in that folder that are deleted
	WorkingFolder string   `json:"working_folder,omitempty"` // of the study's program
	ScriptFiles   string   `json:"script_files,omitempty"`   // the folder with what a script has written in its last run
	OwnTensors    bool     `json:"own_tensors"`              // which no other hospital has
	Predictions   bool     `json:"predictions"`              // for this hospital's patients, likewise
	Lacking       []string `json:"lacking,omitempty"`        // members that may fetch the result, and have not said that they have it
	Spared        []Spared `json:"spared,omitempty"`
}
