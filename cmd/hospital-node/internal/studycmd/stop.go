package studycmd

import (
	"cmp"
	"context"
	"errors"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/words"
	"consilium/node/service"
	"consilium/node/store"
	"consilium/node/study/catalogue"
)

// refuseStudy serves both `study reject` and `study stop`, which send the same answer: a reply without approval.
func refuseStudy(ctx context.Context, a *cli.App, f *Flags, name string) (*Report, error) {
	hash, err := a.FindCurrent(ctx, f.Home, name)
	if isRestored, _ := store.IsRestored(f.Home); isRestored && errors.Is(err, service.ErrNotRunning) {
		return recordWithdrawal(a, f, name)
	}
	if err != nil {
		return nil, err
	}

	client := service.NewClient(f.Home)
	reply := service.Reply{Person: cmp.Or(f.As, cli.PersonName()), Reason: f.reason}
	listed, err := client.Answer(ctx, name, reply)

	// A study that nobody has read is rejected by its hash. As with an approval, the name is refused if another study was read under it.
	if unread := (*service.UnreadError)(nil); errors.As(err, &unread) && !unread.Other {
		listed, err = client.Answer(ctx, hash, reply)
	}
	if err == nil {
		listed, err = awaitResults(ctx, client, listed)
	}
	if err != nil {
		return nil, err
	}

	a.Printf("%s: %s\n", listed.Name, listed.Now)
	if listed.StoppedAfter > 0 {
		a.Printf("The model and its report up to round %d are in %s.\n", listed.StoppedAfter, resultsIn(f.Home, listed))
	}

	// The no holds whatever becomes of this request.
	isHeard := false
	isUnheard := client.Do(ctx, "/studies/"+listed.Hash+"/heard", nil, &isHeard) == nil && !isHeard
	if isUnheard {
		printUnheard(a, f.Home, listed.Hash)
	}
	return &Report{Listed: *listed, Unheard: isUnheard}, nil
}

// recordWithdrawal is refuseStudy in a restored home whose node is off.
func recordWithdrawal(a *cli.App, f *Flags, name string) (*Report, error) {
	study, err := catalogue.Withdraw(f.Home, name, cmp.Or(f.As, cli.PersonName()), f.reason)
	if err != nil {
		return nil, cli.BadInput(err)
	}

	now := "The withdrawal is recorded, and the node will compute nothing for this study. " +
		"It tells the other members once enough of them are connected, unless the study had already ended here."
	if study.Study == nil {
		now += " The backup has no study with this hash, so check that you have typed it correctly."
	}
	a.Printf("%s: %s\n", cmp.Or(study.Name, study.Hash), now)
	printUnheard(a, f.Home, study.Hash)
	return &Report{Name: study.Name, Hash: study.Hash, State: study.State, Mine: "no", Now: now, Unheard: true}, nil
}

func printUnheard(a *cli.App, home, hash string) {
	a.Printf("No other member has heard of this yet, so restoring an earlier backup would undo it. Make a new backup now:\n"+
		"  hospital-node backup FILE --home %s\n"+
		"If you restore an earlier one, type this before you start the node:\n"+
		"  hospital-node study stop %.12s --home %[1]s\n", words.Shell(home), hash)
}
