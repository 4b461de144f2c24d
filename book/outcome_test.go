package book

import (
	"testing"
	"unsafe"
)

// A streaming store to an address that is not a multiple of 32 ends the process.
func TestOutcomesAreAligned(t *testing.T) {
	for orders := range 1 << 10 { // beyond the allocator's largest class of sizes
		for range 4 {
			if at := uintptr(unsafe.Pointer(&newOutcomes(orders, outcomes{}).list[0])); at%32 != 0 {
				t.Fatalf("%d outcomes lie at %#x", orders, at)
			}
		}
	}
}
