// An instrument's phase. In a call phase: the curves of demand and supply, and the indicative price.

import { decimalsOf, number } from './numbers.js';

const id = (name) => document.getElementById(name);

// phaseName is a phase as the page calls it: opening_call is "Opening auction".
export const phaseName = (phase) => phase[0].toUpperCase() + phase.slice(1).replace('_call', ' auction');

export class Auction {
  constructor() {
    this.clear();
  }

  clear() {
    this.state = null; // the last message of the channel auction
    id('phase').hidden = true;
  }

  // take shows a message of the channel auction.
  take(m) {
    this.state = m;
    const phase = id('phase');
    phase.hidden = false;
    phase.textContent = phaseName(m.phase);
    phase.className = this.inCall ? 'call' : m.phase;
  }

  get inCall() {
    return this.state?.phase.endsWith('_call') ?? false;
  }

  // price is the indicative price as it came; null: nothing would trade.
  get price() {
    return (this.inCall && this.state.open_price) || null;
  }

  // words says what would trade.
  words() {
    const m = this.state;
    if (!this.price) return 'No indicative price yet';
    const imbalance = Number(m.imbalance_size) ? `imbalance ${number(m.imbalance_size)} to ${m.imbalance_side}` : 'no imbalance';
    return `Indicative price ${m.open_price}, volume ${number(m.open_size)}, ${imbalance}`;
  }

  // unseen is how much a side has at the indicative price beyond its levels: market orders and hidden
  // shares. The curve is raised by it, so that it passes through what the exchange has indicated.
  unseen(side, levels) {
    if (!this.price) return 0;
    const m = this.state;
    const all = Number(m.open_size) + (m.imbalance_side === side ? Number(m.imbalance_size) : 0);
    const trades = (level) => (side === 'buy' ? level.price >= Number(this.price) : level.price <= Number(this.price));
    return Math.max(0, all - (levels.findLast(trades)?.total ?? 0));
  }

  // draw shows the curves of a call phase. Each side's levels come best first, with the shares up to there.
  draw(bids, asks) {
    id('auction').hidden = !this.inCall;
    id('depth').hidden = this.inCall;
    if (!this.inCall) return;
    id('auction-result').textContent = this.words();
    const { corridor_low: low, corridor_high: high } = this.state;
    id('price-band').textContent = Number(low) ? `Price band ${low} to ${high}` : '';
    id('auction-picture').setAttribute('aria-label', `Demand and supply by price. ${this.words()}`);
    const prices = [...bids, ...asks].map((level) => level.price).sort((a, b) => a - b);
    const middle = this.price ? Number(this.price) : prices[prices.length >> 1];
    const decimals = decimalsOf(this.price ?? (bids[0] ?? asks[0])?.text ?? '');
    const away = prices.map((price) => Math.abs(price - middle)).sort((a, b) => a - b);
    const half = 1.05 * Math.max(Math.min(away.at(-1) ?? 0, 4 * (away[away.length >> 1] ?? 0)), 5 * 10 ** -decimals); // without a few orders far off
    const curves = [this.curve('buy', bids, middle + half, middle - half), this.curve('sell', asks, middle - half, middle + half)];
    const most = Math.max(Number.MIN_VALUE, ...curves.map((steps) => steps.at(-1).total));
    const x = (price) => (500 + (500 * (price - middle)) / half).toFixed(1);
    const y = (total) => (100 - (95 * total) / most).toFixed(1);
    const path = (steps) => `M${x(steps[0].price)} 100` + steps.map((s) => `H${x(s.price)}V${y(s.total)}`).join('') + 'V100';
    const empty = middle === undefined;
    id('demand').setAttribute('d', empty ? '' : path(curves[0]));
    id('supply').setAttribute('d', empty ? '' : path(curves[1]));
    id('indicative').setAttribute('d', this.price ? `M500 100V0M0 ${y(Number(this.state.open_size))}H1000` : '');
    for (const [name, price] of [['from', middle - half], ['middle', middle], ['to', middle + half]]) {
      id(`auction-${name}`).textContent = empty ? '' : price.toFixed(decimals);
    }
    id('auction-middle').className = this.price ? 'indicated' : '';
  }

  // curve gives the steps of a side between two prices, from the one at which it has least.
  curve(side, levels, from, to) {
    const up = Math.sign(to - from);
    const unseen = this.unseen(side, levels);
    const at = (price) => ({ price, total: unseen + (levels.findLast((l) => up * l.price <= up * price)?.total ?? 0) });
    const inside = levels.filter((l) => up * l.price > up * from && up * l.price < up * to);
    return [at(from), ...inside.map((l) => ({ price: l.price, total: unseen + l.total })), at(to)];
  }
}
