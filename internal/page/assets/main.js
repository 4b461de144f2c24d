// The page: one instrument at a time, and the replicas of the cluster.

import { Account } from './account.js';
import { Auction } from './auction.js';
import { Book } from './book.js';
import { CallEnd } from './call_end.js';
import { Candles } from './candles.js';
import { Demo } from './demo.js';
import { Feed, ask } from './feed.js';
import { Login, showFirm } from './login.js';
import { Market } from './market.js';
import { Markets, symbolOf } from './markets.js';
import { Orders } from './orders.js';
import { Replicas } from './replicas.js';
import { Trades } from './trades.js';
import { decimalsOf, number } from './numbers.js';

const id = (name) => document.getElementById(name);
const redrawEvery = 100; // ms
const balancesEvery = 5000; // ms

const cluster = await (await fetch('/page/cluster')).json();
// The browser may know this replica by another name than the cluster does.
for (const r of cluster.replicas) if (r.id === cluster.replica) r.url = location.origin;
cluster.replicas.sort((a, b) => (b.id === cluster.replica) - (a.id === cluster.replica));
id('cluster').textContent = `Exchange ${cluster.cluster}`;

const book = new Book((price) => orders.pick(price));
const auction = new Auction();
const callEnd = new CallEnd();
const markets = new Markets((ids) => feed.follow(ids));
const trades = new Trades(id('trade-rows'));
const candles = new Candles(id('candles'));
new Replicas([...cluster.replicas].sort((a, b) => a.id - b.id));
let source = null; // the replica that the market data comes from
let lost = null; // the one before, if it was lost
let listed = new Map(); // products by id
let session = ''; // of the feed
let changed = true;
const orders = new Orders(() => (changed = true), (product) => (listed.has(product) ? symbolOf(listed.get(product)) : product ?? ''),
  (product) => listed.get(product), () => book.sorted('sell'));

const feed = new Feed(cluster.replicas, {
  async begin(replica, now) {
    if (session !== now) trades.clear(); // a restored backup may have used trade ids again
    session = now;
    source = replica;
    if (lost) notice(`Replica ${lost.replica.id} ${lost.why}. Continued at replica ${replica.id}`, lost.replica, replica);
    else live(replica);
    try {
      const product = feed.product;
      const before = [...trades.all];
      const known = await ask(replica, `/products/${product}/trades`);
      if (product !== feed.product) return;
      trades.forget(before);
      trades.add(known);
      await candles.load(replica, product, () => trades.all);
      changed = true;
    } catch {
      // The connection ends for the same reason, and the next replica is asked.
    }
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
    source = null;
  },
  user: () => orders.read(),
  refused(why) {
    if (login) login.ask(`The key is no longer accepted: ${why}`);
    else id('answer').textContent = `The demo's key is no longer accepted: ${why}. Load the page again.`;
  },
});

function trade(account, fields) {
  orders.use(account, fields);
  feed.use(account);
  market?.drawStanding();
}

// Only a demo serves the page without being a replica.
const market = cluster.replica ? null : new Market(() => id('firm').dataset.name, () => login?.afterReset());
const login = cluster.token ? null : new Login(cluster.replicas, trade);
if (cluster.token) { // a demo's own page alone has it
  const key = await new Demo(cluster.token, feed).request('key');
  trade(await Account.open(cluster.replicas, key), { stp: 'none' }); // one visitor may play both sides
  showFirm(key.participant);
}

function say(text) {
  id('source').textContent = text;
}

function live(replica) {
  say(`Live from replica ${replica.id}`);
}

// notice says why the market data comes from another replica, until the lost one has some again.
async function notice(text, gone, replica) {
  say(text);
  for (let back = false; !back && id('source').textContent === text; ) {
    await new Promise((wait) => setTimeout(wait, 1000));
    back = await ask(gone, `/products/${feed.product}`).then(() => true, () => false);
    if (back && id('source').textContent === text) live(replica);
  }
}

function showPhase(m) {
  auction.take(m);
  callEnd.follow(source, listed.get(feed.product), auction.inCall ? m : undefined);
}

// quote shows the last trade and the day.
function quote(m) {
  if (m.price === null) return clearQuote(); // all trades were cancelled
  const change = Number(m.price) - Number(m.open_24h);
  id('last').textContent = m.price;
  orders.suggest(m.price);
  const size = Math.abs(change);
  const text = `${change < 0 ? '−' : change > 0 ? '+' : ''}${size.toFixed(decimalsOf(m.price))} (${((100 * size) / m.open_24h).toFixed(2)} %)`;
  id('change').textContent = Number(m.open_24h) ? text : ''; // 0: no trade in 24 hours
  id('change').className = change < 0 ? 'down' : change > 0 ? 'up' : '';
  id('high').textContent = m.high_24h;
  id('low').textContent = m.low_24h;
  id('volume').textContent = number(m.volume_24h);
}

function clearQuote() {
  for (const name of ['last', 'high', 'low', 'volume']) id(name).textContent = '–';
  id('change').textContent = '';
}

function list(products) {
  listed = new Map(products.map((p) => [p.id, p]));
  feed.products = products.length;
  markets.list(products);
  if (feed.product && !listed.has(feed.product) && products.length) show(products[0].id); // it was removed
}

function show(product) {
  book.clear();
  trades.clear();
  candles.clear();
  auction.clear();
  callEnd.follow();
  markets.choose(listed.get(product));
  clearQuote();
  history.replaceState(null, '', `#${encodeURIComponent(product)}`);
  lost = null;
  orders.show(product, listed.get(product).base_increment);
  feed.show(product);
}

// wanted is the product in the page's address. The links of the list of markets set it.
function wanted() {
  try {
    return decodeURIComponent(location.hash.slice(1));
  } catch {
    return '';
  }
}

addEventListener('hashchange', () => listed.has(wanted()) && wanted() !== feed.product && show(wanted()));
id('interval').onchange = (event) => {
  candles.seconds = Number(event.target.value);
  reloadCandles();
};

function reloadCandles() {
  candles.clear();
  if (source) candles.load(source, feed.product, () => trades.all).catch(() => {}); // the next replica loads them
}

// A deposit or a new fee has no message in the channel user.
setInterval(() => document.hidden || orders.read(), balancesEvery);

setInterval(() => {
  if (!changed || document.hidden) return;
  changed = false;
  book.draw(auction, orders.resting());
  trades.draw();
  orders.afford();
}, redrawEvery);

// begin asks the replicas for the instruments until one answers.
for (let at = 0; !feed.product; at++) {
  try {
    const products = await ask(cluster.replicas[at % cluster.replicas.length], '/products', 3500 * (at + 1)); // the list may be long
    if (!products.length) throw new Error('no instrument is listed');
    list(products);
    show(listed.has(wanted()) ? wanted() : products[0].id);
  } catch (error) {
    say(`No market data yet: ${error.message}`);
    await new Promise((wait) => setTimeout(wait, 500));
  }
}
