// The trades of one instrument, the newest first. Each is known by its number, so that what two
// replicas tell of the same trades fits together.

import { drawList, writeCells } from './dom.js';
import { quantitiesOf } from './numbers.js';

const kept = 1000;
const rows = 24; // shown

export class Trades {
  /** @type {Trade[]} */
  all = [];
  // left has the size that a cancel has left, by trade id.
  /** @type {Map<number, number>} */
  left = new Map();

  /** @param {HTMLElement} body */
  constructor(body) {
    this.body = body;
  }

  clear() {
    this.all = [];
    this.left = new Map();
  }

  /**
   * cancel takes a trade_cancel. Something may be left of an auction.
   * @param {TradeCancel} m
   */
  cancel(m) {
    this.left.set(m.trade_id, Number(m.remaining_size));
    this.add([]);
  }

  /**
   * forget drops trades, which the replica may have cancelled while the page was not connected.
   * @param {Trade[]} trades
   */
  forget(trades) {
    const old = new Set(trades);
    this.all = this.all.filter((t) => !old.has(t));
  }

  /**
   * add takes trades of either kind: of the feed (match, last_match) or of REST.
   * @param {Match[]} trades
   */
  add(trades) {
    let sorted = true;
    for (const t of trades) {
      const newest = this.all[0]?.id ?? 0;
      if (t.trade_id <= newest && this.all.some((known) => known.id === t.trade_id)) continue;
      sorted &&= t.trade_id > newest;
      // The side told is that of the order that rested: the other one made the trade.
      this.all.unshift({ id: t.trade_id, price: t.price, size: Number(t.size), time: t.time, bought: t.side === 'sell', auction: t.auction });
    }
    if (this.left.size) {
      for (const t of this.all) t.size = this.left.get(t.id) ?? t.size;
      this.all = this.all.filter((t) => t.size > 0);
    }
    if (!sorted) this.all.sort((a, b) => b.id - a.id);
    this.all.length = Math.min(this.all.length, kept);
  }

  /** @param {Product} [product] */
  draw(product) {
    const quantity = quantitiesOf(product);
    drawList(this.body, 'tr', this.all.slice(0, rows), (t) => t.id, (row, t) => {
      row.className = t.auction ? '' : t.bought ? 'up' : 'down';
      writeCells(row, [`${t.auction ? 'Auction' : t.bought ? '▲' : '▼'} ${t.price}`, quantity(t.size), t.time.slice(11, 19)]);
    });
  }
}
