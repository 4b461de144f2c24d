package web

import (
	"cmp"
	"io"
	"maps"
	"time"

	"exchange/internal/apikey"
	"exchange/internal/fixedpoint"
	"exchange/internal/gateway/admission"
	"exchange/internal/rate"
	public "exchange/marketdata/web"

	"github.com/valyala/fasthttp"
)

const (
	// timestampWindow is how far a request's time may be from this replica's.
	timestampWindow = 30 * time.Second
	// strangersPerSecond bounds the barriers for requests without a known key.
	strangersPerSecond = 10
	// ratesKept is from how many keys on the limiters that have rested are forgotten.
	ratesKept = 1 << 14
)

// signed is what a client has sent to prove who it is, and what the signature covers.
type signed struct {
	key, passphrase, timestamp, signature string
	method, target, body                  string
	// private: the connection has TLS, or comes over loopback.
	private bool
}

// login is a key whose holder has signed, and the web session of its participant.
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

// bodyOf reads a request's body. The port bounds it too, unless the connection began with a request
// of an operator.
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

// mayLogIn tells whether a request's connection is fit for a passphrase.
func (g *Gateway) mayLogIn(s *signed) bool { return s.private || g.on.AllowPlain }

// authenticate checks a signature. Each request with the right passphrase counts against the key's
// rate, whatever else is wrong with it. One without does not: anybody may know a key's id.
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
	if session == 0 { // the key is being added or removed at this moment
		return login{}, errKey
	}
	return login{key, session}, nil
}

// findKey looks again behind a barrier before it refuses a key: that may have been added a moment
// ago, at a replica that is further.
func (g *Gateway) findKey(id string) (key *apikey.Key, bad *refusal) {
	keys := g.on.Directory.Keys()
	key = keys.Find(id)
	if key == nil && id != "" && g.on.Serving() && g.withinRate("", strangersPerSecond) {
		bad = g.passBarrier()
		key = keys.Find(id)
	}
	if key == nil {
		return nil, cmp.Or(bad, errKey)
	}
	return key, nil
}

// valid tells whether the key has not been removed.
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

// count passes the limiter with the given key to take, and stores the limiter that take returns.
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
