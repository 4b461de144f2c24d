package remote

import (
	"errors"
	"maps"
	"net/url"
	"slices"
	"time"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/failure"
	"exchange/internal/replicaapi"
)

// A leader of release 1.5.0 refuses the parameter yes in these operations. Those in
// uncheckedByOlderLeaders can destroy something there, and it asks for no yes. The others
// need a yes only at a newer leader.
var (
	uncheckedByOlderLeaders = []string{"end-day", "trade correct", "member remove", "member move"}
	unaskedByOlderLeaders   = []string{"deposit", "transfer", "require-cover", "member add"}
)

// requestFor returns the request to send to a leader. During an upgrade, the leader may not check
// whether the operation needs a yes. The operation then always needs one. The leader is nil
// only for a read.
func requestFor(leader *replicaapi.Status, o *admin.Operation, request url.Values) (url.Values, error) {
	// A leader of release 1.5.0 takes a grace of 0s for "not set", and would report success.
	grace, err := time.ParseDuration(request.Get("cancel_grace"))
	if err == nil && grace == 0 && !o.ReadOnly && leader.Build.ClusterVersion < book.SafeVersion {
		return nil, errors.New("the leader runs an older program, which ignores a cancel grace of 0s; " +
			"finish the upgrade of all replicas first, or use 1ms")
	}
	unchecked := slices.Contains(uncheckedByOlderLeaders, o.Name)
	differs := unchecked || slices.Contains(unaskedByOlderLeaders, o.Name)
	if !differs || leader.Build.ClusterVersion >= book.SafeVersion {
		return request, nil
	}
	if unchecked && request.Get(admin.YesKey) != "true" && request.Get("dry_run") != "true" {
		return nil, failure.NeedsYes("the leader runs an older program, which does not check what " + o.Name +
			" would destroy")
	}
	request = maps.Clone(request)
	request.Del(admin.YesKey)
	return request, nil
}
