import json
import signal
import subprocess
import tempfile
import unittest
import urllib.request


class Orders(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        directory = tempfile.TemporaryDirectory()
        cls.addClassCleanup(directory.cleanup)
        cls.at = ["--dir", directory.name]
        start = "exchange demo --market certification --replicas 1 --for 10m"
        demo = subprocess.Popen(start.split() + cls.at, stdout=subprocess.DEVNULL)
        cls.addClassCleanup(demo.wait)
        cls.addClassCleanup(demo.send_signal, signal.SIGINT)
        ready = subprocess.check_output(["exchange", "demo", "wait", "--json"] + cls.at)
        cls.market = json.loads(ready)  # addresses, passwords and keys

    def setUp(self):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        direct.open(self.market["page"] + "demo/reset", data=b"").close()  # a POST

    def enter(self, order):
        client = ["exchange", "client", "--json"] + self.at
        lines = subprocess.check_output(client, input=order, text=True).splitlines()
        return {event["event"]: event for event in map(json.loads, lines)}

    def test_market_order_is_filled(self):
        self.assertEqual(self.enter("sell CERT 100@market")["filled"]["last_price"], "90.00")

    def test_halted_instrument_rejects(self):
        self.assertIn("halted", self.enter("buy HALT 100@10.00")["rejected"]["reason"])


if __name__ == "__main__":
    unittest.main()
