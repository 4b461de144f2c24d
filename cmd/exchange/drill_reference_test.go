package main

import (
	"encoding/json"
	"path/filepath"
	"testing"

	"exchange/internal/lab/drill"
)

// Three runs kill the leader during each kind of change once.
func TestReferenceDataDrill(t *testing.T) {
	t.Parallel()
	needShm(t)
	dir := filepath.Join(t.TempDir(), "cluster")
	out, errs, status := run(t, "", "drill", "reference-data", "--runs", "3", "--rate", "300", "--receivers", "--dir", dir, "--json")
	var report drill.Report
	if err := json.Unmarshal([]byte(out), &report); err != nil || status != 0 || report.Runs != 3 || report.Acknowledged == 0 {
		t.Fatalf("status %d, %v:\n%s%s", status, err, out, errs)
	}
}

// Four runs kill the leader at each moment of an auction once.
func TestAuctionDrill(t *testing.T) {
	t.Parallel()
	needShm(t)
	dir := filepath.Join(t.TempDir(), "cluster")
	out, errs, status := run(t, "", "drill", "auction-kill", "--runs", "4", "--rate", "100", "--dir", dir, "--json")
	var report drill.Report
	if err := json.Unmarshal([]byte(out), &report); err != nil || status != 0 || report.Auctions < 4 {
		t.Fatalf("status %d, %v:\n%s%s", status, err, out, errs)
	}
}
