package testnet

// Share returns how many of its seeds or rounds a random test plays: all of them with the tag long,
// and otherwise a tenth, rounded up.
func Share[N ~int | ~int64 | ~uint64](all N) N {
	if Long {
		return all
	}
	return (all + 9) / 10
}
