package main

import (
	"errors"
	"fmt"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/reference"
	"exchange/internal/remote"
)

// rolloutTimeout bounds the wait for a cluster whose replicas are being restarted.
const rolloutTimeout = 10 * time.Minute

// awaitRollout waits until the cluster can take a file with the setting rolled_out, which is
// applied during the rolling restart. A leader of release 2.0.0 would take that file for the whole
// market, and remove what commands have added. Any other file needs no wait.
func awaitRollout(api *remote.Client, addresses map[int]string, text string) error {
	file, err := reference.Parse(admin.FileName, []byte(text))
	if err != nil || !file.RolledOut {
		return nil // The leader reports what is wrong with the file.
	}
	said := ""
	for end := time.Now().Add(rolloutTimeout); ; time.Sleep(time.Second) {
		obstacle := rolloutObstacle(api.Look(addresses, false))
		if obstacle == nil {
			return nil
		}
		if time.Now().After(end) {
			return fmt.Errorf("nothing was changed, because %w; see exchange status, and try again "+
				"when the update has ended", obstacle)
		}
		if obstacle.Error() != said {
			said = obstacle.Error()
			onStandardError("waiting, because " + said)
		}
	}
}

// rolloutObstacle says why the cluster cannot take a rolled-out file now, or returns nil.
func rolloutObstacle(survey remote.Survey) error {
	obstacle := errors.New("no leader answers")
	for id, s := range survey.Answers() {
		if s.Build.ClusterVersion < book.EquityVersion {
			return fmt.Errorf("replica %d still runs an older program", id)
		}
		if s.Leader != 0 {
			obstacle = nil
		}
	}
	return obstacle
}
