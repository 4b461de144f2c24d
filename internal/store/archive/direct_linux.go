package archive

import "syscall"

// directFlag makes writes bypass the page cache.
const directFlag = syscall.O_DIRECT
