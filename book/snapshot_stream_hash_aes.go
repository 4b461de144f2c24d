//go:build amd64 || arm64

package book

import "golang.org/x/sys/cpu"

var hasAES = cpu.X86.HasAES && cpu.X86.HasAVX || cpu.ARM64.HasAES

// rollAES computes the same value as rollSoft, with the processor's AES instructions. The caller
// must already have XORed the time into h.
//
//go:noescape
func rollAES(h uint64, c *Command, events *Event, count int) uint64
