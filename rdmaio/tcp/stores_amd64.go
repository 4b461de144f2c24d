//go:build !race

package tcp

// storesInOrder is true because on amd64 other processors see plain stores of aligned words whole
// and in order. So place need not use atomic stores, which take several times as long.
const storesInOrder = true
