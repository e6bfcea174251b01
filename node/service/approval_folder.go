package service

import (
	"cmp"
	"errors"
	"fmt"
	"path/filepath"

	"consilium/internal/base/words"
	"consilium/internal/node/catalogue"
	"consilium/internal/node/reads"
	"consilium/node"
	"consilium/node/job"
	"consilium/node/proposal"
	"consilium/node/record"
	"consilium/node/study"
)

// folderChoice is a hospital's choice of the folder that a study's program reads. Nothing in a proposal can make that choice.
type folderChoice struct {
	job.Place
	spec *study.Study
}

func (c folderChoice) runsProgram() bool {
	return c.spec.Kind() == study.Program && !c.spec.Helps(c.Roster.Name(c.Self))
}

func (c folderChoice) isNeeded() bool { return c.runsProgram() && c.spec.ExternalReads().IsFolder() }

func (c folderChoice) site() (reads.Site, error) {
	settings, err := node.ReadSettings(c.Home)
	return reads.NewSite(c.Home, settings.Program, settings.Archives), err
}

func (c folderChoice) dir() string { return node.StudyDir(c.Home, c.spec.Hash()) }

// check refuses an approval with this folder, where "" stands for none. For a folder in an archive, which is too large to be
// walked twice, it returns what it has found.
func (c folderChoice) check(folder string) (*reads.Survey, error) {
	switch {
	case !c.isNeeded() && folder != "":
		return nil, fmt.Errorf("%s reads no folder at this hospital: leave out --folder", c.spec.Name)
	case !c.isNeeded():
		return nil, nil
	case folder == "":
		return nil, fmt.Errorf("the program of %s reads a folder, which it finds at %s/: name this hospital's with --folder DIR",
			c.spec.Name, c.spec.ExternalReads().Path)
	}

	site, err := c.site()
	if err != nil {
		return nil, err
	}
	if site.InPlace(folder) {
		return site.Survey(folder)
	}
	if err := site.Check(folder); !errors.Is(err, reads.ErrSilentSandbox) { // the preflight warns of that
		return nil, err
	}
	return nil, nil
}

// checkReply is check for a study that may have been approved already. Its folder can then be corrected until it starts, and later only
// if the earlier one is lost, as after a restore.
func (c folderChoice) checkReply(reply Reply, isDecided bool, state proposal.State) (*reads.Survey, error) {
	if !reply.Approve || isDecided && reply.Folder == "" {
		return nil, nil
	}
	walked, err := c.check(reply.Folder)
	if err != nil || !isDecided || state != proposal.Running {
		return walked, err
	}

	earlier, _ := reads.Granted(c.dir()) // one that cannot be read is lost
	if named, _ := filepath.EvalSymlinks(reply.Folder); named == earlier {
		return walked, nil
	}
	if _, err := c.check(earlier); err == nil {
		return nil, fmt.Errorf("%s is running on %s: to use another folder, stop the study and have it proposed again", c.spec.Name, earlier)
	}
	return walked, nil
}

// launchRule names, in the record, the rule that reads.Site.CheckApproval enforces.
const launchRule = "hold the program until it is approved again"

// recordConsents writes to the record what a repeated approval is about to allow, and who gave it. The lines are no answers, because
// readers of the record take an answer after a study's end to reopen it.
func (s *Service) recordConsents(p *proposal.Study, reply Reply) error {
	c := folderChoice{s.place(), p.Spec}
	if !c.runsProgram() {
		return nil
	}
	site, err := c.site()
	if err != nil {
		return err
	}

	for _, consent := range site.NewConsents(c.dir()) {
		if err := s.record.Append(record.Event{
			Kind:   record.Lifted,
			Study:  p.Name,
			Hash:   p.ID.String(),
			Person: reply.Person,
			What:   launchRule,
			Reason: consent,
			Note:   reply.Note,
		}); err != nil {
			return explainNoRoom(c.Home, err)
		}
	}
	return nil
}

// grant stores what an approval lets the program read: the hospital's archives, and a folder that check has accepted, or "".
func (c folderChoice) grant(folder string) error {
	if !c.runsProgram() {
		return nil
	}
	site, err := c.site()
	if err != nil {
		return err
	}
	return site.Approve(c.dir(), folder)
}

// describe adds what approvers read about the archives and the folder.
func (c folderChoice) describe(p *catalogue.Provenance) {
	if !c.runsProgram() {
		return
	}
	site, _ := c.site() // the study cannot run without settings, and says so
	p.Archives = site.DescribeArchives()
	if !c.isNeeded() {
		return
	}

	granted, _ := reads.Granted(c.dir()) // the study reports that when it starts
	p.ReadsAt = c.spec.ExternalReads().Path
	p.Folder = []string{
		fmt.Sprintf("The program reads everything in %s.", cmp.Or(words.Printable(granted), "the folder that you name when you approve")),
		"No dictionary or disclosure rule applies to a folder. Remove patients who objected.",
		fmt.Sprintf("The program finds the folder's contents at %s/. Leave them unchanged until the study has ended.", p.ReadsAt),
	}
	if !site.HasSandbox() {
		p.Folder = append(p.Folder, reads.LinksRisk, reads.LinksRemedy)
	}
}
