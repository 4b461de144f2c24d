package admin

import (
	"testing"

	"exchange/book"
)

func TestAnOlderClusterRefusesTheSettingsOfMakers(t *testing.T) {
	const session = "session/add?name=MM&participant=F&password_hash=&"
	expectAnswers(t, emptyMarket(book.SafeVersion-1), [][2]string{
		{"participant/add?name=F&rest_protection_window=1s&rest_protection_qty=5",
			"participant F: market maker protection needs cluster version 20"},
		{"participant/add?name=F", "1 change made"},
		{session + "protection_window=1s&protection_qty=5", "session MM>EXCHANGE: market maker protection needs"},
		{session + "self_trade=cancel-oldest", "self_trade needs cluster version 20"},
		{session + "cancel_on_disconnect=true&cancel_grace=0s", "cancel_grace 0s needs cluster version 20"},
		{"session/list", "there are no sessions"},
	})
}
