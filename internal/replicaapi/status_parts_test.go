package replicaapi

import (
	"strings"
	"testing"
)

func TestAdviceSaysWhereAnExportFits(t *testing.T) {
	if got := ReferenceAdvice("a.toml"); !strings.Contains(got, "first [table]") {
		t.Error(got)
	}
}
