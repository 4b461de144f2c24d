// Command smallbook is one of three replicas of a minimal order book, on 127.0.0.1. It uses only
// the exported API of consensus/replica, with the transport tcp. The leader serves one OUCH client.
// The comparison in the parent directory starts it.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"path/filepath"

	"exchange/consensus/replica"
)

// A replica's ports are -port, plus one of these offsets, plus its id.
const (
	ouchPorts        = 0
	httpPorts        = 10
	replicationPorts = 20
)

func main() {
	cfg := replica.Config{Cluster: "smallbook", Provider: replica.Provider{Name: "tcp"}, Realtime: true}
	port := flag.Int("port", 27400, "OUCH is at port+id, HTTP at port+10+id, and replication at port+20+id")
	flag.IntVar(&cfg.ID, "id", 1, "this replica, 1 to 3")
	flag.StringVar(&cfg.Dir, "dir", "", "this replica's directory")
	flag.StringVar(&cfg.Durability, "durability", replica.DurabilityMemory, "memory or disk")
	flag.StringVar(&cfg.Spin, "spin", replica.SpinAdaptive, "adaptive, busy or park")
	flag.DurationVar(&cfg.SuspectAfter, "suspect-after", 0, "how soon a stalled leader is replaced")
	flag.BoolVar(&cfg.Found, "found", false, "bootstrap a new cluster")
	flag.Parse()
	address := func(ports, id int) string { return fmt.Sprintf("127.0.0.1:%d", *port+ports+id) }
	cfg.Journal = filepath.Join(cfg.Dir, "journal")
	cfg.Waits = func(why string) { log.Print(why) }
	for id := 1; id <= 3; id++ {
		member := replica.Member{ID: id, State: address(httpPorts, id), Replication: address(replicationPorts, id)}
		cfg.Members = append(cfg.Members, member)
	}

	app := &application{book: newBook()}
	_ = app.awake.Open() // this needs root, and the replica also runs without it
	var err error
	app.replica, err = replica.Open(cfg, app)
	if err != nil {
		log.Fatal(err)
	}
	routes := http.NewServeMux()
	routes.Handle("/", app.replica.Handler())
	routes.HandleFunc("GET /v1/status", app.serveStatus)
	go func() { log.Fatal(http.ListenAndServe(address(httpPorts, cfg.ID), routes)) }()
	go func() { log.Fatal(app.serveClients(address(ouchPorts, cfg.ID))) }()
	log.Fatal(app.replica.Run())
}

// serveClients passes each client that logs in to the loop. A follower closes the connection, and
// the client tries the next replica.
func (a *application) serveClients(address string) error {
	listener, err := net.Listen("tcp", address)
	if err != nil {
		return err
	}
	for {
		conn, err := listener.Accept()
		if err != nil {
			return err
		}
		c, err := logIn(conn.(*net.TCPConn), a.replica.Wake)
		if err != nil {
			log.Print("login failed: ", err)
			continue
		}
		admitted := false
		a.replica.Do(func() { admitted = a.admit(c) })
		if !admitted {
			c.close()
		}
	}
}

// serveStatus answers with those keys of the exchange's status that the comparison reads.
func (a *application) serveStatus(w http.ResponseWriter, _ *http.Request) {
	s := a.replica.Status()
	serving := s.State && (s.Current || s.Leader != s.ID)
	status := map[string]any{"leader": s.Leader, "voter": s.Voter, "serving": serving, "trades": a.trades.Load()}
	_ = json.NewEncoder(w).Encode(status) // this fails only if the client has gone
}
