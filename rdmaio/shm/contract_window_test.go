//go:build long && linux && (amd64 || arm64)

package shm

import (
	"testing"
)

// TestContractThroughAWindow runs the contract suite with a window of 8 pages, which moves one page
// at a time. With 4 KiB pages, the suite's regions are twice as long as the window.
func TestContractThroughAWindow(t *testing.T) { runContract(t, windowParts*pageSize, 2) }
