package service

import (
	"sync"
	"time"

	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/study/proposal"
	"consilium/node/trainer"
	"consilium/node/trainer/reads"
)

// A preflight is repeated after this time, or after preflightFactor times as long as it took. The page asks every second.
const (
	preflightLife   = 30 * time.Second
	preflightFactor = 100
)

// preflight is what would keep a study's program from starting here.
type preflight struct {
	folder    *reads.Survey // or nil
	obstacles []string
	expires   time.Time
}

// preflights has the latest preflight of each study, by its hash. It is safe for concurrent use.
type preflights struct{ latest sync.Map }

// run checks whether a study's program could start. A folder in an archive is walked only at the approval, whose result earlier passes on.
func (all *preflights) run(c folderChoice, earlier *preflight) *preflight {
	p := &preflight{}
	settings, err := node.ReadSettings(c.Home)
	if err != nil || !c.runsProgram() { // the study cannot run without settings, and says so
		return p
	}

	begun := time.Now()
	site := reads.NewSite(c.Home, settings.Program, settings.Archives)
	switch granted, _ := reads.Granted(c.dir()); {
	case granted == "":
	case earlier != nil && site.InPlace(granted):
		p.folder = earlier.folder
	default:
		if p.folder, err = site.Survey(granted); err != nil {
			p.obstacles = []string{err.Error() + "."}
		}
	}
	for _, obstacle := range trainer.CheckReadiness(settings.Program, p.folder) {
		p.obstacles = append(p.obstacles, words.Capital(obstacle.Error())+".")
	}

	p.expires = time.Now().Add(max(preflightLife, preflightFactor*time.Since(begun)))
	all.latest.Store(c.spec.Hash(), p)
	return p
}

// describe adds the preflight of an open study to what approvers read. It is no part of the approval text, which must not change when the
// cause is mended. A running study reports its own failures, and its copy of the folder takes up the room.
func (all *preflights) describe(c folderChoice, shown *Shown) {
	if shown.State.Closed() || shown.Mine == "no" {
		return
	}

	p := &preflight{}
	if latest, isKnown := all.latest.Load(c.spec.Hash()); isKnown {
		p = latest.(*preflight)
	}
	isWaiting := shown.State != proposal.Running || shown.Mine == ""
	if isWaiting && time.Now().After(p.expires) {
		p = all.run(c, p)
	}

	if p.folder != nil {
		shown.Provenance.FolderSize = p.folder.String()
	}
	if time.Now().Before(p.expires) {
		shown.Provenance.Obstacles = p.obstacles
	}
}

// grant is folderChoice.grant with a new preflight. walked is what folderChoice.check has returned.
func (s *Service) grant(c folderChoice, folder string, walked *reads.Survey) error {
	if err := c.grant(folder); err != nil {
		return err
	}

	var earlier *preflight
	if walked != nil {
		earlier = &preflight{folder: walked}
	}
	s.preflights.run(c, earlier)
	return nil
}
