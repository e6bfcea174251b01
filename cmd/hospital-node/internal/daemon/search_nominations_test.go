package daemon

import (
	"fmt"
	"strings"
	"time"

	"consilium/node"
	"consilium/node/tables"
)

// Half of all patients have back = yes, which this dictionary lacks. A first table has too few of them to nominate it, and one of
// grownPatients passes the threshold by nine standard deviations of the noise.
const (
	narrowDictionary = "narrow.toml"
	grownPatients    = 300
)

// outgrowApproval lets a hospital approve a study, and then import a table with a further common text, before the others approve.
func (s *schedule) outgrowApproval(h *hospital) {
	s.desk.put(narrowDictionary, []byte("[variable]\nage = { range = [18, 110] }\nback = { levels = ['no', 'twice', 'often'] }\n"))
	kind := draft{
		"dictionary":      "'" + narrowDictionary + "'",
		"analysis":        "{Q = 'nnet(age ~ back, adaptive = TRUE, revision = 6)'}",
		"privacy.epsilon": "3.0",
	}
	_, err := s.desk.propose(h.member, kind.text(occasion{name: fmt.Sprint("study", len(s.ledger.studies))}))
	s.log(h, "proposes a study with a narrow dictionary", err)

	if err == nil && h.cohorts == nil { // the history of cohorts has imports of its own
		h.noteImport()
		s.log(h, fmt.Sprint("imports ", grownPatients, " patients"), s.importTable(h, grownPatients))
	}
	s.pass(200 * time.Millisecond)
	s.approveStudies(h)
}

// checkNominationsWereRead fails the test if a hospital starts to compute with a text to nominate that no approver there has read.
func (s *schedule) checkNominationsWereRead(m *member, f *facts) {
	if !strings.Contains(f.text, narrowDictionary) {
		return
	}

	snapshot, _, err := tables.For(s.t.Context(), m.dir, node.StudyDir(m.dir, f.Hash), "")
	s.ledger.update(func() {
		if err == nil && snapshot.Cut.Rows >= grownPatients && !strings.Contains(f.parts[m.name].read, "“yes”") {
			s.t.Errorf("%s computes %s with a text that its approver has not read", m.name, f)
		}
	})
}
