// Command smallbook is one of three replicas of a minimal order book, on 127.0.0.1. It uses only
// the exported API of consensus/replica, with the transport tcp. The leader serves one OUCH client.
// The book is a replica.Application (application.go), or a replica.Machine (machine.go). The
// comparison in the parent directory starts it.
package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"log"
	"net"
	"net/http"
	"path/filepath"
	"sync/atomic"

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
	asMachine := flag.Bool("machine", false, "run the book as a replica.Machine, with a command for each order")
	flag.Parse()
	address := func(ports, id int) string { return fmt.Sprintf("127.0.0.1:%d", *port+ports+id) }
	cfg.Journal = filepath.Join(cfg.Dir, "journal")
	cfg.Waits = func(why string) { log.Print(why) }
	for id := 1; id <= 3; id++ {
		member := replica.Member{ID: id, State: address(httpPorts, id), Replication: address(replicationPorts, id)}
		cfg.Members = append(cfg.Members, member)
	}

	clients, err := net.Listen("tcp", address(ouchPorts, cfg.ID))
	if err != nil {
		log.Fatal(err)
	}
	if *asMachine {
		log.Fatal(runMachine(cfg, clients))
	}
	log.Fatal(runApplication(cfg, clients))
}

func runMachine(cfg replica.Config, clients net.Listener) (err error) {
	m := &machine{book: newBook()}
	m.service, err = replica.OpenMachine(cfg, m)
	if err != nil {
		return err
	}
	go func() { log.Fatal(serveHTTP(cfg, m.service.Replica(), &m.trades)) }()
	go func() { log.Fatal(m.service.ServeClients(clients, replica.Refuse, m.serve)) }()
	return m.service.Run()
}

func runApplication(cfg replica.Config, clients net.Listener) (err error) {
	app := &application{book: newBook()}
	_ = app.awake.Open() // this needs root, and the replica also runs without it
	app.replica, err = replica.Open(cfg, app)
	if err != nil {
		return err
	}
	go func() { log.Fatal(serveHTTP(cfg, app.replica, &app.trades)) }()
	go func() { log.Fatal(app.serveClients(clients)) }()
	return app.replica.Run()
}

// serveClients passes each client that logs in to the loop. A follower closes the connection, and
// the client tries the next replica.
func (a *application) serveClients(listener net.Listener) error {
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

// serveHTTP answers the other replicas. Its status has those keys of the exchange's status that the
// comparison reads.
func serveHTTP(cfg replica.Config, r *replica.Replica, trades *atomic.Uint64) error {
	routes := http.NewServeMux()
	routes.Handle("/", r.Handler())
	routes.HandleFunc("GET /v1/status", func(w http.ResponseWriter, _ *http.Request) {
		s := r.Status()
		serving := s.State && (s.Current || s.Leader != s.ID)
		status := map[string]any{"leader": s.Leader, "voter": s.Voter, "serving": serving, "trades": trades.Load()}
		_ = json.NewEncoder(w).Encode(status) // this fails only if the client has gone
	})
	return http.ListenAndServe(cfg.Members[cfg.ID-1].State, routes)
}
