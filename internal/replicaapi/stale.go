package replicaapi

// StaleHeader marks the answer to an operator's read that may lack acknowledged writes. Its value
// is the reason.
const StaleHeader = "Exchange-Stale"
