//go:build linux

package shm

// orderStores makes earlier stores visible before any later store.
func orderStores() { barrierAll() }

// barrier is a full memory barrier: earlier stores become visible before any later load.
func barrier(*uint32) { barrierAll() }

// orderLoads keeps earlier loads before later loads.
func orderLoads() { barrierAll() }

// barrierAll executes DMB ISH, a full memory barrier.
func barrierAll()
