package studycmd

import (
	"fmt"
	"strings"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/model/outofrange"
	"consilium/node/service"
)

// remarksOnTable returns those remarks on a hospital's own table that a command prints.
func remarksOnTable(a *cli.App, all []string) []string {
	if a.Verbose {
		return all
	}
	return outofrange.Brief(all)
}

// approvalText returns the first screen of a study's text, with only these remarks. --verbose, --json and the record keep the whole text.
func approvalText(a *cli.App, shown *service.Shown) string {
	render := func(remarks []string) (text string) {
		title := "Your table"
		for _, remark := range remarks {
			text += fmt.Sprintf("  %-14s %s\n", title, remark)
			title = ""
		}
		return text
	}

	text := shown.Provenance.Short
	if a.Verbose {
		text = shown.Text
	}
	return strings.Replace(text, render(shown.Implausible), render(remarksOnTable(a, shown.Implausible)), 1)
}
