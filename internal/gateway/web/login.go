package web

import (
	"cmp"
	"io"
	"maps"
	"time"

	"exchange/internal/apikey"
	"exchange/internal/fixedpoint"
	"exchange/internal/gateway/admission"
	public "exchange/internal/marketdata/web"
	"exchange/internal/rate"

	"github.com/valyala/fasthttp"
)

const (
	// timestampWindow is how far a request's timestamp may differ from this replica's clock.
	timestampWindow = 30 * time.Second
	// unknownKeysPerSecond limits how often requests with an unknown API key can make the replica
	// catch up with the leader (see findKey).
	unknownKeysPerSecond = 10
	// ratesKept is the number of rate limiters at which the gateway begins to delete idle limiters.
	ratesKept = 1 << 14
)

// signed holds a request's credentials, and the parts of the request that its signature covers.
type signed struct {
	key, passphrase, timestamp, signature string
	method, target, body                  string
	// private is true if the connection uses TLS or comes from a loopback address.
	private bool
}

// login holds the API key of an authenticated client, and the session number of its participant.
type login struct {
	key     *apikey.Key
	session uint16
}

func signedRequest(c *fasthttp.RequestCtx, body string) *signed {
	header := func(name string) string { return string(c.Request.Header.Peek(name)) }
	return &signed{header("Cb-Access-Key"), header("Cb-Access-Passphrase"), header("Cb-Access-Timestamp"),
		header("Cb-Access-Sign"), string(c.Method()), string(c.RequestURI()), body,
		public.TLSState(c) != nil || admission.AddressOf(c.RemoteAddr()).IsLoopback()}
}

// bodyOf reads a request's body, up to public.MaxBody bytes. The HTTP server normally enforces that
// limit itself, but not on a connection that began with an operator's request.
func bodyOf(c *fasthttp.RequestCtx) (string, *refusal) {
	if !c.Request.IsBodyStream() {
		return string(c.Request.Body()), nil
	}
	body, err := io.ReadAll(io.LimitReader(c.RequestBodyStream(), public.MaxBody+1))
	if len(body) > public.MaxBody {
		return "", errBody
	} else if err != nil {
		return "", invalid("the body cannot be read: %v", err)
	}
	return string(body), nil
}

// mayLogIn reports whether credentials are accepted on the request's connection. The connection
// must use TLS or loopback, unless the operator allows plain connections.
func (g *Gateway) mayLogIn(s *signed) bool { return s.private || g.on.AllowPlain }

// authenticate checks a request's API key, passphrase, rate limit, signature and timestamp. A
// request counts against the key's rate limit only if its passphrase is right. Otherwise anybody
// who knows a key's id could use up that limit.
func (g *Gateway) authenticate(s *signed) (login, *refusal) {
	if !g.mayLogIn(s) {
		return login{}, errPlain
	}
	key, bad := g.findKey(s.key)
	if bad != nil {
		return login{}, bad
	}
	secret, right := key.Secret(s.passphrase)
	ms, status := fixedpoint.Parse([]byte(s.timestamp), 3)
	now := g.on.Wall() / int64(time.Millisecond)
	switch {
	case !right:
		return login{}, errPassphrase
	case !g.withinRate(key.ID, key.MaxRate) && !g.cancelsOverRate(s, key):
		return login{}, errRate
	case status > fixedpoint.Inexact:
		return login{}, errTimestamp
	case !s.signs(secret, s.target) && !s.signs(secret, asTyped.Replace(s.target)):
		return login{}, errSignature
	case max(ms-now, now-ms) > timestampWindow.Milliseconds():
		return login{}, errExpired
	}
	session := g.on.Directory.WebSession(key.Participant)
	if session == 0 {
		// The API key is being added or removed at this moment.
		return login{}, errKey
	}
	return login{key, session}, nil
}

// findKey looks up an API key. If the key is unknown, findKey catches up with the leader and looks
// again, because the key may just have been added through another replica.
func (g *Gateway) findKey(id string) (key *apikey.Key, bad *refusal) {
	keys := g.on.Directory.Keys()
	key = keys.Find(id)
	if key == nil && id != "" && g.on.Serving() && g.withinRate("", unknownKeysPerSecond) {
		bad = g.passBarrier()
		key = keys.Find(id)
	}
	if key == nil {
		return nil, cmp.Or(bad, errKey)
	}
	return key, nil
}

// valid reports whether the client's API key still exists.
func (g *Gateway) valid(l login) bool { return g.on.Directory.Keys().Find(l.key.ID) == l.key }

func (g *Gateway) withinRate(key string, perSecond int) bool {
	return perSecond == 0 ||
		g.count(key, func(l rate.Limiter, now int64) (rate.Limiter, bool) {
			within := l.Take(now, 1, perSecond, perSecond)
			return l, within
		})
}

// cancelsOverRate reports whether a request above its key's rate is a cancel, and is within the
// extra allowance for cancels.
func (g *Gateway) cancelsOverRate(s *signed, key *apikey.Key) bool {
	return s.method == fasthttp.MethodDelete && key.Trade &&
		g.count("cancels of "+key.ID, func(l rate.Limiter, now int64) (rate.Limiter, bool) {
			within := l.TakeExtra(now, key.MaxRate)
			return l, within
		})
}

// count calls take with the rate limiter that is stored under the given key, and saves the updated
// limiter. It reports whether take has allowed the request.
func (g *Gateway) count(key string, take func(l rate.Limiter, now int64) (rate.Limiter, bool)) bool {
	g.limiting.Lock()
	defer g.limiting.Unlock()
	now := g.on.Monotonic()
	limiter, known := g.rates[key]
	if !known && len(g.rates) >= ratesKept {
		maps.DeleteFunc(g.rates, func(_ string, l rate.Limiter) bool { return l.Rested(now) })
	}
	limiter, within := take(limiter, now)
	g.rates[key] = limiter
	return within
}
