// A small trading bot on unmodified ccxt. It sells with the demo's first key and buys with the
// second, one share at a time, and goes on at the next replica when a request fails.
//   node bot.mjs DIR/cluster.json [ROUNDS]
// For a cluster with TLS, NODE_EXTRA_CA_CERTS must name its authority.pem.
import { randomUUID } from 'node:crypto';
import { readFileSync } from 'node:fs';
import ccxt from 'ccxt';

const cluster = JSON.parse(readFileSync(process.argv[2]));
const rounds = Number(process.argv[3] ?? 100), symbol = 'XYZ2/USD';
const [seller, buyer] = cluster.api_keys.map(k =>
  new ccxt.coinbaseexchange({ apiKey: k.key, secret: k.secret, password: k.passphrase }));

// ccxt has one URL, which is Coinbase's by default.
let replica = Math.max(cluster.replicas.findIndex(r => r.id === cluster.leader), 0);
function connect() {
  const { http, http_tls } = cluster.replicas[replica];
  const url = http ? `http://${http}` : `https://${http_tls}`;
  for (const exchange of [seller, buyer]) exchange.urls.api = { public: url, private: url };
}
connect();

// A NetworkError leaves open whether the request was executed. Any other error is a refusal.
async function repeat(request) {
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof ccxt.NetworkError)) throw error;
      replica = (replica + 1) % cluster.replicas.length;
      console.log(`${error.name}: going on at replica ${cluster.replicas[replica].id}`);
      connect();
    }
  }
}

// Each repetition has the same clientOrderId, so the exchange makes one order.
function order(exchange, side) {
  const clientOrderId = randomUUID();
  return repeat(() => exchange.createOrder(symbol, 'limit', side, 1, 10, { clientOrderId }));
}

const shares = async () => (await repeat(() => buyer.fetchBalance())).XYZ2.total;
const before = await shares();
for (let round = 1; round <= rounds; round++) {
  await order(seller, 'sell');
  const { id, status } = await order(buyer, 'buy');
  console.log(`round ${round}: order ${id} is ${status}`);
}
const bought = await shares() - before;
console.log(`${rounds} orders have bought ${bought} shares`);
process.exit(bought === rounds ? 0 : 1);
