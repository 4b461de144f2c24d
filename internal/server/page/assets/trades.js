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
  }

  // add takes trades of either kind: of the feed (match, last_match) or of REST.
  add(trades) {
    let sorted = true;
    for (const t of trades) {
      const newest = this.all[0]?.id ?? 0;
      if (t.trade_id <= newest && this.all.some((known) => known.id === t.trade_id)) continue;
      sorted &&= t.trade_id > newest;
      // The side told is that of the order that rested: the other one made the trade.
      this.all.unshift({ id: t.trade_id, price: t.price, size: Number(t.size), time: t.time, bought: t.side === 'sell' });
    }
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
      row.className = t.bought ? 'up' : 'down';
      row.cells[0].textContent = `${t.bought ? '▲' : '▼'} ${t.price}`;
      row.cells[1].textContent = number(t.size);
      row.cells[2].textContent = t.time.slice(11, 19);
    });
  }
}
