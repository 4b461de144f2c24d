// This program prints the last trade in XYZ1 and each new one over WebSocket, until Ctrl-C.
package main

import (
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"

	"github.com/fasthttp/websocket"
)

func main() {
	if len(os.Args) != 2 && len(os.Args) != 3 {
		log.Fatal("arguments: the HTTP address of any replica, and authority.pem for TLS")
	}
	url := "ws://" + os.Args[1] + "/ws"
	if len(os.Args) == 3 {
		url, websocket.DefaultDialer.TLSClientConfig = "wss://"+os.Args[1]+"/ws", trust(os.Args[2])
	}
	const request = `{"type":"subscribe","product_ids":["XYZ1-USD"],"channels":["matches"]`
	followDay(url, request+`}`)
	for {
		followDay(url, request+`,"from_sequence":0}`) // from the new day's first event
	}
}

// followDay prints trades, and returns when the next trading day begins.
func followDay(url, request string) {
	conn, _, err := websocket.DefaultDialer.Dial(url, nil)
	if err != nil {
		log.Fatal(err, "; a port with TLS needs authority.pem")
	}
	defer conn.Close()
	for err = conn.WriteMessage(websocket.TextMessage, []byte(request)); err == nil; {
		var m struct{ Type, Size, Price, Message, Reason string }
		err = conn.ReadJSON(&m)
		switch m.Type {
		case "match", "last_match":
			fmt.Printf("trade %s at %s\n", m.Size, m.Price)
		case "error":
			if m.Message == "the session of the feed is over" {
				return
			}
			log.Fatal(m.Message, ": ", m.Reason)
		}
	}
	log.Fatal(err)
}

// trust returns the settings for TLS with the cluster's authority.pem.
func trust(file string) *tls.Config {
	pem, err := os.ReadFile(file)
	if err != nil {
		log.Fatal(err)
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(pem)
	return &tls.Config{RootCAs: roots}
}
