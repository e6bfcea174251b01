package main

import (
	"runtime"
	"runtime/debug"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/studycmd"
	"consilium/node"
)

type versionReport struct {
	Version  string `json:"version"`
	Go       string `json:"go"`
	Platform string `json:"platform"`
	Libp2p   string `json:"libp2p"`

	Questions []string `json:"questions"` // that can be asked, by R's names
}

func newVersion(a *cli.App) *cobra.Command {
	return &cobra.Command{
		Use:   "version",
		Short: "Print the version",
		Args:  cli.NoArgs,
		RunE:  a.Reports(func(*cobra.Command, []string) (any, error) { return showVersion(a), nil }),
	}
}

func showVersion(a *cli.App) *versionReport {
	r := &versionReport{Version: node.Version, Go: runtime.Version(), Platform: runtime.GOOS + "/" + runtime.GOARCH,
		Questions: studycmd.QuestionNames()}
	if info, ok := debug.ReadBuildInfo(); ok {
		for _, dep := range info.Deps {
			if dep.Path == "github.com/libp2p/go-libp2p" {
				r.Libp2p = dep.Version
			}
		}
	}
	a.Printf("hospital-node %s (%s, %s, libp2p %s)\n", r.Version, r.Go, r.Platform, r.Libp2p)
	return r
}
