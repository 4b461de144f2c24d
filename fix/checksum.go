package fix

import "encoding/binary"

// vectorBytes is how many bytes an AVX2 instruction reads at once (vector_amd64.s).
const vectorBytes = 32

// checkSum returns the sum of all bytes, modulo 256.
func checkSum(b []byte) uint8 {
	if hasAVX2 && len(b) >= vectorBytes {
		return checkSumAVX2(&b[0], len(b))
	}
	return checkSumSoft(b)
}

// checkSumSoft is checkSum without vector instructions. It adds 8 bytes at a time into two
// variables. The variable all is the sum of the whole words. The variable even is the sum of only
// the bytes at even offsets, in four lanes of 16 bits. So the difference of the two has the sums of
// the bytes at odd offsets, also in four lanes. The last line adds up all lanes.
func checkSumSoft(b []byte) (sum uint8) {
	const lanes = 0x00ff00ff00ff00ff
	const atOnce = 1024 // few enough bytes that no lane overflows its 16 bits
	for ; len(b) > atOnce; b = b[atOnce:] {
		sum += checkSumSoft(b[:atOnce])
	}
	if len(b) < 8 {
		for _, c := range b {
			sum += c
		}
		return sum
	}
	le := binary.LittleEndian
	all := le.Uint64(b[len(b)-8:]) >> (64 - 8*uint(len(b)%8)) // the bytes after the last whole word
	even := all & lanes
	for ; len(b) >= 32; b = b[32:] {
		w, x, y, z := le.Uint64(b), le.Uint64(b[8:]), le.Uint64(b[16:]), le.Uint64(b[24:])
		all += w + x + y + z
		even += w&lanes + x&lanes + y&lanes + z&lanes
	}
	for ; len(b) >= 8; b = b[8:] {
		all += le.Uint64(b)
		even += le.Uint64(b) & lanes
	}
	return sum + uint8((even+(all-even)>>8)&lanes*0x0001000100010001>>48)
}
