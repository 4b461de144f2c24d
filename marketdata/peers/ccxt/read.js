// Reads order book, trades and ticker of a running demo with ccxt's class for Coinbase Exchange, over REST and over WebSocket, and checks what it reads.
//   node read.js DIR/cluster.json [PROGRAM auction-day.sh]
// Exit status: 0 all of it was read and fits together, 1 something was not, 2 it could not be run.
import { execFile } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { promisify } from 'node:util';
import ccxt from 'ccxt';

const patience = 60_000; // ms for each question

if (![3, 5].includes(process.argv.length)) {
  console.error('usage: node read.js DIR/cluster.json [PROGRAM auction-day.sh]');
  process.exit(2);
}
const [program, script] = process.argv.slice(3);
const cluster = JSON.parse(fs.readFileSync(process.argv[2]));

// unified is ccxt's name of an instrument.
const unified = ({ symbol }) => symbol.includes('-') ? symbol.replace('-', '/') : `${symbol}/USD`;

let failures = 0;
function check(ok, what) {
  console.log(`${ok ? 'ok  ' : 'FAIL'} ${what}`);
  if (!ok) failures++;
}

function within(promise, what) {
  let timer;
  const late = new Promise((_, reject) => { timer = setTimeout(() => reject(new Error(`${what}: nothing in ${patience} ms`)), patience); });
  return Promise.race([promise, late]).finally(() => clearTimeout(timer));
}

function checkBook(book, where) {
  const { bids, asks } = book;
  const falling = bids.every((level, i) => i === 0 || bids[i - 1][0] > level[0]);
  const rising = asks.every((level, i) => i === 0 || asks[i - 1][0] < level[0]);
  check(bids.length > 0 && asks.length > 0 && falling && rising, `${where} order book: ${bids.length} bids, ${asks.length} asks, in order`);
  check(bids.length > 0 && asks.length > 0 && bids[0][0] < asks[0][0], `${where} order book: best bid ${bids[0]?.[0]} below best ask ${asks[0]?.[0]}`);
}

function checkTrades(trades, where, symbol) {
  const good = trades.length > 0 && trades.every(t => t.symbol === symbol && t.price > 0 && t.amount > 0 && t.timestamp > 0 && t.id && ['buy', 'sell'].includes(t.side));
  check(good, `${where} trades: ${trades.length}, the last one ${trades.at(-1)?.side} ${trades.at(-1)?.amount} @ ${trades.at(-1)?.price}`);
}

function checkTicker(ticker, where) {
  check(ticker.last > 0 && ticker.bid > 0 && ticker.ask > 0 && ticker.bid < ticker.ask, `${where} ticker: last ${ticker.last}, bid ${ticker.bid}, ask ${ticker.ask}`);
}

async function connect(host) {
  const exchange = new ccxt.pro.coinbaseexchange({ apiKey: 'any', secret: 'YW55', password: 'any' });
  exchange.urls.api = { public: `http://${host}`, private: `http://${host}`, ws: `ws://${host}/ws` };
  await exchange.loadHttpProxyAgent(); // ccxt opens plain ws:// only with it
  return exchange;
}

async function read(replica, symbol) {
  console.log(`replica ${replica.id} at ${replica.http}`);
  const exchange = await connect(replica.http);
  try {
    const markets = await within(exchange.loadMarkets(), 'markets');
    check(cluster.instruments.every(i => markets[unified(i)]?.active), `markets: all ${cluster.instruments.length} instruments, active`);
    const { amount, price } = markets['BTC/USD'].precision;
    check(amount === 0.00001 && price === 0.01, `markets: BTC/USD in steps of ${amount} at ${price}`);
    check(Math.abs((await within(exchange.fetchTime(), 'time')) - Date.now()) < 60_000, 'time');
    for (const end = Date.now() + patience; Date.now() < end && (await within(exchange.fetchTrades(symbol), 'trades')).length === 0;) {
      await new Promise(resolve => setTimeout(resolve, 100)); // the demo's traders have just begun
    }
    checkBook(await within(exchange.fetchOrderBook(symbol), 'order book'), 'REST');
    checkTrades(await within(exchange.fetchTrades(symbol), 'trades'), 'REST', symbol);
    checkTicker(await within(exchange.fetchTicker(symbol), 'ticker'), 'REST');
    const candles = await within(exchange.fetchOHLCV(symbol, '1m'), 'candles');
    check(candles.length > 0 && candles.every(([, o, h, l, c, v]) => l <= o && o <= h && l <= c && c <= h && v > 0), `REST candles: ${candles.length}`);

    let book = await within(exchange.watchOrderBook(symbol), 'watched order book');
    checkBook(book, 'WebSocket');
    const before = JSON.stringify(book);
    let changed = false;
    for (let i = 0; i < 200 && !changed; i++) {
      book = await within(exchange.watchOrderBook(symbol), 'watched order book');
      changed = JSON.stringify(book) !== before;
    }
    check(changed, 'WebSocket order book: updates change it');
    checkBook(book, 'WebSocket, later,');
    checkTrades(await within(exchange.watchTrades(symbol), 'watched trades'), 'WebSocket', symbol);
    checkTicker(await within(exchange.watchTicker(symbol), 'watched ticker'), 'WebSocket');
  } finally {
    await exchange.close();
  }
}

// followAuctions watches the book of XYZ3 while an operator takes it through a day with auctions and cancelled trades.
async function followAuctions(replica) {
  console.log('a day with auctions');
  const symbol = 'XYZ3/USD';
  const exchange = await connect(replica.http);
  const levels = ({ bids, asks }) => JSON.stringify([bids, asks].map(side => side.map(([price, size]) => [price, size])));
  const watch = async (next, take) => { for (;;) take(await next()); };
  try {
    let book = await within(exchange.watchOrderBook(symbol), 'watched order book');
    let crossed = false;
    const amounts = new Map();
    watch(() => exchange.watchOrderBook(symbol), now => { book = now; crossed ||= now.bids[0]?.[0] > now.asks[0]?.[0]; }).catch(() => {});
    watch(() => exchange.watchTrades(symbol), trades => trades.forEach(t => amounts.set(t.id, t.amount))).catch(() => {});
    await within(promisify(execFile)('sh', [script, program, path.dirname(process.argv[2])]), 'the day');
    const want = '[[[9.9,70]],[[10.9,80]]]';
    for (const end = Date.now() + patience; Date.now() < end && (levels(book) !== want || amounts.size < 5);) {
      await new Promise(resolve => setTimeout(resolve, 50));
    }
    check(crossed, 'WebSocket order book: crossed during a call');
    check(levels(book) === want && levels(await exchange.fetchOrderBook(symbol)) === want, `order book after the close: ${levels(book)}`);
    check([...amounts.values()].join() === '300,200,25,200,15', `WebSocket trades: ${[...amounts.values()]}`);
    const left = (await exchange.fetchTrades(symbol)).map(t => t.amount).join();
    const { baseVolume } = await exchange.fetchTicker(symbol);
    check(left === '110,25,200,15' && baseVolume === 350, `REST trades that stand: ${left}, volume ${baseVolume}`);
  } finally {
    await exchange.close();
  }
}

try {
  for (const replica of cluster.replicas) await read(replica, unified(cluster.instruments[0]));
  await read(cluster.replicas[0], 'BTC/USD');
  if (script) await followAuctions(cluster.replicas[1]);
} catch (error) {
  check(false, String(error?.stack ?? error));
}
console.log(`ccxt ${ccxt.version}: ${failures === 0 ? 'all of it was read' : `${failures} failures`}`);
process.exit(failures === 0 ? 0 : 1);
