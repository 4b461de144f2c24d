// Lets OrderbookSync of coinbase-pro, unmodified, follow the demo's instrument AUC through a whole
// cycle of its calendar. Its orders must equal the exchange's book at each sequence number compared.
//   node orders.js DIR/cluster.json
import assert from 'node:assert/strict';
import fs from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import coinbase from 'coinbase-pro';

const product = 'AUC-USD';
const host = JSON.parse(fs.readFileSync(process.argv[2])).replicas[0].http;
const get = async path => (await fetch(`http://${host}/products/${product}${path}`)).json();
const text = sides => sides.map(orders => orders.join(' ')).join(' | ');

// An error of the library ends this program, and so does an error message of the exchange.
const sync = new coinbase.OrderbookSync([product], `http://${host}`, `ws://${host}/ws`);
const books = new Map(); // the library's book after each sequence number
let loaded = 0, auctions = 0;
function remember() {
  const { bids, asks } = sync.books[product].state();
  books.set(sync._sequences[product], text([bids, asks].map(side => side.map(o => [+o.price, +o.size, o.id]))));
}
sync.on('synced', () => { loaded++; remember(); });
sync.on('message', m => {
  if (!loaded) return;
  remember();
  if (m.type === 'match' && m.auction) auctions++;
});
while (!loaded) await pause(10);

// The first phase may have begun before, so the cycle ends with that phase's second appearance.
const phases = [];
let compared = 0;
while (phases.length < 5 || !phases.slice(4).includes(phases[0]) || auctions < 2) {
  const { sequence, bids, asks } = await get('/book?level=3');
  while (sync._sequences[product] < sequence) await pause(10);
  const want = text([bids, asks].map(side => side.map(([price, size, id]) => [+price, +size, id])));
  assert.equal(books.get(sequence), want, `the book at ${sequence}`);
  compared++;
  const { phase = 'continuous' } = await get('');
  if (phase !== phases.at(-1)) phases.push(phase);
  await pause(250);
}
assert.equal(loaded, 1, 'the library has found a gap, and has loaded the book again');
console.log(`coinbase-pro: ${compared} books are exact, through ${auctions} auctions and ${phases.join(', ')}`);
sync.disconnect();
