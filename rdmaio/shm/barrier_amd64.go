//go:build linux

package shm

import "sync/atomic"

// barrier is a full memory barrier: earlier stores become visible before any later load. The
// argument is a scratch word that no other thread uses.
func barrier(word *uint32) { atomic.SwapUint32(word, 0) }

// orderLoads keeps earlier loads before later loads. It is empty because amd64 never reorders
// loads.
func orderLoads() {}
