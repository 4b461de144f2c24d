// What a demo's pages know of its market: the ranking, the own firm's profit, and the resets.

import { drawList, id, write, writeCells } from './dom.js';
import { decimalsOf, padded } from './numbers.js';

const every = 2000; // ms

export class Market {
  /** @type {Ranking} */
  ranking = { currency: '', firms: [] };
  /** @type {Record<string, string>} */
  profits = {};
  /** @type {number | undefined} */
  resets;
  unreachable = false; // true if the last request found no demo at its address

  /**
   * firm() is the participant that is logged in, whose row stands out. wasReset() is called before
   * the page loads itself again.
   * @param {() => string | undefined} firm
   * @param {() => void} wasReset
   */
  constructor(firm, wasReset) {
    this.firm = firm;
    this.wasReset = wasReset;
    this.look();
  }

  async look() {
    const signal = AbortSignal.timeout(5 * every);
    const answer = await fetch('/page/market', { signal }).catch(() => null);
    this.unreachable = !answer && !signal.aborted;
    const state = answer?.ok ? await answer.json().catch(() => null) : null;
    setTimeout(() => this.look(), every);
    if (!state) return; // The last ranking stays.
    // After a reset the feed's numbers and the orders' ids begin again.
    this.resets ??= state.resets;
    if (this.resets !== state.resets) {
      this.wasReset();
      location.reload();
    }
    if (state.ranking) this.draw(state.ranking, state.profits ?? {});
  }

  /**
   * @param {Ranking} ranking
   * @param {Record<string, string>} profits
   */
  draw(ranking, profits) {
    this.ranking = ranking;
    this.profits = profits;
    document.body.classList.add('ranked');
    id('ranking').hidden = false;
    write(id('ranking-value'), `Value in ${ranking.currency}`);
    const decimals = Math.max(0, ...ranking.firms.map((f) => decimalsOf(this.money(f.value))));
    drawList(id('ranking-rows'), 'tr', ranking.firms, (f) => f.participant, (row, { rank, participant, value }) => {
      row.ariaCurrent = participant === this.firm() ? 'true' : null;
      writeCells(row, [String(rank), participant, padded(this.money(value), decimals)]);
    });
    this.drawStanding();
  }

  // drawStanding shows the rank, the value and the profit of the participant that is logged in.
  drawStanding() {
    const own = this.ranking.firms.find((f) => f.participant === this.firm());
    id('standing').hidden = !own;
    if (!own) return;
    const { currency, firms } = this.ranking;
    const shared = firms.some((f) => f !== own && f.rank === own.rank);
    write(id('own-rank'), `${own.rank} of ${firms.length}${shared ? ', shared' : ''}`);
    write(id('own-value'), `${this.money(own.value)} ${currency}`);
    // A firm that the market file gives no funds has no opening value, and so no profit.
    id('own-profit').parentElement?.toggleAttribute('hidden', !Object.hasOwn(this.profits, own.participant));
    const profit = this.money(this.profits[own.participant], { signDisplay: 'exceptZero' }).replace('-', '−');
    write(id('own-profit'), `${profit} ${currency}`);
    id('own-profit').className = { '+': 'up', '−': 'down' }[profit[0]] ?? '';
  }

  /**
   * money writes a value in the ranking's currency. Small fortunes, as in BTC, get more decimals.
   * @param {string} value
   * @param {Intl.NumberFormatOptions} [options]
   */
  money(value, options) {
    const maximumFractionDigits = Number(this.ranking.firms[0].value) < 1000 ? 8 : 2;
    return Number(value).toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits, ...options });
  }
}
