package membercmd

import (
	"cmp"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"

	"consilium/cmd/hospital-node/internal/cli"
	"consilium/internal/base/strict"
	"consilium/node"
	"consilium/node/identity"
)

// `init`, `found` and `join` may find a config.toml in the home, which an administrator has prepared or an earlier attempt has left. This
// file merges their flags into it.

// existingSettings returns the settings of a config.toml that an administrator has prepared or an earlier command has written.
// Without that file they are empty.
func existingSettings(home string) (node.Settings, error) {
	if !cli.Exists(filepath.Join(home, node.SettingsFile)) {
		return node.Settings{}, nil
	}
	s, err := node.ReadSettings(home)
	if err != nil {
		return s, cli.BadInput(err)
	}
	return s, nil
}

// merged returns the home's existing settings, and what the flags make of them. A flag that was typed replaces a setting; a
// default only fills a gap.
func (f *initFlags) merged() (before, after node.Settings, err error) {
	given, err := f.settings()
	if err != nil || !cli.Exists(filepath.Join(f.home, node.SettingsFile)) {
		return before, given, err
	}
	if before, err = existingSettings(f.home); err != nil {
		return before, after, err
	}

	after = before
	after.Name = cmp.Or(f.name, before.Name, given.Name)
	after.Data = cmp.Or(given.Data, before.Data)
	after.Proxy = cmp.Or(given.Proxy, before.Proxy)

	// A config.toml without a key beside it was prepared by an administrator, and not written by an earlier command. Note that
	// f.outbound means --outbound for `init`, but for `found` and `join` (f.member) only that no --address was typed.
	isPrepared := !cli.Exists(filepath.Join(f.home, identity.KeyFile))
	if onlyDials := f.outbound && !f.member; onlyDials || len(f.addresses) > 0 || len(before.Addresses) == 0 {
		after.Addresses = unlessSame(before.Addresses, given.Addresses)
	}

	switch {
	case f.outbound && !f.member || !f.outbound && !f.defaultListen: // `init --outbound`, or --listen was typed
		after.Listen = unlessSame(before.Listen, given.Listen)
	case len(before.Listen) == 0 && len(f.addresses) == 0 && len(before.Addresses) > 0: // the file has only addresses
		after.Listen = node.BothKinds(portsOf(before.Addresses))
	case f.outbound: // `found` or `join` without --address leaves the file's listen
	case len(before.Listen) == 0 || !isPrepared && slices.Equal(before.Listen, initListen): // none, or only the default of `init`
		after.Listen = given.Listen
	case !isPrepared: // an earlier command's listen follows the new address
		after.Listen = listenFor(before, after.Addresses)
	}

	// `found` and `join` make every member with an address a relay, unless the file says otherwise. `init` needs --relay.
	if f.member && len(after.Addresses) > 0 && !f.sets("relay") || !f.member && f.relay {
		after.Relay = true
	}
	return before, after, nil
}

// unlessSame returns given, or set if given differs from it only in order and in the QUIC or TCP twins that node.BothKinds adds. That
// avoids rewriting a line of config.toml without need.
func unlessSame(set, given []string) []string {
	if slices.Equal(slices.Sorted(slices.Values(node.BothKinds(set))), slices.Sorted(slices.Values(given))) {
		return set
	}
	return given
}

// sets reports whether the home's config.toml has a key, even with its default value.
func (f *initFlags) sets(key string) bool {
	text, _ := os.ReadFile(filepath.Join(f.home, node.SettingsFile))
	return strict.Line(string(text), key) > 0
}

// writeSettings writes merged settings, and names those whose earlier value a flag or the invitation has replaced.
func (f *initFlags) writeSettings(a *cli.App, before, after node.Settings) error {
	err := after.Write(f.home)

	// A read-only config.toml may be enough without data and relay: the table is imported anyway, and other members can relay.
	if errors.Is(err, fs.ErrPermission) && f.member {
		after.Data = before.Data
		after.Relay = before.Relay
		err = after.Write(f.home)
	}
	if errors.Is(err, fs.ErrPermission) {
		return cli.BadInput(err)
	}
	if err != nil {
		return err
	}

	was, errBefore := before.Explain()
	is, errAfter := after.Explain()
	if err := errors.Join(errBefore, errAfter); err != nil {
		return err
	}
	for i, e := range was {
		// A setting that was empty, in any of TOML's spellings, has only been filled in, which is not worth a line.
		if e.Value != is[i].Value && !slices.Contains([]string{"", `""`, "[]"}, e.Value) {
			a.Progressf("%s: %s was %s, and is now %s.", filepath.Join(f.home, node.SettingsFile), e.Key, e.Value, is[i].Value)
		}
	}
	return nil
}
