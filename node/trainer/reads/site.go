package reads

import (
	"fmt"
	"path/filepath"

	"consilium/internal/base/account"
	"consilium/internal/base/durable"
	"consilium/internal/base/words"
)

// Site is how a hospital runs programs, as far as that decides which folders they get, and how.
//
// An archive is a folder that the administrator has bound into the sandbox and listed in config.toml. A study's folder below it is read
// in place. In return every program can read the whole archive, so each needs an approval that names it.
type Site struct {
	home     string
	command  []string
	archives []string // none without a sandbox
}

// NewSite takes a home, and its settings program and archives.
func NewSite(home, program string, archives []string) Site {
	s := Site{home: home, command: words.SplitCommand(program)}
	if s.HasSandbox() {
		s.archives = archives
	}
	return s
}

// HasSandbox reports whether programs run behind a socket.
func (s Site) HasSandbox() bool {
	_, isSandbox := socketOf(s.command)
	return isSandbox
}

// DescribeArchives returns what the approver of any program has to know, or "".
func (s Site) DescribeArchives() string {
	if len(s.archives) == 0 {
		return ""
	}
	return fmt.Sprintf("The program can read everything in %s, whichever data the study names. "+
		"Your administrator has opened that to all programs.", words.Printable(words.And(s.archives)))
}

// InPlace reports whether a folder lies in an archive.
func (s Site) InPlace(folder string) bool {
	data, _ := s.locate(folder)
	return data.InPlace
}

// Check refuses the approval of a folder that the node cannot, or must not, hand to a program. It goes through the whole folder.
func (s Site) Check(folder string) error {
	data, err := s.locate(folder)
	if err == nil {
		err = visit(folder, func(entry) {})
	}
	if err != nil || data.InPlace {
		return err
	}
	return CheckHidden(s.command, data.Folder)
}

// Provide returns the data of one launch, for a folder that Check has accepted. Of a folder in an archive it reads only the top, unless
// the path has a link: none has been granted, so it may lead anywhere.
func (s Site) Provide(folder string) (Data, error) {
	data, err := s.locate(folder)
	if err != nil {
		return data, err
	}

	if resolved, _ := durable.Resolve(folder); !data.InPlace || resolved != folder {
		err = s.Check(folder)
	}
	if err != nil || !data.InPlace {
		return data, err
	}
	return data, CheckVisible(s.command, data.Folder)
}

// locate resolves a folder's links, and refuses it if it overlaps the home.
func (s Site) locate(folder string) (Data, error) {
	if !filepath.IsAbs(folder) {
		return Data{}, fmt.Errorf("%q is not a full path: name the folder from the top, as in /srv/studies/ecg", folder)
	}
	resolved, err := durable.Resolve(folder)
	if err != nil {
		return Data{}, unreadable(folder, err)
	}
	home, err := durable.Resolve(s.home)
	if err != nil {
		return Data{}, err
	}
	if account.Within(resolved, home) || account.Within(home, resolved) {
		return Data{}, fmt.Errorf("%s overlaps the node's home, which has its keys and other studies: name a folder with only this "+
			"study's data", folder)
	}

	// The sandbox has an archive at the path that was bound, even if that is a link here.
	for _, archive := range s.archives {
		top, _ := durable.Resolve(archive) // nothing is relative to ""
		if below, err := filepath.Rel(top, resolved); err == nil && filepath.IsLocal(below) {
			return Data{Folder: filepath.Join(archive, below), InPlace: true}, nil
		}
	}
	return Data{Folder: resolved}, nil
}
