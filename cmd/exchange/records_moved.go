package main

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"exchange/consensus/journal"
	"exchange/internal/cli/shell"
	"exchange/internal/config"
	"exchange/internal/records"
)

// A restore begins with a new journal's directory, which does not know where days were moved. So
// the replica's dir has a file with those directories, one on a line.

func moveTargetsFile(cfg *config.Config) string { return cfg.Path("moved") }

func moveTargets(cfg *config.Config) ([]string, error) {
	text, err := os.ReadFile(moveTargetsFile(cfg))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	return strings.FieldsFunc(string(text), func(r rune) bool { return r == '\n' }), err
}

// noteMoveTarget adds a directory to the file.
func noteMoveTarget(cfg *config.Config, dir string) error {
	dir, err := filepath.Abs(dir)
	if err != nil {
		return err
	}
	all, err := moveTargets(cfg)
	if err != nil || slices.Contains(all, dir) {
		return err
	}
	return journal.WriteFile(journal.SystemDisk(), moveTargetsFile(cfg), []byte(strings.Join(append(all, dir), "\n")+"\n"))
}

// forgetForeignArchives stops a restored replica from waiting for directories of moved days that
// only the backup's host has. It returns a warning for each such directory.
func forgetForeignArchives(cfg *config.Config) (warnings []string) {
	var foreign []string
	own, err := moveTargets(cfg)
	if err == nil {
		foreign, err = records.ForgetForeignArchives(cfg.JournalDir(), own)
	}
	if err != nil {
		return []string{fmt.Sprintf("the backup's moved days cannot be checked: %v", err)}
	}
	for _, dir := range foreign {
		warnings = append(warnings, fmt.Sprintf("the backup's replica had moved days to %s, and they are not "+
			"there on this host. If this replica should have that directory, mount it, start the replica, and run: "+
			"exchange records move -c FILE --to %s", dir, shell.Word(dir)))
	}
	return warnings
}

// giveUpMovedDays tells a restored journal of the days that were moved after its last entry. The
// replica sets their later entries aside when it runs. It returns a warning for each directory
// that the operator has to look after.
func giveUpMovedDays(cfg *config.Config, last uint64) (warnings []string) {
	all, err := moveTargets(cfg)
	if err != nil {
		return []string{fmt.Sprintf("the directories of moved days are not known: %v", err)}
	}
	if err := records.MatchArchives(cfg.JournalDir(), all, last); err != nil {
		warnings = append(warnings, fmt.Sprintf("moved days that an earlier restore gave up may stay missing: %v. "+
			"Correct that, and restore again", err))
	}
	for _, dir := range all {
		found, err := records.NoteRestore(cfg.JournalDir(), dir, last)
		if err == nil && !found {
			err = errors.New("it has no day now")
		}
		if err != nil {
			warnings = append(warnings, fmt.Sprintf("days were moved to %s, but %v. Mount its disk and restore "+
				"again, or take the days that end after entry %d out of it", dir, err, last))
		}
	}
	return warnings
}
