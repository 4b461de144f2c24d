// A bot on unmodified ccxt for `exchange demo --market sandbox`. Each second it buys a little
// bitcoin if the price has fallen, and otherwise sells some.
//   node sandbox.mjs [URL OF THE DEMO'S PAGE] [ROUNDS]
import ccxt from 'ccxt';

const page = process.argv[2] ?? 'http://127.0.0.1:9100/', rounds = Number(process.argv[3] ?? 30);
const market = await (await fetch(new URL('/demo/ready', page))).json();
const [{ key, secret, passphrase }] = market.api_keys, symbol = 'BTC/USD';

// ccxt's URLs are Coinbase's by default.
const exchange = new ccxt.coinbaseexchange({ apiKey: key, secret, password: passphrase });
const url = `http://${market.replicas.at(-1).http}`;
exchange.urls.api = { public: url, private: url };

let before = Infinity;
for (let round = 1; round <= rounds; round++) {
  const { bids, asks } = await exchange.fetchOrderBook(symbol);
  const middle = (bids[0][0] + asks[0][0]) / 2, side = middle < before ? 'buy' : 'sell';
  const order = await exchange.createOrder(symbol, 'market', side, 0.01);
  if (order.filled !== 0.01) throw new Error(`order ${order.id} is ${order.status}, with ${order.filled} filled`);
  console.log(`middle ${middle.toFixed(2)}: ${side} ${order.filled} for ${order.cost} USD`);
  before = middle;
  await exchange.sleep(1000);
}
const { total } = await exchange.fetchBalance();
console.log(`the bot has ${total.BTC} BTC and ${total.USD} USD`);
