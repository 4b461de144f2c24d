package doctor

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"os/user"
	"slices"
	"strconv"
	"syscall"

	"exchange/internal/config"
)

// UnreadableFiles reports the keys and certificates that root can read, but the replica's user
// cannot. Any other user finds such a file when it loads the certificates.
func UnreadableFiles(cfg *config.Config) (all []Check) {
	if os.Geteuid() != 0 {
		return nil
	}
	owner := replicaUser(cfg)
	if owner == nil || owner.Uid == 0 {
		return nil
	}
	g, r := &cfg.Gateway, &cfg.Replication
	paths := []string{g.TLSKey, g.TLSCertificate, g.TLSClientAuthority, r.TLSKey, r.TLSCertificate, r.TLSAuthority}
	slices.Sort(paths)
	for _, path := range slices.Compact(paths) {
		if _, err := os.Stat(path); err == nil && cannotRead(owner, path) {
			all = append(all, Check{"certificates", Problem,
				fmt.Sprintf("the replica's user (uid %d) cannot read %s", owner.Uid, path),
				"make that user the file's owner, and let it enter the file's directory"})
		}
	}
	return all
}

// replicaUser returns the user who has started the replica, or before the first start the owner of
// its directory. It returns nil if the directory is missing.
func replicaUser(cfg *config.Config) *syscall.Credential {
	var file syscall.Stat_t
	if syscall.Stat(incarnationFile(cfg.Dir, cfg.ID), &file) != nil && syscall.Stat(cfg.Dir, &file) != nil {
		return nil
	}
	owner := &syscall.Credential{Uid: file.Uid, Gid: file.Gid}
	account, err := user.LookupId(fmt.Sprint(file.Uid))
	if err != nil {
		return owner
	}
	groups, _ := account.GroupIds() // after an error, only the account's own group counts
	for _, group := range append([]string{account.Gid}, groups...) {
		if id, err := strconv.ParseUint(group, 10, 32); err == nil {
			owner.Groups = append(owner.Groups, uint32(id))
			owner.Gid = owner.Groups[0]
		}
	}
	return owner
}

// cannotRead lets a process of the user try the file, so that links, directories and access lists
// count too. It returns false if that process cannot start.
func cannotRead(owner *syscall.Credential, path string) bool {
	try := exec.Command("/bin/sh", "-c", `test -r "$1"`, "sh", path)
	try.Env = []string{} // root's environment may have passwords
	try.SysProcAttr = &syscall.SysProcAttr{Credential: owner}
	return errors.As(try.Run(), new(*exec.ExitError))
}
