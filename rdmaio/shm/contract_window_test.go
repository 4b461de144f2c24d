//go:build long && linux && (amd64 || arm64)

package shm

import (
	"testing"
)

// TestContractThroughAWindow is the same for regions twice as long as the window on them, which is
// moved page by page.
func TestContractThroughAWindow(t *testing.T) { runContract(t, windowParts*pageSize, 2) }
