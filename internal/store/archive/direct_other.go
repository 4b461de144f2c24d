//go:build !linux

package archive

// directFlag is 0, because this system has no flag for writes that bypass the page cache.
const directFlag = 0
