package health

import (
	"encoding/json"
	"strings"
	"testing"
)

func TestANearlyUsedShareHasAWarning(t *testing.T) {
	all := healthy(3)
	err := json.Unmarshal([]byte(`{"limits": [
		{"name": "share of stop orders", "used": 81, "most": 100, "participant": "BROKER"},
		{"name": "share of trailing stops", "used": 80, "most": 100, "participant": "MAKER"}]}`), all[0].Status)
	got := textOf(Report(NewSurvey(all), false), Warning)
	if !strings.Contains(got, "BROKER has used 81 of 100, its share of stop orders") || strings.Contains(got, "MAKER") {
		t.Errorf("got %q, %v", got, err)
	}
}
