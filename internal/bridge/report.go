package bridge

import (
	"context"
	"fmt"
	"time"

	"exchange/internal/replicaapi"
	"exchange/internal/wait"

	"github.com/valyala/fasthttp"
)

// reportEvery is how often a bridge tells the cluster how far its stream is complete.
const reportEvery = time.Second

// contact is a replica of the right cluster, with the client whose login it has accepted.
type contact struct {
	address string
	client  *replicaapi.Client
}

// keepReporting runs beside the publisher, so that the cluster can tell a bridge that waits for
// NATS from a dead one. It begins when the stream has taken the first entries, so a start with
// wrong flags leaves no alarm behind.
func (b *bridge) keepReporting(ctx context.Context) {
	for wait.Sleep(ctx, reportEvery) == nil {
		published := b.published.Load()
		if published == 0 {
			continue
		}
		if err := b.source.contact.Load().report(b.Stream, published); err != nil && ctx.Err() == nil {
			b.notices.trouble("the bridge cannot report its progress for exchange status: %v; trying again", err)
		}
	}
}

func (c *contact) report(stream string, published int64) error {
	q := fasthttp.AcquireRequest()
	defer fasthttp.ReleaseRequest(q)
	q.SetRequestURI(replicaapi.URL(c.address) + replicaapi.BridgePath)
	q.Header.Set(replicaapi.PublishedHeader, fmt.Sprint(stream, " ", published))
	answer, err := c.client.Send(q, answerTimeout)
	if err != nil {
		return err
	}
	if answer.StatusCode() != fasthttp.StatusOK {
		return fmt.Errorf("%s: %s", c.address, answer.Body())
	}
	return nil
}
