package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"os/exec"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"syscall"

	"exchange/internal/cli/shell"
	"exchange/internal/config"
	"exchange/internal/owner"
	"exchange/internal/replicafile"
)

// Root can use every file, so its own success says nothing about a replica of another user. The
// checks in this file try the replica's files as that user.

// The package's systemd unit runs the files in packageFiles as packageUser.
const (
	packageFiles = "/etc/exchange"
	packageUser  = "exchange"
)

// UnreadableFiles reports the keys and certificates that root can read, but the replica's user
// cannot. Any other user finds such a file when it loads the certificates.
func UnreadableFiles(cfg *config.Config) []Check {
	u := owner.Of(cfg.Dir, cfg.ID)
	if os.Geteuid() != 0 || u.UID == 0 {
		return nil
	}
	g, r := &cfg.Gateway, &cfg.Replication
	return unreadable(u, "certificates", g.TLSKey, g.TLSCertificate, g.TLSClientAuthority, r.TLSKey, r.TLSCertificate,
		r.TLSAuthority)
}

// userChecks reports the configuration files and the data that the replica's user cannot use.
func userChecks(cfg *config.Config, file string) []Check {
	const name = "user"
	u := owner.Of(cfg.Dir, cfg.ID)
	if u.UID == 0 {
		return rootChecks(cfg, file, u)
	}
	if os.Geteuid() != 0 && os.Geteuid() != int(u.UID) {
		return []Check{{name, Warning, fmt.Sprintf("the rights of the replica's user %v were not tried", u),
			"run doctor as that user, or as root"}}
	}
	all := unreadable(u, name, append([]string{file}, cfg.Included()...)...)
	for _, path := range unusableData(cfg, u) {
		all = append(all, Check{name, Problem, fmt.Sprintf("the replica's user %v cannot use %s", u, path),
			"make it if it is missing, give it to that user (chown -R), and let that user enter the directories above it"})
	}
	if len(all) == 0 {
		return []Check{{name, OK, fmt.Sprintf("%v can read the configuration and write the data", u), ""}}
	}
	return all
}

// rootChecks warns if a new replica has a file for the package's unit, and a directory of root's.
func rootChecks(cfg *config.Config, file string, root owner.User) []Check {
	file, _ = filepath.Abs(file) // A relative path gives no warning.
	if _, err := user.Lookup(packageUser); err != nil || root.Started || filepath.Dir(file) != packageFiles {
		return nil
	}
	return []Check{{"user", Warning,
		fmt.Sprintf("%s does not belong to %s, the user of the systemd unit", cfg.Dir, packageUser),
		fmt.Sprintf("unless the replica runs as root, use: install -d -o %s %s", packageUser, shell.Path(cfg.Dir))}}
}

func unreadable(u owner.User, check string, paths ...string) (all []Check) {
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		if exists(path) && cannot(u, read, path) {
			all = append(all, Check{check, Problem, fmt.Sprintf("the replica's user %v cannot read %s", u, path),
				"make that user the file's owner, and let it enter the file's directory"})
		}
	}
	return all
}

// unusableData returns the replica's directories and files to which the user cannot write. Of the
// journal's files, it returns only the first.
func unusableData(cfg *config.Config, u owner.User) (paths []string) {
	dirs := []string{cfg.Dir, cfg.JournalDir()}
	if exists(cfg.Gateway.Rings) { // Otherwise systemd may make it.
		dirs = append(dirs, cfg.Gateway.Rings)
	}
	for _, dir := range dirs {
		if dir != "" && cannot(u, makeFiles, nearestExisting(dir)) {
			paths = append(paths, dir)
		}
	}
	if len(paths) > 0 {
		return paths
	}
	for _, kind := range replicafile.Kinds(replicafile.Writable) {
		paths = append(paths, firstUnusable(u, cfg.Path(kind))...)
	}
	if journal, err := filepath.EvalSymlinks(cfg.JournalDir()); err == nil && cfg.JournalDir() != "" {
		paths = append(paths, firstUnusable(u, journal)...)
	}
	return paths
}

// firstUnusable returns the first path in a tree to which the user cannot write, or none.
func firstUnusable(u owner.User, tree string) (found []string) {
	_ = filepath.Walk(tree, func(path string, info fs.FileInfo, _ error) error {
		if info == nil || info.Mode().Type() == fs.ModeSymlink {
			return nil
		}
		if info.Name() == "lost+found" {
			return filepath.SkipDir
		}
		action, bits := write, fs.FileMode(0o600)
		if info.IsDir() {
			action, bits = makeFiles, 0o700
		}
		isOwn := info.Sys().(*syscall.Stat_t).Uid == u.UID && info.Mode()&bits == bits
		if !isOwn && cannot(u, action, path) && exists(path) { // A running replica removes files.
			found = []string{path}
			return filepath.SkipAll
		}
		return nil
	})
	return found
}

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// nearestExisting returns a directory, or the one in which the replica would begin to make it.
func nearestExisting(dir string) string {
	for {
		if _, err := os.Stat(dir); !errors.Is(err, fs.ErrNotExist) || dir == filepath.Dir(dir) {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}

// The actions of cannot, as commands of the shell.
const (
	read      = `test -r "$1"`
	write     = read + ` && test -w "$1"`
	makeFiles = write + ` && test -x "$1"`
)

// cannot lets a process of the user try an action, so that links, directories and access lists
// count too. The caller is root or that user. It returns false if the process cannot start.
func cannot(u owner.User, action, path string) bool {
	try := exec.Command("/bin/sh", "-c", action, "sh", path)
	try.Env = []string{} // root's environment may have passwords
	if os.Geteuid() == 0 {
		try.SysProcAttr = &syscall.SysProcAttr{Credential: credentialOf(u)}
	}
	return errors.As(try.Run(), new(*exec.ExitError))
}

// credentialOf returns a user with the groups of its account.
func credentialOf(u owner.User) *syscall.Credential {
	c := &syscall.Credential{Uid: u.UID, Gid: u.GID}
	account, err := user.LookupId(fmt.Sprint(u.UID))
	if err != nil {
		return c
	}
	groups, _ := account.GroupIds() // after an error, only the account's own group counts
	for _, group := range append([]string{account.Gid}, groups...) {
		if id, err := strconv.ParseUint(group, 10, 32); err == nil {
			c.Groups = append(c.Groups, uint32(id))
			c.Gid = c.Groups[0]
		}
	}
	return c
}
