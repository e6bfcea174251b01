package rounds

import (
	"context"
	"errors"

	"consilium/node"
	"consilium/node/driver"
	"consilium/protocol"
)

// Node runs the rounds of one study at one hospital.
type Node struct{ driver *driver.Node }

// New claims the hospital for a study, loads any saved state, and lets the other hospitals connect. The node is released by Close,
// or when Run returns. An error is a *node.NotAdmittedError or a *SetError, or describes a fault in the study's files.
func New(h *node.Hospital, cfg Config) (*Node, error) {
	if (cfg.Work == nil) == (cfg.StudyWork == nil) {
		return nil, errors.New("rounds: set Config.Work, and leave Config.StudyWork out")
	}
	if cfg.Work != nil {
		cfg.StudyWork = Adapt(cfg.Work)
	}

	p := &part{Config: cfg, hospital: h}
	d := p.description(h.Roster.Thresholds())
	for _, party := range protocol.AllOf(h.Parties()).Parties() {
		if cfg.Study.Helps(h.Name(party)) {
			d.Helpers.Add(party)
		}
	}

	n, err := driver.New(h, d, p.driverConfig())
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

// part is a hospital's part in a study.
type part struct {
	Config
	hospital *node.Hospital
}

// dir returns the study's folder in the home.
func (p *part) dir() string { return p.hospital.StudyDir(p.Study.Hash()) }

// drivenWork presents a hospital's work to the driver.
type drivenWork struct{ Contributor }

func (p *part) driven() drivenWork {
	return drivenWork{Contributor{StudyWork: p.StudyWork, Study: p.Study.Hash(), Key: p.hospital, Sums: p.Sums, pay: p.pay}}
}

func (w drivenWork) Next(state []byte) (driver.Step, bool, error) {
	step, more, err := w.StudyWork.Next(state)
	return step.forDriver(), more, err
}

func (w drivenWork) Close() { closeWork(w.StudyWork) }
