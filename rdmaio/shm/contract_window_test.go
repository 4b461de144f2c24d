//go:build long && linux && (amd64 || arm64)

package shm

import (
	"testing"
)

// TestContractThroughAWindow runs the contract suite while only a window of 8 pages of a region is
// writable. The window moves one page at a time. With 4 KiB pages, the suite's regions are twice as
// long as the window.
func TestContractThroughAWindow(t *testing.T) { runContract(t, windowParts*pageSize, 2) }
