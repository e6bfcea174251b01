package testnet

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"consilium/model"
	"consilium/node"
	"consilium/node/service"
	"consilium/protocol/protocoltest"
	"consilium/testnet/cohort"
	"consilium/testnet/input"
	"consilium/testnet/standing"
)

// LivesReport has the outcome of each study in a manifest.
type LivesReport struct {
	Name      string              `json:"name"`
	Hospitals []string            `json:"hospitals"`
	Studies   []*standing.Outcome `json:"studies"`
	Seconds   float64             `json:"seconds"`
	Replay    string              `json:"replay"` // the command that repeats it
	Started   time.Time           `json:"started"`
	Version   string              `json:"version"` // of the program
}

// Err names the studies that did not end with one result everywhere.
func (r *LivesReport) Err() error {
	var all []string
	for _, s := range r.Studies {
		if !s.OK() {
			all = append(all, fmt.Sprintf("%s: %s", s.Name, cmp.Or(s.Why, "hospitals hold different results")))
		}
	}
	if all == nil {
		return nil
	}
	return errors.New(strings.Join(all, "; "))
}

// Lives is a manifest with [[studies]]: a series of studies that long-running nodes propose, approve and run in turn.
type Lives struct {
	manifestReader
	tables []standing.Table
	faults [][]protocoltest.Fault
	files  []map[string][]byte
}

// ReadLives reads a manifest with [[studies]]. It returns nil for a manifest without them, which is for Run.
func ReadLives(file string) (*Lives, error) {
	f, err := input.Read(file)
	if err != nil {
		return nil, &input.Error{Cause: err}
	}
	l := &Lives{file: f}
	if err := f.Decode(&l.Manifest); err != nil || len(l.Studies) == 0 {
		return nil, nil // Run says what is wrong
	}
	if err := l.check(); err != nil {
		return nil, &input.Error{Cause: err}
	}
	return l, nil
}

func (l *Lives) check() error {
	switch {
	case l.Study.Name+l.Study.Task+l.Study.Dictionary+l.Split+l.Model != "" || !l.trainsTask():
		return l.file.At(errors.New("the manifest has both [study], which runs at once, and [[studies]], which are proposed in turn: "+
			"remove one of the two"), "study")
	case len(l.Faults) > 0:
		return l.file.At(errors.New("faults at the top of a manifest are for the rounds of [study]: move them into their [[studies]], "+
			"in the form kill:east@runs+3"), "faults")
	case l.Links.settings().IsSet():
		return l.file.At(fmt.Errorf("links: %w", errNoLinks), "links")
	}
	for _, m := range l.Members {
		if m.Data == "" {
			return l.file.At(fmt.Errorf("hospital %s has no data: [[studies]] need a table for each hospital, or synthetic tables "+
				"with hospitals = 4", m.Name), "hospital")
		}
		l.tables = append(l.tables, standing.Table{Name: m.Name, File: l.file.Path(m.Data)})
	}

	names := l.names()
	for _, s := range l.Studies {
		files, err := service.ReadStudy(l.file.Path(s.File))
		if err != nil {
			return l.file.At(err, "studies")
		}
		if s.By != "" && !slices.Contains(names, s.By) {
			return l.file.At(input.Unknown("hospital", s.By, names), "studies")
		}
		var faults []protocoltest.Fault
		for _, text := range s.Faults {
			m, err := standing.ParseFault(text, names)
			if err != nil {
				return l.file.At(err, "studies")
			}
			faults = append(faults, m)
		}
		l.faults = append(l.faults, faults)
		l.files = append(l.files, files)
	}
	return nil
}

// names returns those that the hospitals will have.
func (l *Lives) names() (names []string) {
	for _, t := range l.tables {
		names = append(names, t.Name)
	}
	for i := 0; l.tables == nil && i < cmp.Or(l.Hospitals, cohort.DefaultHospitals); i++ {
		names = append(names, model.HospitalName(i))
	}
	return names
}

// Play runs the hospitals, each in a process, and one study after the other. When it returns all processes have ended.
func (l *Lives) Play(ctx context.Context, dir, program string, progress func(string)) (*LivesReport, error) {
	started := time.Now()
	var err error
	if len(l.tables) == 0 {
		if l.tables, err = standing.InventTables(dir, l.Hospitals, 1); err != nil {
			return nil, err
		}
	}
	// For Found, −1 stands for as many dropouts as can be tolerated.
	dropouts := -1
	if l.Dropouts != nil {
		dropouts = *l.Dropouts
	}

	f, err := standing.Found(ctx, dir, program, l.tables, l.Liars, dropouts)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	if l.LiftRules {
		if err := f.LiftRules(); err != nil {
			return nil, err
		}
	}
	if err := f.Start(ctx); err != nil {
		return nil, err
	}

	r := &LivesReport{
		Name:      cmp.Or(l.Name, "testnet"),
		Hospitals: l.names(),
		Studies:   []*standing.Outcome{},
		Started:   started.UTC().Truncate(time.Second),
		Version:   node.Version,
	}
	for i, s := range l.Studies {
		report, err := f.Live(ctx, l.files[i], cmp.Or(s.By, r.Hospitals[0]), l.faults[i], progress)
		if report != nil {
			r.Studies = append(r.Studies, report)
		}
		if err != nil {
			return r, err
		}
	}
	r.Seconds = time.Since(started).Seconds()
	return r, r.Err()
}

// ManifestStudy is a study that hospitals of a testnet propose and approve, as people would.
type ManifestStudy struct {
	File   string   `toml:"file"`   // as `study propose` takes it
	By     string   `toml:"by"`     // the hospital that proposes it; by default the first
	Faults []string `toml:"faults"` // KIND:NAME@MOMENT[+SECONDS]; MOMENT is waits, begins, runs or ended
}
