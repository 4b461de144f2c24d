//go:build long

package play

import "testing"

func TestMoreGeneratedMarketsPlayTrue(t *testing.T) {
	for seed := range uint64(10) {
		checkFormats(t, 2+seed)
		checkRandomBot(t, 2+seed)
	}
}
