package trainer

import "consilium/internal/base/words"

// remarks are the fields of a program's frames that are only for people.
type remarks struct {
	Device     string   `json:"device"`     // of a model: where it trains
	Faults     []string `json:"faults"`     // of a model that is being packed: why its training will differ from the pooled one
	Unreadable int      `json:"unreadable"` // of an update: examples that are left out, since they cannot be read
}

const maxDevice = 80 // characters

// logDevice names the device of a program that has started.
func (t *Trainer) logDevice(r remarks) {
	if device := []rune(words.Printable(r.Device)); len(device) > 0 {
		t.cfg.Logger.Info("the program that trains has started", "device", string(device[:min(len(device), maxDevice)]))
	}
}

// logUnreadable warns when a program has found further examples that it cannot read.
func (t *Trainer) logUnreadable(r remarks) {
	if r.Unreadable > t.unreadable {
		t.unreadable = r.Unreadable
		t.cfg.Logger.Warn("the program leaves out examples that it cannot read", "examples", r.Unreadable,
			"help", "`hospital-node data check` finds damaged files, and the program's log names the causes")
	}
}

func (r remarks) printableFaults() (faults []string) {
	for _, fault := range r.Faults {
		faults = append(faults, words.Printable(fault))
	}
	return faults
}
