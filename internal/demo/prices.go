package demo

import (
	"crypto/hmac"
	"crypto/rand"
	"crypto/sha256"
	"encoding/binary"
	"fmt"
)

// flowSeed returns the seed of one of the round's generated flows.
func (r *round) flowSeed(index int) uint64 {
	var earlierTrades uint64
	if r.cluster.Lasts() {
		survey := r.cluster.Client().Look(r.cluster.HTTP(), false)
		for _, status := range survey.Answers() {
			earlierTrades = max(earlierTrades, status.Trades)
		}
	}
	shared := r.market.Demo.Ranking != "" || r.cluster.NetworkPage() != ""
	return seedOfFlow(r.market.Demo.Seed, shared, index, earlierTrades)
}

// seedOfFlow derives a flow's seed from the market file's. A market is shared if its firms compete,
// or trade from other hosts. Without a seed, such a market gets new prices in each round, because
// anybody can run the same file at home. Any other market repeats its prices, as tests need.
//
// The count of earlier trades keeps a market that continues from playing its first lesson again.
func seedOfFlow(fileSeed string, shared bool, index int, earlierTrades uint64) uint64 {
	if fileSeed == "" && shared {
		fileSeed = rand.Text()
	}
	mac := hmac.New(sha256.New, []byte(fileSeed))
	fmt.Fprintf(mac, "flow %d after %d trades", index, earlierTrades)
	return binary.LittleEndian.Uint64(mac.Sum(nil))
}
