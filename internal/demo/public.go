package demo

import (
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/url"
	"slices"
	"sync"
	"time"

	"exchange/internal/admin"
	"exchange/internal/demo/market"
	"exchange/internal/page"

	"github.com/valyala/fasthttp"
)

const (
	publicConnections = 4096
	publicPerAddress  = 1024 // a class may be behind one address
	// rankingLasts is how long one ranking is shown to all who ask.
	rankingLasts = time.Second
)

// marketPath answers with a marketState, at both pages.
const marketPath = page.Path + "market"

type marketState struct {
	// Resets counts the resets. A page that sees another count loads itself again.
	Resets  int64          `json:"resets"`
	Ranking *admin.Ranking `json:"ranking,omitempty"`
	// Profits has what each ranked firm of the market file has gained since its opening funds.
	Profits map[string]string `json:"profits,omitempty"`
}

// publicPage serves what everybody may see. It has no token, and none of the routes /demo/.
type publicPage struct {
	demo     *Demo
	listener net.Listener // nil: the demo serves only this host

	mu      sync.Mutex
	ranking *admin.Ranking
	profits map[string]string
	ranked  time.Time
}

func newPublicPage(d *Demo) (*publicPage, error) {
	p, address := &publicPage{demo: d}, d.Cluster().NetworkPage()
	if address == "" {
		return p, nil
	}
	certificate, err := d.Cluster().Certificate()
	if err != nil {
		return p, err
	}
	l, err := net.Listen("tcp", address)
	if err != nil {
		return p, fmt.Errorf("port in use: %w; choose others with --base-port", err)
	}
	p.listener = tls.NewListener(l, &tls.Config{Certificates: []tls.Certificate{certificate}})
	return p, nil
}

// PublicURL is the address of the page for other hosts; "": there is none.
func (d *Demo) PublicURL() string {
	if d.public.listener == nil {
		return ""
	}
	return "https://" + d.Cluster().NetworkPage() + "/"
}

func (p *publicPage) serve() {
	if p.listener == nil {
		return
	}
	s := &fasthttp.Server{Handler: p.handle, Name: "exchange demo", Concurrency: publicConnections,
		MaxConnsPerIP: publicPerAddress, ReadTimeout: pageTimeout, WriteTimeout: pageTimeout, IdleTimeout: pageTimeout,
		MaxRequestBodySize: pageBody, Logger: noLog{}}
	go func() { _ = s.Serve(p.listener) }() // until close
}

func (p *publicPage) close() {
	if p.listener != nil {
		p.listener.Close()
	}
}

func (p *publicPage) handle(c *fasthttp.RequestCtx) {
	if !p.answerMarket(c) && !page.Answer(c, p.describe) {
		fail(c, fasthttp.StatusNotFound, errors.New("not found: the page is at /, orders and market data at the replicas"))
	}
}

func (p *publicPage) describe() page.Cluster {
	d := page.Cluster{Name: "demo", Replicas: []page.Replica{}}
	for _, r := range slices.Backward(p.demo.Cluster().Describe().Replicas) {
		if r.HTTPTLS != "" {
			d.Replicas = append(d.Replicas, page.Replica{ID: r.ID, URL: "https://" + r.HTTPTLS})
		}
	}
	return d
}

// answerMarket returns false if the request is for something else. Without a leader the last
// ranking stays.
func (p *publicPage) answerMarket(c *fasthttp.RequestCtx) bool {
	if string(c.Path()) != marketPath || !c.IsGet() {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.demo.market.Demo.Ranking != "" && time.Since(p.ranked) > rankingLasts {
		if ranking, err := p.demo.rank(); err == nil {
			p.ranking, p.profits = ranking, profitsOf(p.demo.market.Firms, ranking)
		}
		p.ranked = time.Now()
	}
	give(c, marketState{p.demo.resets.Load(), p.ranking, p.profits}, nil)
	return true
}

func (d *Demo) rank() (*admin.Ranking, error) {
	answer, err := d.Cluster().Client().Perform(d.Cluster().HTTP(), admin.At("/v1/balances"),
		url.Values{admin.ValueInKey: {d.market.Demo.Ranking}})
	if err != nil {
		return nil, err
	}
	return answer.(*admin.Balances).Ranking, nil
}

// profitsOf returns the profits of the firms that are in a ranking, by their names.
func profitsOf(firms []market.Firm, ranking *admin.Ranking) map[string]string {
	values, profits := map[string]string{}, map[string]string{}
	for _, ranked := range ranking.Firms {
		values[ranked.Participant] = ranked.Value
	}
	for _, firm := range firms {
		funds := map[string]string{}
		for currency, amount := range firm.Funds {
			funds[currency] = market.Text(amount)
		}
		if value := values[firm.Name]; value != "" && len(funds) > 0 {
			profits[firm.Name] = ranking.Profit(value, funds)
		}
	}
	return profits
}

// checkRanking refuses a currency in which the page could show no ranking.
func (r *round) checkRanking() error {
	if r.market.Demo.Ranking == "" {
		return nil
	}
	if _, err := r.rank(); err != nil {
		return fmt.Errorf("the ranking of [demo]: %w", err)
	}
	return nil
}
