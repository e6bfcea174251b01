package nodecmd

import (
	"context"
	"errors"
	"fmt"
	"os"

	"consilium/cmd/hospital-node/internal/notify"
	"consilium/internal/base/account"
	"consilium/node"
)

// testNotify runs the home's command notify once, and adds the outcome to the report.
func (r *doctorReport) testNotify(ctx context.Context, home string) error {
	if err := sendTest(ctx, home); err != nil {
		err = fmt.Errorf("the test of notify has failed: %w", err)
		r.Problems = append(r.Problems, err.Error())
		return err
	}

	r.Notes = append(r.Notes, "The command notify has accepted a test message. Check that it has arrived. "+
		"It ran from this shell, so the restrictions of a service did not apply.")
	return nil
}

func sendTest(ctx context.Context, home string) error {
	settings, err := node.ReadSettings(home)
	if err != nil {
		return err
	}
	if settings.Notify == "" {
		return errors.New("config.toml names no command: set notify there")
	}

	// Where root cannot switch to the home's account, that account must not get to choose a command for root.
	if owner, err := account.HomeOwner(home, node.SettingsFile); os.Geteuid() == 0 && (err != nil || owner.UID != 0) {
		return errors.New("root does not run the command of another account's home: type this as the owner of the home")
	}
	return notify.RunCommand(ctx, settings.Notify, "test", fmt.Sprintf("This is a test of the notifications of %s.\n", settings.Name))
}
