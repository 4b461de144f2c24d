// An instrument's phase. In a call phase: the curves of demand and supply, and the indicative price.

import { id, write } from './dom.js';
import { decimalsOf, number } from './numbers.js';

/**
 * phaseName is a phase as the page calls it: opening_call is "Opening auction".
 * @param {string} phase
 */
export const phaseName = (phase) => phase[0].toUpperCase() + phase.slice(1).replace('_call', ' auction');

export class Auction {
  // state is the last message of the channel auction.
  /** @type {AuctionState | null} */
  state = null;

  clear() {
    this.state = null;
  }

  /**
   * take keeps a message of the channel auction.
   * @param {AuctionState} m
   */
  take(m) {
    this.state = m;
  }

  get inCall() {
    return this.state?.phase.endsWith('_call') ?? false;
  }

  // price is the indicative price as it came; null: nothing would trade.
  get price() {
    return (this.inCall && this.state?.open_price) || null;
  }

  // words says what would trade.
  words() {
    const m = this.state;
    if (!m || !this.price) return 'No indicative price yet';
    const imbalance = Number(m.imbalance_size) ? `imbalance ${number(m.imbalance_size)} to ${m.imbalance_side}` : 'no imbalance';
    return `Indicative price ${m.open_price}, volume ${number(m.open_size)}, ${imbalance}`;
  }

  /**
   * unseen is how much a side has at the indicative price beyond its levels: market orders and
   * hidden shares. The curve is raised by it, so that it passes through what the exchange has
   * indicated.
   * @param {Side} side
   * @param {Level[]} levels
   */
  unseen(side, levels) {
    const m = this.state;
    if (!m || !this.price) return 0;
    const all = Number(m.open_size) + (m.imbalance_side === side ? Number(m.imbalance_size) : 0);
    /** @param {Level} level */
    const trades = (level) => (side === 'buy' ? level.price >= Number(this.price) : level.price <= Number(this.price));
    return Math.max(0, all - (levels.findLast(trades)?.total ?? 0));
  }

  /**
   * draw shows the curves of a call phase. Each side's levels come best first, with the shares up
   * to there.
   * @param {Level[]} bids
   * @param {Level[]} asks
   */
  draw(bids, asks) {
    id('auction').hidden = !this.inCall;
    id('depth').hidden = this.inCall;
    if (!this.state || !this.inCall) return;
    write(id('auction-result'), this.words());
    const { corridor_low: low, corridor_high: high } = this.state;
    write(id('price-band'), Number(low) ? `Price band ${low} to ${high}` : '');
    id('auction-picture').setAttribute('aria-label', `Demand and supply by price. ${this.words()}`);
    const prices = [...bids, ...asks].map((level) => level.price).sort((a, b) => a - b);
    const middle = this.price ? Number(this.price) : prices[prices.length >> 1];
    const decimals = decimalsOf(this.price ?? (bids[0] ?? asks[0])?.text ?? '');
    const away = prices.map((price) => Math.abs(price - middle)).sort((a, b) => a - b);
    const half = 1.05 * Math.max(Math.min(away.at(-1) ?? 0, 4 * (away[away.length >> 1] ?? 0)), 5 * 10 ** -decimals); // without a few orders far off
    const curves = [this.curve('buy', bids, middle + half, middle - half), this.curve('sell', asks, middle - half, middle + half)];
    const most = Math.max(Number.MIN_VALUE, ...curves.map((steps) => steps[steps.length - 1].total));
    /** @param {number} price */
    const x = (price) => (500 + (500 * (price - middle)) / half).toFixed(1);
    /** @param {number} total */
    const y = (total) => (100 - (95 * total) / most).toFixed(1);
    /** @param {{price: number, total: number}[]} steps */
    const path = (steps) => `M${x(steps[0].price)} 100${steps.map((s) => `H${x(s.price)}V${y(s.total)}`).join('')}V100`;
    const empty = middle === undefined;
    id('demand').setAttribute('d', empty ? '' : path(curves[0]));
    id('supply').setAttribute('d', empty ? '' : path(curves[1]));
    id('indicative').setAttribute('d', this.price ? `M500 100V0M0 ${y(Number(this.state.open_size))}H1000` : '');
    for (const [name, price] of Object.entries({ from: middle - half, middle, to: middle + half })) {
      write(id(`auction-${name}`), empty ? '' : price.toFixed(decimals));
    }
    id('auction-middle').className = this.price ? 'indicated' : '';
  }

  /**
   * curve gives the steps of a side between two prices, from the one at which it has least.
   * @param {Side} side
   * @param {Level[]} levels
   * @param {number} from
   * @param {number} to
   */
  curve(side, levels, from, to) {
    const up = Math.sign(to - from);
    const unseen = this.unseen(side, levels);
    /** @param {number} price */
    const at = (price) => ({ price, total: unseen + (levels.findLast((l) => up * l.price <= up * price)?.total ?? 0) });
    const inside = levels.filter((l) => up * l.price > up * from && up * l.price < up * to);
    return [at(from), ...inside.map((l) => ({ price: l.price, total: unseen + l.total })), at(to)];
  }
}
