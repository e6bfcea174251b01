//go:build long

package standing

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"consilium/node/service"
)

// A year may begin with hospitals on an earlier release, which upgrade one after the other. No study runs until the last one
// has done so.

// isOld reports whether a hospital still runs the earlier release.
func (y *year) isOld(r *Resident) bool { return r.program != "" }

// old returns a hospital that does, or nil.
func (y *year) old() *Resident {
	if i := slices.IndexFunc(y.federation.members, y.isOld); i >= 0 {
		return y.federation.members[i]
	}
	return nil
}

// draft writes the study of a month.
func (y *year) draft(name string, number int) (map[string][]byte, error) {
	head := fmt.Sprintf("name = %q\ntick = \"20ms\"\n", name)
	if y.changed != nil {
		head += fmt.Sprintf("reveals = ['%s']\n", strings.Join(y.changed, "', '"))
	}
	dictionary, err := os.ReadFile(filepath.Join(y.dir, "dictionary.toml"))
	text := fmt.Sprintf("%sdictionary = \"dictionary.toml\"\n[analysis]\n%s\n", head, yearStudies[number%len(yearStudies)])
	return map[string][]byte{"study.toml": []byte(text), "dictionary.toml": dictionary}, err
}

// upgrades installs this release at a hospital. Before the last one upgrades, a hospital asks a question, which waits for the
// upgrade.
func (y *year) upgrades(ctx context.Context, who *Resident, number int) error {
	var waiting *studyRun
	if y.isOld(who) && len(slices.DeleteFunc(slices.Clone(y.federation.members), y.isOld)) == len(y.federation.members)-1 {
		files, err := y.draft("before-the-last-upgrade", number)
		if err != nil {
			return err
		}
		by := y.federation.members[len(y.federation.members)-1]
		if waiting, err = y.federation.propose(ctx, files, by.Name, nil, y.Tell); err != nil {
			return err
		}
		names := func(s service.Listed) bool {
			return strings.Contains(strings.ToLower(s.Now), who.Name+" runs version") && strings.Contains(s.Now, "must install")
		}
		if err := waiting.waitUntil(ctx, func(all []service.Listed) bool { return slices.ContainsFunc(all, names) }); err != nil {
			return fmt.Errorf("nobody says that a study waits for %s to upgrade: %w", who.Name, err)
		}
	}
	y.log("%s upgrades", who.Name)
	who.Stop()
	who.program = ""
	if err := who.Start(ctx); err != nil || waiting == nil {
		return err
	}
	err := waiting.run(ctx)
	return y.note(waiting.report, err)
}
