// This program prints an instrument's last trade and each new one over WebSocket, until Ctrl-C.
package main

import (
	"crypto/tls"
	"fmt"
	"log"
	"os"
	"strings"

	"exchange/connect"

	"github.com/fasthttp/websocket"
)

func main() {
	product, args := "XYZ1", os.Args[1:]
	if len(args) > 0 && !strings.Contains(args[0], ":") {
		product, args = args[0], args[1:]
	}
	if len(args) != 1 && len(args) != 2 {
		log.Fatal("arguments: a symbol (default: XYZ1), the HTTP address of any replica, and authority.pem for TLS")
	}
	address := strings.TrimSuffix(strings.TrimPrefix(args[0], "ws://"), "/ws") // as the demo prints it
	url := "ws://" + address + "/ws"
	if len(args) == 2 {
		url, websocket.DefaultDialer.TLSClientConfig = "wss://"+address+"/ws", trust(args[1])
	}
	if !strings.Contains(product, "-") { // A product id has the currency of the prices, like BTC-USD.
		product += "-USD"
	}
	request := `{"type":"subscribe","product_ids":["` + product + `"],"channels":["matches"]`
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
	config, err := connect.Trust(pem)
	if err != nil {
		log.Fatal(err)
	}
	return config
}
