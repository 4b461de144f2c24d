package remote

import "exchange/internal/replicaapi"

// UseToken sets a member's token (config.Config.Token), which is the login at the port http.
func (c *Client) UseToken(token string) {
	c.changeOptions(func(o *replicaapi.Options) { o.Token = token })
}
