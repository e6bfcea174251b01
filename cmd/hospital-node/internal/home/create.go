package home

import (
	"bytes"
	"context"
	"errors"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
	"consilium/node"
	"consilium/node/identity"
	"consilium/node/invitation"
	"consilium/node/roster"
	"consilium/node/store"
	"consilium/node/tables"
)

// Create makes a home with a new key. It calls writeSettings once the settings have proved valid.
func Create(dir string, s node.Settings, writeSettings func() error) (*identity.Identity, error) {
	// A home with a roster has lost its key, and Load says how to get it back.
	if Has(dir, node.RosterFile) && !Has(dir, identity.KeyFile) {
		_, err := identity.Load(dir) // a new key would be another identity
		return nil, &InputError{err}
	}

	if err := os.MkdirAll(dir, 0o700); err != nil {
		return nil, &InputError{err}
	}
	id, err := identity.Generate(dir)
	if err != nil {
		return nil, &InputError{err}
	}

	// Making a card validates the name and the addresses as the other members will.
	if _, err := roster.NewCard(id, s.Name, s.Addresses); err != nil {
		return nil, errors.Join(&InputError{err}, os.Remove(filepath.Join(dir, identity.KeyFile)))
	}
	if err := writeSettings(); err != nil {
		// Remove the key: without settings there is no home, and init can run again.
		return nil, errors.Join(err, os.Remove(filepath.Join(dir, identity.KeyFile)))
	}
	return id, nil
}

// Setup says how Prepare gets a home ready.
type Setup struct {
	Table  tables.Import // without a File, nothing is imported
	Create func() error  // makes a home that has no key yet
	Reuse  func() error  // changes the settings of a home that has one
}

// Prepare creates or reuses a home for Found or Join, and imports the table. It holds the home's lock until the caller calls end with
// the command's error. After an error, end puts back the settings and the invitation state of a reused home.
func Prepare(ctx context.Context, dir string, s Setup) (end func(error) error, err error) {
	isNew := !Has(dir, identity.KeyFile)
	if isNew {
		if err := s.Create(); err != nil {
			return nil, err
		}
	}

	lock, err := store.LockHome(dir)
	if err != nil {
		return nil, err
	}
	restore, err := snapshotFiles(dir, node.SettingsFile, invitation.File)
	if err != nil {
		return nil, errors.Join(err, lock.Unlock())
	}
	end = func(err error) error {
		if err != nil && !isNew {
			err = errors.Join(err, restore())
		}
		return errors.Join(err, lock.Unlock())
	}

	if !isNew {
		err = s.Reuse()
	}
	if err == nil && s.Table.File != "" {
		if _, err = s.Table.Add(ctx, dir); err != nil {
			err = &InputError{err}
		}
	}
	if err != nil {
		return nil, end(err)
	}
	return end, nil
}

// snapshotFiles remembers files of a home, and returns a function that restores them.
func snapshotFiles(dir string, names ...string) (restore func() error, err error) {
	before := map[string][]byte{}
	for _, name := range names {
		data, err := os.ReadFile(filepath.Join(dir, name))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		before[name] = data
	}
	return func() (err error) {
		for name, data := range before {
			path := filepath.Join(dir, name)
			if now, _ := os.ReadFile(path); bytes.Equal(now, data) {
				continue // it may be read-only
			}
			if data != nil {
				err = errors.Join(err, durable.WriteThrough(path, data, 0o600))
			} else if removed := os.Remove(path); !errors.Is(removed, fs.ErrNotExist) {
				err = errors.Join(err, removed)
			}
		}
		return err
	}, nil
}
