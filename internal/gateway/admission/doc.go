// Package admission bounds what one address may open at a port, and how many connections a process
// may have, so that no client takes the place of others. It is asked before anything is read or
// allocated for a connection. A client that is refused learns which limit it has reached.
//
//	door := admission.New(admission.Limits{Connections: 2048, ConnectionsSetting: "gateway.max_connections_per_address"})
//	if why := door.Enter(address, now); why != nil {
//		admission.Refuse(conn, false, func([]byte) []byte { return text(why) })
//		return
//	}
//	defer door.Leave(address)
//
// NewListener does the same for servers that accept connections themselves. An Opening keeps all
// clients waiting while a demo builds its market.
package admission
