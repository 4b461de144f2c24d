//go:build !amd64 || purego

package fix

const hasAVX2 = false

func checkSumAVX2(*byte, int) uint8            { panic("fix: no AVX2 instructions") }
func matchAVX2(*filled, *piece, int, int) bool { panic("fix: no AVX2 instructions") }
func restoreFieldAVX2(*byte) int               { panic("fix: no AVX2 instructions") }
