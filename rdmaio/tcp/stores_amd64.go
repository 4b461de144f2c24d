//go:build !race

package tcp

// storesInOrder is true on amd64, where a plain store of an aligned word is never torn, and other
// processors see such stores in order. So the function "place", which copies a WRITE into a region,
// need not use atomic stores. They take several times as long.
const storesInOrder = true
