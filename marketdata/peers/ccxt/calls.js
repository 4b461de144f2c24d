// Calls every method that ccxt's `has` claims for Coinbase Exchange, in REST and Pro. Each must give
// the right answer, or an error that a bot does not retry.
//   node calls.js DIR/cluster.json
import assert from 'node:assert/strict';
import ccxt from 'ccxt';
import { firms, like, newID, pause, subscribed, until } from './venue.js';

const symbol = 'CALLS/USD', [e, other] = await firms('CALLS');
e.userAgent = 'my-bot/1.0'; // many bots set their own
const ids = all => all.map(item => item.id);
const notOffered = call => assert.rejects(call, error => error.constructor === ccxt.ExchangeError && /not offered/.test(error.message));
const trade = async (size = 1) => {
  await other.createOrder(symbol, 'limit', 'sell', size, 10, { max_floor: '1', ...newID() });
  return e.createOrder(symbol, 'limit', 'buy', size, 10, newID());
};

// entered checks a new order, and cancels it if it is open.
async function entered(call, want) {
  const order = await call;
  like(order, want);
  if (order.status === 'open') await e.cancelOrder(order.id);
}

// marketOrder lets the other firm take the other side of a market order of 2.
async function marketOrder(side, call) {
  await other.createOrder(symbol, 'limit', side === 'buy' ? 'sell' : 'buy', 2, 10, newID());
  await entered(call(), { side, type: 'market', status: 'closed', filled: 2, average: 10 });
}

// watching trades until a call of Pro has its answer.
async function watching(call) {
  let answer, failure;
  call.then(a => { answer = a; }, error => { failure = error; });
  await until(async () => await trade() && (answer || failure));
  return failure ? Promise.reject(failure) : answer;
}

// walked reads a list with the loop of ccxt's manual, and compares the items with those of one call.
async function walked(fetch, name, limit) {
  const found = [];
  for (let page, since = 0; (page = await e[fetch](name, since, limit)).length; since = page.at(-1).timestamp + 1) {
    found.push(...page);
  }
  assert.deepEqual(ids(found).sort(), ids(await e[fetch](name)).sort(), `${fetch} in pages of ${limit}`);
}

// In ccxt 4.5.92 three calls wait under a symbol, and its handlers answer under a product's id. So
// they never return, at any server. Their subscriptions hold, and fill ccxt's lists.
async function filling(call, list) {
  const last = () => list()?.at(-1)?.id, was = last();
  call.catch(error => assert.fail(error));
  await until(async () => await trade() && last() !== was);
}

await subscribed(e, symbol);
const first = await trade(3), resting = await e.createOrder(symbol, 'limit', 'buy', 5, 9);
await other.createOrder(symbol, 'limit', 'sell', 7, 11);
await until(async () => (await e.fetchOrderBook(symbol)).asks[0]?.[0] === 11);
const limit = { type: 'limit', status: 'open', amount: 1 }, transfer = { currency: 'USD', amount: 1_000_000, type: 'deposit', status: 'ok' };

const calls = {
  fetchTime: async () => assert.ok(await e.fetchTime() >= first.timestamp - 60_000),
  fetchMarkets: async () => like((await e.fetchMarkets()).find(m => m.symbol === symbol), { active: true, base: 'CALLS' }),
  fetchCurrencies: async () => like((await e.fetchCurrencies()).CALLS, { active: true, precision: 1 }),
  fetchCurrenciesWs: async () => like((await e.fetchCurrenciesWs()).CALLS, { active: true }),
  fetchTicker: async () => like(await e.fetchTicker(symbol), { last: 10, bid: 9, ask: 11, baseVolume: 3 }),
  fetchTickers: async () => like((await e.fetchTickers())[symbol], { last: 10 }),
  fetchOrderBook: async () => assert.deepEqual((await e.fetchOrderBook(symbol)).bids[0].slice(0, 2), [9, 5]),
  fetchL2OrderBook: async () => assert.deepEqual((await e.fetchL2OrderBook(symbol)).asks, [[11, 7]]),
  fetchTrades: async () => like((await e.fetchTrades(symbol)).at(-1), { side: 'buy', price: 10, amount: 1 }),
  fetchOHLCV: async () => assert.deepEqual((await e.fetchOHLCV(symbol, '1d')).at(-1).slice(1), [10, 10, 10, 10, 3]),
  fetchAccounts: async () => assert.match((await e.fetchAccounts()).find(a => a.code === 'USD').id, /^[0-9a-f-]{36}$/),
  fetchBalance: async () => like((await e.fetchBalance()).CALLS, { total: 1_000_003, used: 0 }),
  fetchTradingFees: async () => assert.equal(typeof (await e.fetchTradingFees())[symbol].taker, 'number'),
  fetchLedger: async () => assert.deepEqual((await e.fetchLedger('CALLS')).map(row => row.after - 1_000_000).sort(), [0, 1, 2, 3]),
  fetchDeposits: async () => like((await e.fetchDeposits('USD'))[0], transfer),
  fetchWithdrawals: async () => assert.deepEqual(await e.fetchWithdrawals('USD'), []),
  fetchDepositsWithdrawals: async () => assert.equal((await e.fetchDepositsWithdrawals()).length, 2),
  fetchTransactions: async () => like((await e.fetchTransactions('USD'))[0], transfer),
  createDepositAddress: () => notOffered(e.createDepositAddress('USD')),
  withdraw: () => notOffered(e.withdraw('USD', 1, 'an-address-1234567890')),

  fetchOrder: async () => like(await e.fetchOrder(first.id), { status: 'closed', filled: 3, cost: 30 }),
  fetchOrders: async () => assert.deepEqual(ids(await e.fetchOrders(symbol)).slice(-2), [first.id, resting.id]),
  fetchOpenOrders: async () => assert.deepEqual(ids(await e.fetchOpenOrders()), [resting.id]),
  fetchClosedOrders: async () => assert.equal(ids(await e.fetchClosedOrders(symbol)).at(-1), first.id),
  fetchOrderTrades: async () => assert.equal((await e.fetchOrderTrades(first.id)).length, 3),
  async fetchMyTrades() {
    for (const size of [70, 70, 70]) await pause(3), await trade(size);
    const count = async (since, params) => (await e.fetchMyTrades(symbol, since, undefined, params)).length;
    assert.equal(await count(), 213);
    assert.equal(await count(undefined, { paginate: true }), 213);
    assert.equal(await count(first.timestamp, { paginate: true, paginationDirection: 'forward' }), 213);
    for (const limit of [73, 100, 150]) {
      await walked('fetchMyTrades', symbol, limit);
      await walked('fetchLedger', 'CALLS', limit);
    }
    await walked('fetchOrders', symbol, 2);
    await walked('fetchClosedOrders', symbol, 2);
    await walked('fetchDepositsWithdrawals', undefined, 2);
    await pause(3);
    const large = await trade(250);
    assert.equal((await e.fetchOrderTrades(large.id)).length, 250);
    assert.equal(await count(large.timestamp), 250);
    // ccxt keeps 100 of a page, and goes on a millisecond earlier.
    await assert.rejects(count(undefined, { paginate: true }), /would leave some out/);
  },

  createOrder: () => entered(e.createOrder(symbol, 'limit', 'buy', 1, 8), { ...limit, price: 8 }),
  createLimitOrder: () => entered(e.createLimitOrder(symbol, 'sell', 1, 12), { ...limit, side: 'sell' }),
  createLimitBuyOrder: () => entered(e.createLimitBuyOrder(symbol, 1, 8, newID()), { ...limit, side: 'buy' }),
  createLimitSellOrder: () => entered(e.createLimitSellOrder(symbol, 1, 12, newID()), { ...limit, side: 'sell' }),
  createMarketOrder: () => marketOrder('buy', () => e.createMarketOrder(symbol, 'buy', 2, 10)),
  createMarketBuyOrder: () => marketOrder('buy', () => e.createMarketBuyOrder(symbol, 2)),
  createMarketSellOrder: () => marketOrder('sell', () => e.createMarketSellOrder(symbol, 2)),
  createStopLimitOrder: () => entered(e.createStopLimitOrder(symbol, 'sell', 1, 7, 8), { ...limit, triggerPrice: 8 }),
  createStopMarketOrder: () => entered(e.createStopMarketOrder(symbol, 'buy', 1, 12), { status: 'open', triggerPrice: 12 }),
  async createStopOrder() {
    await entered(e.createStopOrder(symbol, 'market', 'buy', 2, 12, 12), { status: 'open', amount: 2, triggerPrice: 12 });
    await assert.rejects(e.createStopOrder(symbol, 'market', 'sell', 1, undefined, 12), /would come in at once/);
  },
  async editOrder() {
    const old = await e.createOrder(symbol, 'limit', 'buy', 1, 7);
    await entered(e.editOrder(old.id, symbol, 'limit', 'buy', 1, 8, newID()), { ...limit, price: 8 });
    like(await e.fetchOrder(old.id), { status: 'canceled' });
  },
  async cancelOrder() {
    for (const clientOrderId of ['a', 'a/', 'a/b', '50%', '<a>', 'a{b}', 'a^`|[b]', 'a+b&c=d']) {
      const { id } = await e.createOrder(symbol, 'limit', 'buy', 1, 8, { clientOrderId });
      await e.cancelOrder(undefined, symbol, { clientOrderId });
      like(await e.fetchOrder(undefined, symbol, { clientOrderId }), { id, status: 'canceled' });
    }
  },

  watchTicker: async () => like(await watching(e.watchTicker(symbol)), { last: 10 }),
  watchTickers: async () => like((await watching(e.watchTickers([symbol])))[symbol], { last: 10 }),
  watchOrderBook: async () => assert.deepEqual([...(await e.watchOrderBook(symbol)).bids[0]], [9, 5]),
  watchOrderBookForSymbols: async () => assert.deepEqual([...(await other.watchOrderBookForSymbols([symbol])).bids[0]], [9, 5]),
  watchTrades: async () => like((await watching(e.watchTrades(symbol))).at(-1), { price: 10, amount: 1 }),
  watchOrders: async () => like((await watching(e.watchOrders(symbol))).at(-1), { side: 'buy', amount: 1 }),
  watchMyTrades: async () => like((await watching(e.watchMyTrades(symbol))).at(-1), { side: 'buy', takerOrMaker: 'taker' }),
  watchTradesForSymbols: () => filling(other.watchTradesForSymbols([symbol]), () => other.trades[symbol]),
  watchOrdersForSymbols: () => filling(other.watchOrdersForSymbols([symbol]), () => other.orders),
  watchMyTradesForSymbols: () => filling(other.watchMyTradesForSymbols([symbol]), () => other.myTrades),
  cancelAllOrders: async () => assert.deepEqual((await e.cancelAllOrders(symbol))[0].info, [resting.id]),
};

let failures = 0;
for (const [name, claimed] of Object.entries(e.has)) {
  if (!claimed || typeof e[name] !== 'function' || calls[name]) continue;
  // ccxt's base class claims these for every exchange, and refuses them itself.
  calls[name] = () => assert.rejects(e[name](symbol, 'buy', 1), ccxt.NotSupported);
}
for (const [name, call] of Object.entries(calls)) {
  await call().then(() => console.log(`ok   ${name}`), error => { failures++; console.log(`FAIL ${name}: ${error.message}`); });
}
process.exit(failures ? 1 : 0);
