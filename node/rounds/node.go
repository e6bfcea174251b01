package rounds

import (
	"context"

	"consilium/node"
	"consilium/node/driver"
	"consilium/protocol"
)

// Node runs the rounds of one study at one hospital.
type Node struct{ driver *driver.Node }

// New claims the hospital for a study, loads any saved state, and lets the other hospitals connect. The node is released by Close,
// or when Run returns. An error is a *node.NotAdmittedError or a *SetError, or describes a fault in the study's files.
func New(h *node.Hospital, cfg Config) (*Node, error) {
	p := &part{Config: cfg, hospital: h}
	n, err := driver.New(h, p.description(h.Roster.Thresholds()), p.driverConfig())
	if err != nil {
		return nil, err
	}
	return &Node{driver: n}, nil
}

// Run takes part in the study until it has finished and the slower hospitals have what they need, or until ctx ends. It returns the
// last state that this hospital reached, and closes the node.
func (n *Node) Run(ctx context.Context) (state []byte, err error) { return n.driver.Run(ctx) }

// Close stops the study at this hospital, which stays open. A later node resumes from the saved state.
func (n *Node) Close() error { return n.driver.Close() }

// Progress returns the latest report.
func (n *Node) Progress() Progress { return progressOf(n.driver.Progress()) }

// part is a hospital's part in a study.
type part struct {
	Config
	hospital *node.Hospital
}

// dir returns the study's folder in the home.
func (p *part) dir() string { return p.hospital.StudyDir(p.Study.Hash()) }

// drivenWork presents a Work to the driver.
type drivenWork struct{ *part }

func (w drivenWork) Start() ([]byte, error) { return w.Work.Start() }

func (w drivenWork) Next(state []byte) (driver.Step, bool, error) {
	step, more, err := w.Work.Next(state)
	return step.forDriver(), more, err
}

// Update adds the noise of a noisy step, so that no Work can forget it.
func (w drivenWork) Update(a driver.Attempt) (protocol.Vector, error) {
	if a.Step.Noisy {
		return w.noisyUpdate(a.Round, a.State, a.Surplus)
	}
	return w.Work.Update(a.State)
}

// setApplier is a Work whose next state depends on the hospitals in a sum.
type setApplier interface {
	ApplyOver(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error)
}

func (w drivenWork) Apply(state []byte, sum protocol.Vector, included []protocol.Party) ([]byte, error) {
	if work, needsSet := w.Work.(setApplier); needsSet {
		return work.ApplyOver(state, sum, included)
	}
	return w.Work.Apply(state, sum)
}

func (w drivenWork) Close() {
	if work, closes := w.Work.(interface{ Close() }); closes {
		work.Close()
	}
}
