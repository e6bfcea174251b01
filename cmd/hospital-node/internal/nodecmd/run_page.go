package nodecmd

import (
	"errors"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/node/page"
	"consilium/node/service"
)

// NewPage returns the command `page`.
func NewPage(a *cli.App) *cobra.Command {
	home := ""
	link := page.Link{}
	cmd := &cobra.Command{
		Use:   "page",
		Short: "Give a person access to the web page for approving studies",
		Args:  cli.NoArgs,
		Long: "Prints a single-use link that is valid for a week. The person who opens it chooses a passphrase for\n" +
			"later visits. Without page_url in config.toml the page is reachable only from this machine.",
		Example: "  hospital-node page --for \"Ethics Office\" --home dresden",
		RunE: a.Reports(func(cmd *cobra.Command, _ []string) (any, error) {
			if link.Person == "" {
				return nil, cli.BadInput(errors.New("the link needs the name of a person or office: add --for \"Ethics Office\""))
			}
			if err := service.NewClient(home).Do(cmd.Context(), "/page", link, &link); err != nil {
				return nil, err
			}
			if link.Remove {
				a.Printf("%s can no longer sign in.\n", link.Person)
			} else {
				a.Printf("%s\n", link.URL)
			}
			return &link, nil
		}),
	}
	cli.HomeFlag(cmd, &home)
	cmd.Flags().StringVar(&link.Person, "for", "", "the person's name, which the other hospitals will see")
	cmd.Flags().BoolVar(&link.Remove, "remove", false, "revoke this person's access")
	cmd.Flags().BoolVar(&link.ReadOnly, "read-only", false, "allow reading, but no decisions")
	return cmd
}
