//go:build long

package testnet

// Long tells whether the tests were built with the tag long.
const Long = true
