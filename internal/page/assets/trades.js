// The trades of one instrument, the newest first. Each is known by its number, so that what two
// replicas tell of the same trades fits together.

import { number } from './numbers.js';

const kept = 1000;
const rows = 24; // shown

export class Trades {
  constructor(body) {
    this.body = body;
    this.clear();
  }

  clear() {
    this.all = [];
    this.left = new Map(); // by trade id: the size that a cancel has left
  }

  // cancel takes a trade_cancel. Something may be left of an auction.
  cancel(m) {
    this.left.set(m.trade_id, Number(m.remaining_size));
    this.add([]);
  }

  // forget drops trades, which the replica may have cancelled while the page was not connected.
  forget(trades) {
    const old = new Set(trades);
    this.all = this.all.filter((t) => !old.has(t));
  }

  // add takes trades of either kind: of the feed (match, last_match) or of REST.
  add(trades) {
    let sorted = true;
    for (const t of trades) {
      const newest = this.all[0]?.id ?? 0;
      if (t.trade_id <= newest && this.all.some((known) => known.id === t.trade_id)) continue;
      sorted &&= t.trade_id > newest;
      // The side told is that of the order that rested: the other one made the trade.
      this.all.unshift({ id: t.trade_id, price: t.price, size: Number(t.size), time: t.time, bought: t.side === 'sell', auction: t.auction });
    }
    if (this.left.size) this.all = this.all.filter((t) => (t.size = this.left.get(t.id) ?? t.size) > 0);
    if (!sorted) this.all.sort((a, b) => b.id - a.id);
    this.all.length = Math.min(this.all.length, kept);
  }

  draw() {
    while (this.body.rows.length < Math.min(this.all.length, rows)) {
      const row = this.body.insertRow();
      for (let i = 0; i < 3; i++) row.insertCell();
    }
    while (this.body.rows.length > this.all.length) this.body.deleteRow(-1);
    [...this.body.rows].forEach((row, i) => {
      const t = this.all[i];
      row.className = t.auction ? '' : t.bought ? 'up' : 'down';
      row.cells[0].textContent = `${t.auction ? 'Auction' : t.bought ? '▲' : '▼'} ${t.price}`;
      row.cells[1].textContent = number(t.size);
      row.cells[2].textContent = t.time.slice(11, 19);
    });
  }
}
