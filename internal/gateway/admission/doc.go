// Package admission limits the connections of each client address and of the whole process, so that
// one client cannot crowd out the others. A server checks the limits before it reads from a new
// connection. The error for a refused connection names the limit that was reached.
//
//	door := admission.New(admission.Limits{Connections: 2048, ConnectionsSetting: "gateway.max_connections_per_address"})
//	if why := door.Enter(address, now); why != nil {
//		admission.Refuse(conn, false, func([]byte) []byte { return text(why) })
//		return
//	}
//	defer door.Leave(address)
//
// NewListener wraps these calls in a net.Listener. An Opening keeps clients waiting while a demo
// builds its market.
package admission
