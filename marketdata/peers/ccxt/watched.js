// Holds what ccxt watches against what it fetches: orders, trades and balances, under a random flow
// with self-trade prevention, stops, auctions, cancelled and corrected trades, and changes of leader.
//   node watched.js DIR/cluster.json [SEED] [STEPS]
import assert from 'node:assert/strict';
import ccxt from 'ccxt';
import { admin, firms, pause, pick, subscribed, until } from './venue.js';

const seed = Number(process.argv[3] ?? 1), steps = Number(process.argv[4] ?? 400);
const name = `FLOW${seed}`, symbol = `${name}/USD`;
let state = seed;
const below = n => Math.floor((state = (Math.imul(state, 1664525) + 1013904223) >>> 0) / 2 ** 32 * n);
const oneOf = all => all[below(all.length)];
const price = () => (995 + below(11)) / 100;
const seen = { change: 0, stop: 0, auction: 0, cancel: 0, correction: 0, leader: 0 };

const clients = await firms(name), before = [];
const early = await clients[0].createOrder(symbol, 'limit', 'sell', 40, 10); // older than the subscription
for (const e of clients) {
  before.push(await e.fetchBalance());
  await subscribed(e, symbol);
  const handle = e.handleMessage;
  Object.values(e.clients)[0].onMessageCallback = (c, m) => { seen.change += m.type === 'change'; handle.call(e, c, m); };
}
await clients[1].createOrder(symbol, 'limit', 'buy', 1, 10);

// refusable lets the exchange refuse a random request. Any other error fails the test.
const refusable = request => request.catch(e => {
  if (!(e instanceof ccxt.ExchangeError || e instanceof ccxt.OnMaintenance || e.status === 409)) throw e;
});

// repeated repeats a request while the leader changes, or an auction is executed.
async function repeated(request) {
  for (;; await pause(20)) {
    try {
      return await request();
    } catch (e) {
      if (!(e instanceof ccxt.ExchangeNotAvailable && !(e instanceof ccxt.OnMaintenance) || e.status >= 502)) throw e;
    }
  }
}

async function enter(e, step) {
  const side = oneOf(['buy', 'sell']), type = below(6) ? 'limit' : 'market', size = 1 + below(9);
  const params = { clientOrderId: `o${step}`, stp: oneOf(['dc', 'dc', 'dc', 'co', 'cn', 'cb']) };
  const limit = type === 'limit' || below(2) ? price() : undefined; // a market order with a price has funds
  const kind = below(10);
  if (kind < 2) params.triggerPrice = price();
  else if (kind === 2 && type === 'limit') params.timeInForce = oneOf(['IOC', 'FOK', 'PO']);
  else if (kind === 3 && type === 'limit') params.max_floor = '1';
  const order = await refusable(repeated(() => e.createOrder(symbol, type, side, size, limit, params)));
  seen.stop += Boolean(order?.triggerPrice);
}

async function amend(e) {
  const trade = oneOf(await repeated(() => e.fetchMyTrades(symbol)));
  if (!trade) return;
  const corrects = below(2);
  const moved = below(2) ? { price: price() } : {}; // the orders' limits refuse most prices
  const parameters = { match: trade.id, ...corrects ? { ...moved, qty: 1, yes: true } : {} };
  const done = await refusable(repeated(() => admin(corrects ? 'trade/correct' : 'trade/cancel', parameters)));
  seen[corrects ? 'correction' : 'cancel'] += Boolean(done);
}

async function compare(e, i) {
  const watchedOrders = () => e.orders.hashmap[symbol];
  const last = await repeated(() => e.createOrder(symbol, 'limit', 'buy', 1, 0.01, { clientOrderId: `end${state}` }));
  await repeated(() => e.cancelOrder(last.id));
  await until(() => watchedOrders()[last.id]?.status === 'canceled');

  const fields = ['side', 'status', 'amount', 'filled', 'remaining'], orders = await e.fetchOrders(symbol);
  const known = orders.filter(o => watchedOrders()[o.id]);
  assert.equal(known.length, e.orders.length, 'ccxt has orders that do not exist');
  for (const o of orders.filter(o => o.id === early.id || o.id >= known[i ? 0 : 1].id)) {
    assert.deepEqual(pick(watchedOrders()[o.id], fields), pick(o, fields), `order ${JSON.stringify(o.info)}`);
  }

  // A cancelled trade stays in ccxt's list with the amount 0. That list has one entry for an id, so
  // a firm's trade with itself in an auction is left out.
  const fetched = await e.fetchMyTrades(symbol), alone = t => fetched.filter(other => other.id === t.id).length < 2;
  const rows = trades => trades.filter(t => t.amount && alone(t)).map(t => pick(t, ['id', 'order', 'side', 'price', 'amount']))
    .sort((a, b) => a.id - b.id);
  const watched = rows([...e.myTrades ?? []]);
  assert.deepEqual(watched, rows(fetched));

  const sum = (all, of) => all.reduce((total, t) => total + of(t), 0), bought = t => t.side === 'buy' ? t.amount : -t.amount;
  const now = await e.fetchBalance(), paid = sum(watched, t => bought(t) * t.price) + sum(fetched, t => t.fee.cost);
  assert.equal(now[name].total, before[i][name].total + sum(watched, bought));
  assert.equal(now.USD.total.toFixed(2), (before[i].USD.total - paid).toFixed(2));
}

const phase = word => refusable(repeated(() => admin('phase', { symbol: name, phase: word })));
for (let step = 1; step <= steps; step++) {
  const e = oneOf(clients), what = below(20);
  if (step % 100 === 40) await phase('call');
  else if (step % 100 === 60) seen.auction += Boolean(await phase('continuous'));
  else if (step % 100 === 80) seen.leader += Boolean(await refusable(repeated(() => admin('switchover'))));
  else if (what < 2) await amend(e);
  else if (what < 4) await refusable(repeated(() => e.cancelOrder(undefined, symbol, { clientOrderId: `o${step - below(20)}` })));
  else await enter(e, step);
  if (step % 25 === 0) for (const [i, e] of clients.entries()) await repeated(() => compare(e, i));
}
for (const [what, times] of Object.entries(seen)) assert.ok(times > 0, `the flow had no ${what}`);
console.log(`ok   seed ${seed}: watched and fetched agree after ${steps} steps with ${JSON.stringify(seen)}`);
process.exit(0);
