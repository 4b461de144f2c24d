package rest

import (
	"context"
	"maps"
	"net/url"
	"time"
)

// NewOrder is the body of POST /orders. Numbers are decimals as text.
type NewOrder struct {
	ProductID   string `json:"product_id"`
	Side        string `json:"side"`
	Type        string `json:"type,omitempty"`
	Price       string `json:"price,omitempty"`
	Size        string `json:"size,omitempty"`
	Funds       string `json:"funds,omitempty"`
	StopPrice   string `json:"stop_price,omitempty"`
	MaxFloor    string `json:"max_floor,omitempty"`
	TimeInForce string `json:"time_in_force,omitempty"`
	PostOnly    bool   `json:"post_only,omitempty"`
	STP         string `json:"stp,omitempty"`
	ClientOID   string `json:"client_oid,omitempty"`
	Account     string `json:"account,omitempty"`
}

// Amendment is the body of PATCH /orders/{id}. An empty term stays as it is.
type Amendment struct {
	RequestID string `json:"request_id"`
	Price     string `json:"price,omitempty"`
	Size      string `json:"size,omitempty"`
	StopPrice string `json:"stop_price,omitempty"`
}

// Order is an order as the exchange has it.
type Order struct {
	NewOrder
	ID            string    `json:"id"`
	CreatedAt     time.Time `json:"created_at"`
	FilledSize    string    `json:"filled_size"`
	ExecutedValue string    `json:"executed_value"`
	Status        string    `json:"status"`
	DoneReason    string    `json:"done_reason"`
	CancelReason  string    `json:"cancel_reason"`
}

// Fill is one side of a trade. Its TradeID is the feed's match number.
type Fill struct {
	TradeID   uint64    `json:"trade_id"`
	OrderID   string    `json:"order_id"`
	ProductID string    `json:"product_id"`
	Side      string    `json:"side"`
	Price     string    `json:"price"`
	Size      string    `json:"size"`
	Liquidity string    `json:"liquidity"`
	CreatedAt time.Time `json:"created_at"`
}

// Account is the balance in one currency.
type Account struct {
	Currency  string `json:"currency"`
	Balance   string `json:"balance"`
	Hold      string `json:"hold"`
	Available string `json:"available"`
}

func call[T any](ctx context.Context, c *Client, method, target string, body any) (answer T, err error) {
	_, err = c.Do(ctx, method, target, body, &answer)
	return answer, err
}

// Create enters an order. One without a ClientOID gets a random one, so that it can be repeated.
func (c *Client) Create(ctx context.Context, o NewOrder) (Order, error) {
	if o.ClientOID == "" {
		o.ClientOID = newID()
	}
	return call[Order](ctx, c, "POST", "/orders", o)
}

// Order gets an order by its id, or by "client:" and its client_oid.
func (c *Client) Order(ctx context.Context, id string) (Order, error) {
	return call[Order](ctx, c, "GET", "/orders/"+url.PathEscape(id), nil)
}

// Amend changes an order that is named as for Order. An amendment without a RequestID gets a random
// one, so that it can be repeated.
func (c *Client) Amend(ctx context.Context, id string, a Amendment) (Order, error) {
	if a.RequestID == "" {
		a.RequestID = newID()
	}
	return call[Order](ctx, c, "PATCH", "/orders/"+url.PathEscape(id), a)
}

// ResetProtection ends the freeze of market maker protection, and clears its count.
func (c *Client) ResetProtection(ctx context.Context) error {
	_, err := call[struct{}](ctx, c, "POST", "/reset-protection", nil)
	return err
}

// Cancel cancels an order that is named as for Order. If the request had to be repeated, the error
// "Order already done" may be the effect of its first try.
func (c *Client) Cancel(ctx context.Context, id string) error {
	_, err := call[string](ctx, c, "DELETE", "/orders/"+url.PathEscape(id), nil)
	return err
}

// CancelAll cancels the open orders of a product, or with "" all, and returns their ids.
func (c *Client) CancelAll(ctx context.Context, product string) ([]string, error) {
	if product == "" {
		return call[[]string](ctx, c, "DELETE", "/orders", nil)
	}
	return call[[]string](ctx, c, "DELETE", "/orders?product_id="+url.QueryEscape(product), nil)
}

// Orders and Fills read all pages of a list, the newest item first. The query may be nil.
func (c *Client) Orders(ctx context.Context, query url.Values) ([]Order, error) {
	return allPages[Order](ctx, c, "/orders", query)
}

func (c *Client) Fills(ctx context.Context, query url.Values) ([]Fill, error) {
	return allPages[Fill](ctx, c, "/fills", query)
}

func allPages[T any](ctx context.Context, c *Client, path string, filter url.Values) (all []T, err error) {
	query := url.Values{"limit": {"1000"}}
	maps.Copy(query, filter)
	for {
		var page []T
		header, err := c.Do(ctx, "GET", path+"?"+query.Encode(), nil, &page)
		if err != nil || len(page) == 0 {
			return all, err
		}
		all = append(all, page...)
		query.Set("after", header.Get("CB-AFTER"))
	}
}

// Accounts gets the participant's balances.
func (c *Client) Accounts(ctx context.Context) ([]Account, error) {
	return call[[]Account](ctx, c, "GET", "/accounts", nil)
}
