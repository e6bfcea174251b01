package membercmd

import (
	"path/filepath"
	"slices"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
)

// Commands that advise how to start a node, or choose a default home, find out here whether the home is that of an installed systemd
// service.

// installation says where the package, or the manual's steps for a tarball, put the systemd service.
type installation struct {
	homes string   // the folder that has the home of each unit, under the unit's name
	units []string // folders of unit files
}

var installed = installation{"/var/lib", []string{"/usr/lib/systemd/system", "/lib/systemd/system", "/etc/systemd/system"}}

// serviceOf returns the name of the service that runs a home, or "". A container image has the same home and no service.
func (in installation) serviceOf(home string) string {
	absolute, err := filepath.Abs(home)
	if err != nil || filepath.Dir(absolute) != in.homes {
		return ""
	}

	service := filepath.Base(absolute)
	file := packageHome + ".service"
	if strings.HasPrefix(service, packageHome+"@") {
		file = packageHome + "@.service"
	} else if service != packageHome {
		return ""
	}
	if !slices.ContainsFunc(in.units, func(folder string) bool { return cli.Exists(filepath.Join(folder, file)) }) {
		return ""
	}
	return service
}

// homeFor returns the default home of a hospital that joins.
func (in installation) homeFor(name string) string {
	if home := filepath.Join(in.homes, packageHome); cli.Exists(home) && in.serviceOf(home) != "" {
		return home
	}
	return name
}

// startCommand returns the command that starts the node of a home.
func (in installation) startCommand(home string) string {
	if service := in.serviceOf(home); service != "" {
		return "sudo systemctl enable --now " + words.Shell(service)
	}
	return "hospital-node run --home " + words.Shell(home)
}
