package remote

import (
	"maps"
	"net/url"
	"slices"

	"exchange/book"
	"exchange/internal/admin"
	"exchange/internal/failure"
	"exchange/internal/replicaapi"
)

// uncheckedByOlderLeaders has the operations for which a leader of release 1.5.0 or earlier asks
// for no yes, whatever they destroy. Such a leader also refuses the parameter.
var uncheckedByOlderLeaders = []string{"end-day", "trade correct", "member remove", "member move"}

// requestFor returns the request to send to a leader. During an upgrade, the leader may not check
// whether the operation needs a yes. The operation then always needs one.
func requestFor(leader *replicaapi.Status, o *admin.Operation, request url.Values) (url.Values, error) {
	if !slices.Contains(uncheckedByOlderLeaders, o.Name) || leader.Build.Behaviour >= book.SafeBehaviour {
		return request, nil
	}
	if request.Get(admin.YesKey) != "true" && request.Get("dry_run") != "true" {
		return nil, failure.NeedsYes("the leader runs an older program, which does not check what " + o.Name +
			" would destroy")
	}
	request = maps.Clone(request)
	request.Del(admin.YesKey)
	return request, nil
}
