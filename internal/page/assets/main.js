// The page: one instrument at a time, and the replicas of the cluster.

import { Account } from './account.js';
import { reasonOf } from './answer.js';
import { Auction } from './auction.js';
import { Book } from './book.js';
import { CallEnd } from './call_end.js';
import { Candles } from './candles.js';
import { Demo } from './demo.js';
import { id, write } from './dom.js';
import { Feed, ask } from './feed.js';
import { Form } from './form.js';
import { Login, showFirm } from './login.js';
import { Market } from './market.js';
import { Markets, symbolOf } from './markets.js';
import { decimalsOf, number } from './numbers.js';
import { Orders } from './orders.js';
import { Replicas } from './replicas.js';
import { drawStop, outageOf } from './stop.js';
import { Trades } from './trades.js';

const redrawEvery = 100; // ms
const longestPause = 1000; // ms between two redraws on a slow device
const balancesEvery = 5000; // ms
const historyTimeout = 3500; // ms for the first request for older trades or candles
const historyPause = 500; // ms before the second request

/** @type {Cluster} */
const cluster = await (await fetch('/page/cluster')).json();
// The browser may know this replica by another name than the cluster does.
for (const r of cluster.replicas) if (r.id === cluster.replica) r.url = location.origin;
cluster.replicas.sort((a, b) => Number(b.id === cluster.replica) - Number(a.id === cluster.replica));
write(id('cluster'), `Exchange ${cluster.cluster}`);

/** @type {Book} */
const book = new Book((price) => form.pick(price));
const auction = new Auction();
const callEnd = new CallEnd();
const markets = new Markets((ids) => feed.follow(ids));
const trades = new Trades(id('trade-rows'));
const candles = new Candles(id('candles'));
const replicas = new Replicas([...cluster.replicas].sort((a, b) => a.id - b.id), () => {
  demo?.dropOldFailure();
  showStop();
});
// source is the replica that the market data comes from, and lost the one before, if it was lost.
/** @type {Replica | null} */
let source = null;
/** @type {{replica: Replica, why: string} | null} */
let lost = null;
/** @type {Map<string, Product>} */
let listed = new Map();
let said = 'Connecting…'; // about the source
let session = ''; // of the feed
let last = NaN; // the price of the last trade
let changed = true;
const orders = new Orders(() => { changed = true; }, symbolById, (product) => listed.get(product));
const form = new Form(orders, (side) => (
  { levels: book.sorted(side === 'buy' ? 'sell' : 'buy'), live: book.live, inCall: auction.inCall, last }));

/** @type {Feed} */
const feed = new Feed(cluster.replicas, {
  begin(replica, now) {
    if (session !== now) trades.clear(); // a restored backup may have used trade ids again
    session = now;
    source = replica;
    if (lost && lost.replica !== replica) notice(`Replica ${lost.replica.id} ${lost.why}. Continued at replica ${replica.id}`, lost.replica, replica);
    else live(replica);
    lost = null;
    const product = feed.product;
    loadHistory(async (timeout) => {
      const before = [...trades.all];
      const known = await ask(replica, `/products/${product}/trades`, timeout);
      if (product !== feed.product) return;
      trades.forget(before);
      trades.add(known);
      await candles.load(replica, product, () => trades.all, timeout);
    });
  },
  message(m) {
    if (m.type === 'ticker') markets.quote(m);
    if (m.product_id && m.product_id !== feed.product) return;
    if (m.type === 'snapshot') book.snapshot(m);
    else if (m.type === 'l2update') book.update(m);
    else if (m.type === 'ticker') quote(m);
    else if (m.type === 'status') list(m.products);
    else if (m.type === 'auction') showPhase(m);
    else if (m.type === 'trade_cancel') {
      trades.cancel(m);
      reloadCandles();
    } else if (m.type === 'match' || m.type === 'last_match') {
      trades.add([m]);
      if (m.type === 'match') candles.add(m);
    }
    changed = true;
  },
  lost(replica, why) {
    if (source) lost = { replica, why };
    if (source) say(`Replica ${replica.id} ${why}. Asking the others…`);
    if (source) replicas.refresh();
    if (feed.lostAll) lost = null; // The reason will be out of date when a replica returns.
    source = null;
    book.live = false;
    changed = true;
    showStop();
  },
  user: () => orders.read(),
  refused(why) {
    if (login) login.ask(`The key is no longer accepted: ${why}`);
    else write(id('answer'), `The demo's key is no longer accepted: ${why}. Load the page again.`);
  },
});

/** @param {string} productId */
function symbolById(productId) {
  const product = listed.get(productId);
  return product ? symbolOf(product) : productId;
}

/**
 * @param {Account | null} account
 * @param {object} [fields]
 */
function trade(account, fields) {
  orders.use(account, fields);
  feed.use(account);
  market?.drawStanding();
}

// Only a demo serves the page without being a replica.
const market = cluster.replica ? null : new Market(() => id('firm').dataset.name, () => login?.afterReset());
const login = cluster.token ? null : new Login(cluster.replicas, trade);
// Only a demo's own page has a token.
const demo = cluster.token ? new Demo(cluster, { feed, orders, candles, replicas }) : null;
if (demo) {
  const key = await demo.request('key');
  trade(await Account.open(cluster.replicas, key), { stp: 'none' }); // one visitor may play both sides
  showFirm(key.participant);
}

/** @param {string} text */
function say(text) {
  said = text;
  showStop();
}

// showStop says whether trading has stopped. It does not wait for the next redraw.
function showStop() {
  // A demo's own page runs on the demo's host, so no network can have failed between the two.
  const gone = demo ? 'ended' : 'unreachable';
  const state = market?.unreachable ? gone : 'runs';
  const outage = outageOf({ answers: replicas.answers, feedRuns: source !== null, demo: market ? state : undefined });
  drawStop(outage, !feed.lostAll, listed.get(feed.product), auction.state?.phase);
  write(id('source'), outage ? 'No live market data' : said);
  orders.setOutage(outage?.why ?? '');
}

/** @param {Replica} replica */
function live(replica) {
  say(`Live from replica ${replica.id}`);
}

/**
 * notice says why the market data comes from another replica, until the lost one has some again.
 * @param {string} text
 * @param {Replica} gone
 * @param {Replica} replica
 */
async function notice(text, gone, replica) {
  say(text);
  for (let back = false; !back && said === text; ) {
    await new Promise((wait) => setTimeout(wait, 1000));
    back = await ask(gone, `/products/${feed.product}`).then(() => true, () => false);
    if (back && said === text) live(replica);
  }
}

/** @param {AuctionState} m */
function showPhase(m) {
  auction.take(m);
  showStop();
  callEnd.follow(source, listed.get(feed.product), auction.inCall ? m : undefined);
}

/**
 * quote shows the last trade and the day.
 * @param {Ticker} m
 */
function quote(m) {
  if (m.price === null) return clearQuote(); // all trades were cancelled
  const change = Number(m.price) - Number(m.open_24h);
  write(id('last'), m.price);
  last = Number(m.price);
  form.suggest(m.price);
  const size = Math.abs(change);
  const text = `${change < 0 ? '−' : change > 0 ? '+' : ''}${size.toFixed(decimalsOf(m.price))} (${((100 * size) / Number(m.open_24h)).toFixed(2)} %)`;
  write(id('change'), Number(m.open_24h) ? text : ''); // 0: no trade in 24 hours
  id('change').className = change < 0 ? 'down' : change > 0 ? 'up' : '';
  write(id('high'), m.high_24h);
  write(id('low'), m.low_24h);
  write(id('volume'), number(m.volume_24h));
}

function clearQuote() {
  last = NaN;
  for (const name of ['last', 'high', 'low', 'volume']) write(id(name), '–');
  write(id('change'), '');
}

/** @param {Product[]} products */
function list(products) {
  listed = new Map(products.map((p) => [p.id, p]));
  feed.products = products.length;
  markets.list(products);
  form.product = listed.get(feed.product); // Its lot size may have changed.
  if (feed.product && !listed.has(feed.product) && products.length) show(products[0]); // it was removed
}

/** @param {Product} product */
function show(product) {
  book.clear();
  trades.clear();
  candles.clear();
  auction.clear();
  callEnd.follow();
  markets.choose(product);
  clearQuote();
  history.replaceState(null, '', `#${encodeURIComponent(product.id)}`);
  lost = null;
  orders.show(product.id);
  form.show(product);
  feed.show(product.id);
  showStop();
}

// wanted is the product in the page's address. The links of the list of markets set it.
function wanted() {
  try {
    return listed.get(decodeURIComponent(location.hash.slice(1)));
  } catch {
    return undefined;
  }
}

addEventListener('hashchange', () => {
  const product = wanted();
  if (product && product.id !== feed.product) show(product);
});
id('interval').onchange = () => {
  candles.seconds = Number(id('interval').value);
  reloadCandles();
};

function reloadCandles() {
  candles.clear();
  const replica = source;
  if (replica) loadHistory((timeout) => candles.load(replica, feed.product, () => trades.all, timeout));
}

/**
 * loadHistory calls load until that succeeds, and allows each try more time. A busy replica may be
 * slow to answer although its feed goes on. The tries end with the feed's connection, because the
 * next connection loads the history anew.
 * @param {(timeout: number) => Promise<void>} load
 */
async function loadHistory(load) {
  const { socket } = feed;
  for (let tries = 1; socket && socket === feed.socket; tries++) {
    try {
      await load(tries * historyTimeout);
      changed = true;
      return;
    } catch {
      await new Promise((wait) => setTimeout(wait, tries * historyPause));
    }
  }
}

// A deposit or a new fee has no message in the channel user.
setInterval(() => document.hidden || orders.read(), balancesEvery);

// redraw pauses longer on a slow device, which would otherwise be too busy to read the
// answers to its orders. The timer runs after the browser has painted the frame.
function redraw() {
  const began = performance.now();
  setTimeout(() => {
    const pause = Math.min(longestPause, Math.max(redrawEvery, 4 * (performance.now() - began)));
    setTimeout(() => requestAnimationFrame(redraw), pause);
  });
  if (!changed) return;
  changed = false;
  book.draw(auction, orders.resting(), form.product);
  trades.draw(form.product);
  form.draw();
}
redraw();

// begin asks the replicas for the instruments until one answers.
for (let at = 0; !feed.product; at++) {
  try {
    const products = await ask(cluster.replicas[at % cluster.replicas.length], '/products', 3500 * (at + 1)); // the list may be long
    if (!products.length) throw new Error('no instrument is listed');
    list(products);
    show(wanted() ?? products[0]);
  } catch (error) {
    say(`No market data yet: ${reasonOf(error)}`);
    await new Promise((wait) => setTimeout(wait, 500));
  }
}
