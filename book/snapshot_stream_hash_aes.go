//go:build amd64 || arm64

package book

import "golang.org/x/sys/cpu"

var hasAES = cpu.X86.HasAES && cpu.X86.HasAVX || cpu.ARM64.HasAES

// rollAES is rollSoft with the processor's AES instructions. The time is already in h.
//
//go:noescape
func rollAES(h uint64, c *Command, events *Event, count int) uint64
