package store

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"

	"consilium/internal/base/durable"
)

// EndRounds erases the logs and the keys of all rounds before the given one. The posts of the last of them stay.
func EndRounds(dir string, before uint64) error {
	keys, err := durable.Glob(dir, "round-*.key")
	if err != nil {
		return err
	}
	var errs []error
	for _, key := range keys {
		var round uint64
		if _, err := fmt.Sscanf(filepath.Base(key), "round-%d.key", &round); err != nil || round >= before {
			continue
		}
		for _, name := range []string{logName(dir, round), headName(dir, round)} {
			if err := os.Remove(name); err != nil && !errors.Is(err, fs.ErrNotExist) {
				errs = append(errs, err)
			}
		}
		// The key goes last, in case of a crash in between: a later start looks for it. Without its log it decrypts nothing.
		errs = append(errs, durable.Erase(key))
	}
	return errors.Join(append(errs, endPosts(dir, before))...)
}

// ForgetRound erases what a home has of a round that has to be restarted: see [ErrOtherRound].
func ForgetRound(dir string, round uint64) error {
	err := errors.Join(os.Remove(logName(dir, round)), os.Remove(headName(dir, round)))
	return errors.Join(err, durable.Erase(keyName(dir, round)))
}

func logName(dir string, round uint64) string {
	return filepath.Join(dir, fmt.Sprintf("round-%06d.log", round))
}

func keyName(dir string, round uint64) string {
	return filepath.Join(dir, fmt.Sprintf("round-%06d.key", round))
}

func headName(dir string, round uint64) string {
	return filepath.Join(dir, fmt.Sprintf("round-%06d.head", round))
}

// roundKey reads the key of a round, or makes one when the round is new.
func roundKey(name, log string) (key []byte, fresh bool, err error) {
	key, err = os.ReadFile(name)
	if err == nil {
		if len(key) != 32 {
			return nil, false, &DamagedError{name, int64(len(key)), "a key has 32 bytes"}
		}
		if _, err := os.Stat(log); errors.Is(err, fs.ErrNotExist) {
			return nil, false, &DamagedError{log, 0, "it is missing, and this hospital has begun the round"}
		}
		return key, false, nil
	}

	if !errors.Is(err, fs.ErrNotExist) {
		return nil, false, err
	}
	if info, err := os.Stat(log); err == nil && info.Size() > int64(headerSize) {
		return nil, false, &DamagedError{name, 0, "the key of the round is missing"}
	}

	key = make([]byte, 32)
	if _, err := rand.Read(key); err != nil {
		return nil, false, err
	}
	return key, true, durable.WriteFiles(0o600, firstRoundFiles(log, name, key)...)
}

// firstRoundFiles returns the first files of a round. The empty log comes first: a key without a log means that the log was lost.
func firstRoundFiles(log, name string, key []byte) []durable.File {
	return []durable.File{{Name: log}, {Name: name, Data: key}}
}

// RoundFiles returns the first files of a round, to be made durable together with the result of the round before. It returns none
// if the round has begun. OpenLog makes missing ones.
func RoundFiles(dir string, round uint64) ([]durable.File, error) {
	if info, err := os.Stat(logName(dir, round)); err == nil && info.Size() > 0 {
		return nil, nil
	}
	key := make([]byte, 32)
	_, err := rand.Read(key)
	return firstRoundFiles(logName(dir, round), keyName(dir, round), key), err
}
