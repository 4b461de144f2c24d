package daemon

import "golang.org/x/sys/unix"

// refuseLargePages keeps the whole process in small pages. With large pages, each table of each
// market takes 2 MiB or more as soon as it has one item. The tables notice the refusal, and then
// take no page in advance either. If the call fails, the replica only needs more memory.
func refuseLargePages() { _ = unix.Prctl(unix.PR_SET_THP_DISABLE, 1, 0, 0, 0) }
