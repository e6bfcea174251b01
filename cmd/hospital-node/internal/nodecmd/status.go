package nodecmd

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"strings"
	"text/tabwriter"
	"time"

	"github.com/spf13/cobra"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/cmd/hospital-node/internal/home"
	"consilium/cmd/hospital-node/internal/membercmd"
	"consilium/internal/base/words"
	"consilium/node"
	"consilium/node/budget"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/roster/removal"
	"consilium/node/store"
)

// statusReport says what a hospital does and waits for.
type statusReport struct {
	node.Status
	Members string `json:"members"` // what a new or changing federation waits for, or empty
	Key     string `json:"key"`     // how far the making of a Paillier key is, or empty

	Budget *budget.Balance `json:"budget,omitempty"` // nil if it cannot be read, and before the first roster
}

// nodeStartTimeout is how long status waits for a node that holds the home and has not written its first status, as after the founding.
const nodeStartTimeout = 10 * time.Second

// NewStatus returns the command `status`.
func NewStatus(a *cli.App) *cobra.Command {
	var home string
	cmd := &cobra.Command{
		Use:   "status",
		Short: "Show the node's studies, connections and privacy budget",
		Args:  cli.NoArgs,
		RunE:  a.Reports(func(cmd *cobra.Command, _ []string) (any, error) { return showStatus(cmd.Context(), a, home) }),
	}
	cli.HomeFlag(cmd, &home)
	return cmd
}

func showStatus(ctx context.Context, a *cli.App, dir string) (*statusReport, error) {
	stand, err := membercmd.DescribeMembership(dir)
	if err != nil {
		return nil, cli.BadInput(err)
	}
	if stand != "" {
		a.Printf("%s\n", stand)
	}
	if stand != "" && !cli.Exists(filepath.Join(dir, node.RosterFile)) {
		return &statusReport{Members: stand}, nil
	}

	var s node.Status
	membercmd.AwaitNode(ctx, dir, nodeStartTimeout, func() bool {
		s, err = node.ReadStatus(dir)
		return err == nil
	})
	if err != nil {
		return nil, cli.BadInput(err)
	}

	running := "not running"
	if s.Running {
		running = "running"
	}
	if s.Study == "" {
		running += ", no study"
	} else {
		running += ", study " + s.Study
	}
	a.Printf("%s of %s: %s\n", s.Name, s.Federation, running)
	if without := withoutTable(dir); without != "" {
		a.Printf("%s\n", without)
	}

	where := fmt.Sprintf("round %d (%s)", cmp.Or(uint64(s.TrainingRound), s.Round), s.Step)
	if s.Step == "" {
		where = "not computing here"
	}
	if s.Phase != "" { // training on shares has none
		where += ", phase " + s.Phase
	}
	if s.Finished {
		where = "the study is finished"
	}
	if s.Ended != "" {
		where = s.Ended
	}
	if s.Study != "" {
		a.Printf("%s, as of %s\n", where, s.Updated.Format(time.RFC3339))
	}

	if s.Running {
		if s.Paused != nil && len(s.Waiting) > 0 { // a ceremony says it in its own line
			a.Printf("%s\n", s.Paused)
		}
		if len(s.Waiting) > 0 {
			a.Printf("waiting for %s\n", strings.Join(s.Waiting, ", "))
		}
		if h := s.Health; h != nil && (!h.IsStalled() || h.Failure != "") { // otherwise it is among the problems, below
			a.Printf("%s\n", h.Summary(time.Now()))
		}
		if h := s.Health; h != nil && h.LeftOut != "" {
			a.Printf("%s\n", h.LeftOut)
		}
		for _, sentence := range s.Waited.Sentences() {
			a.Printf("%s\n", sentence)
		}
		if len(s.Undecided) > 0 {
			a.Printf("to decide here: %s\n", strings.Join(s.Undecided, ", "))
		}
		a.Printf("connected to %s\n", cmp.Or(strings.Join(s.Connected, ", "), "nobody"))
	}

	balance := printBudget(a, dir)

	key := ""
	// Just after a change of roster, the status may still be that of the epoch before, whose members do not fit the tables.
	if r, err := home.Roster(dir); err == nil && s.Running && r.Epoch == s.Epoch {
		a.Printf("\n%s\n%s\n", memberTable(r, s), peerTable(r, s))
		if progress, err := invitation.ReadKeyProgress(dir, r.Hash().String()); err == nil && progress.Line != "" {
			key = progress.Line
			a.Printf("%s\n", key)
		}
	}

	problems := store.EvidenceWarnings(dir) // these outlast the node
	if s.Running {
		problems = problemsOf(s)
	}
	for _, problem := range problems {
		a.Printf("%s\n", problem)
	}
	if removal.Notice(dir) == "" { // otherwise the network is not the cause
		for _, name := range cli.SortedKeys(s.Unreachable) {
			a.Printf("%s: %s\n", name, s.Unreachable[name])
		}
	}
	for _, name := range cli.SortedKeys(s.Refused) {
		a.Printf("refused %d messages of %s\n", s.Refused[name], name)
	}
	return &statusReport{s, stand, key, balance}, nil
}

// printBudget prints the balance of the privacy budget and returns it, or prints why that cannot be read and returns nil.
func printBudget(a *cli.App, dir string) *budget.Balance {
	balance, err := budget.ReadBalance(dir)
	if err != nil {
		a.Printf("privacy budget: %v\n", err)
		return nil
	}
	a.Printf("privacy budget: %s\n", balance)
	return &balance
}

// memberTable lists the members of a roster, one a line, as a running node sees them.
func memberTable(r *roster.Roster, s node.Status) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)
	local := func(t time.Time) string { return t.Local().Format(time.DateTime) }

	fmt.Fprintln(table, "  MEMBER\tCONNECTION\tSINCE\tVERSION\tSENT")
	for _, m := range r.Members {
		connection := "offline"
		since := "-"
		version := cmp.Or(s.Versions[m.Name], "-")
		sent := "-"
		if link, connected := s.Links[m.Name]; connected {
			connection = "direct"
			since = local(link.Since)
			sent = words.Bytes(link.Sent)
			if len(link.Via) > 0 {
				connection = "relayed by " + strings.Join(link.Via, ", ")
			} else if link.Proxy {
				connection = "through the proxy"
			}
		} else if m.Name == s.Name {
			connection = "this hospital"
			version = s.Version
		} else if away, known := s.Away[m.Name]; known {
			since = local(away)
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\t%s\t%s\n", m.Name, connection, since, version, sent)
	}

	_ = table.Flush() // into memory
	return text.String()
}

// peerTable lists what libp2p knows of each member. It is apart from memberTable because a peer ID fills most of a line.
func peerTable(r *roster.Roster, s node.Status) string {
	var text strings.Builder
	table := tabwriter.NewWriter(&text, 0, 0, 2, ' ', 0)

	fmt.Fprintln(table, "  MEMBER\tOVER\tRTT\tPEER ID")
	for _, m := range r.Members {
		link := s.Links[m.Name]
		rtt := "-"
		if link.RTT > 0 {
			rtt = fmt.Sprintf("%.1f ms", link.RTT)
		}
		over := cmp.Or(strings.ToUpper(link.Transport), "-")
		if link.BulkTransport != "" && link.BulkTransport != link.Transport {
			over += ", parts " + strings.ToUpper(link.BulkTransport)
		}
		fmt.Fprintf(table, "  %s\t%s\t%s\t%s\n", m.Name, over, rtt, cmp.Or(s.PeerIDs[m.Name], "-"))
	}

	_ = table.Flush() // into memory
	return text.String()
}
