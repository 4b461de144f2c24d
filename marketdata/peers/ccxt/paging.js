// Reads lists in which many items share a millisecond: with ccxt under its own name and another
// one, with and without paginate, and with a loop that stops at a short page.
//   node paging.js DIR/cluster.json
import assert from 'node:assert/strict';
import { firms, newID, pause } from './venue.js';

const symbol = 'PAGES/USD', [e, other] = await firms('PAGES'), ownAgent = e.userAgent;
const sweeps = [30, 3, 45, 7, 60, 1, 33, 41, 9, 52, 27], fills = sweeps.reduce((a, b) => a + b), resting = 120;

// sweep makes so many fills with one order, and so in one millisecond.
async function sweep(size) {
  await pause(3);
  await other.createOrder(symbol, 'limit', 'sell', size, 10, { max_floor: '1' });
  await e.createOrder(symbol, 'limit', 'buy', size, 10);
}

// walk is the loop of ccxt's manual.
async function walk(method, name, limit) {
  const all = [];
  for (let page, since = 0; (page = await e[method](name, since, limit)).length; since = page.at(-1).timestamp + 1) {
    all.push(...page);
  }
  return all;
}

// untilShort is the loop of most other programs. It uses ccxt only to sign its requests.
async function untilShort(path, query, limit, next) {
  const all = [];
  for (let further = {}; ;) {
    const { url, headers } = e.sign(path, ['private'], 'GET', { ...query, limit, ...further });
    const answer = await fetch(url, { headers }), page = await answer.json();
    assert.ok(answer.ok, page.message);
    all.push(...page);
    if (page.length < limit) return all;
    further = next(page, answer.headers);
  }
}
const byHeader = (page, headers) => ({ after: headers.get('CB-AFTER') });
const byTime = page => ({ end_date: new Date(Date.parse(page.at(-1).created_at) - 1).toISOString() });

// whole requires each item once, or with mayFail the error that says why some would be missing.
async function whole(name, reading, count, mayFail = false) {
  try {
    const ids = (await reading).map(item => item.id ?? item.trade_id);
    assert.deepEqual([ids.length, new Set(ids).size], [count, count], `${name}: ${ids.length} of ${count} items`);
    console.log(`ok   ${name}: ${count} items`);
  } catch (error) {
    if (!mayFail || !/would leave some out/.test(error.message)) throw error;
    console.log(`ok   ${name}: an error`);
  }
}

for (const size of sweeps) await sweep(size);
for (let entered = 0; entered < resting; entered += 8) {
  await pause(3);
  await Promise.all(Array.from({ length: 8 }, () => e.createOrder(symbol, 'limit', 'buy', 1, 9, newID())));
}
const lists = [
  { method: 'fetchMyTrades', name: symbol, path: 'fills', query: { product_id: 'PAGES-USD' }, count: fills },
  { method: 'fetchOrders', name: symbol, path: 'orders', query: { status: 'all' }, count: sweeps.length + resting },
  { method: 'fetchLedger', name: 'PAGES', path: 'accounts/PAGES/ledger', query: {}, count: fills + 1 },
];
const paginate = (method, since, params) => e[method](symbol, since, undefined, { paginate: true, ...params });

for (const { method, name, path, query, count } of lists) {
  for (const renamed of [false, true]) {
    e.userAgent = renamed ? 'my-bot/1.0' : ownAgent;
    const call = renamed ? `${method} as my-bot` : method;
    await whole(call, e[method](name), count);
    await whole(`${call} since`, e[method](name, 1), count);
    await whole(`${call} in pages of 64`, walk(method, name, 64), count);
    if (method === 'fetchLedger') continue; // it has no paginate
    await whole(`${call} paginate`, paginate(method), count);
    await whole(`${call} paginate forward`, paginate(method, 1, { paginationDirection: 'forward' }), count);
  }
  for (const limit of [20, 100, count - 2]) {
    for (const next of [byHeader, byTime]) {
      const loop = `/${path} ${next.name} in pages of ${limit}`;
      await whole(loop, untilShort(path, query, limit, next), count);
      await whole(`${loop} since`, untilShort(path, { ...query, start_date: '2020-01-01' }, limit, next), count);
    }
  }
}

// The 100th newest fill lies inside a sweep, and ccxt stops paging at that sweep's millisecond.
const trades = await e.fetchMyTrades(symbol), since = trades.at(-100).timestamp;
await whole('since a split millisecond', paginate('fetchMyTrades', since), trades.filter(t => t.timestamp >= since).length);

// No page of 100 can hold this millisecond.
await sweep(130);
for (const agent of [ownAgent, 'my-bot/1.0']) {
  e.userAgent = agent;
  await whole('a crowded millisecond', paginate('fetchMyTrades'), fills + 130, true);
  await whole('in larger pages', paginate('fetchMyTrades', undefined, { maxEntriesPerRequest: 1000 }), fills + 130);
}
await e.cancelAllOrders(symbol);
process.exit(0);
