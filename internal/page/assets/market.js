// What a demo's pages know of its market: the ranking, the own firm's profit, and the resets.

const id = (name) => document.getElementById(name);
const every = 2000; // ms

export class Market {
  // firm() is the participant that is logged in, whose row stands out. wasReset() is called before
  // the page loads itself again.
  constructor(firm, wasReset) {
    this.firm = firm;
    this.wasReset = wasReset;
    this.look();
  }

  async look() {
    try {
      const state = await (await fetch('/page/market', { signal: AbortSignal.timeout(5 * every) })).json();
      // After a reset the feed's numbers and the orders' ids begin again.
      if ((this.resets ??= state.resets) !== state.resets) {
        this.wasReset();
        location.reload();
      }
      if (state.ranking) this.draw(state);
    } catch {
      // The last ranking stays.
    }
    setTimeout(() => this.look(), every);
  }

  draw({ ranking, profits = {} }) {
    Object.assign(this, { ranking, profits });
    id('ranking').hidden = false;
    id('ranking-value').textContent = `Value in ${ranking.currency}`;
    id('ranking-rows').replaceChildren(...ranking.firms.map(({ rank, participant, value }) => {
      const row = document.createElement('tr');
      if (participant === this.firm()) row.setAttribute('aria-current', 'true');
      for (const text of [rank, participant, this.money(value)]) row.insertCell().textContent = text;
      return row;
    }));
    this.drawStanding();
  }

  // drawStanding shows the rank, the value and the profit of the participant that is logged in.
  drawStanding() {
    const own = this.ranking?.firms.find((f) => f.participant === this.firm());
    id('standing').hidden = !own;
    if (!own) return;
    const { currency, firms } = this.ranking;
    const shared = firms.some((f) => f !== own && f.rank === own.rank);
    id('own-rank').textContent = `${own.rank} of ${firms.length}${shared ? ', shared' : ''}`;
    id('own-value').textContent = `${this.money(own.value)} ${currency}`;
    // A firm that the market file gives no funds has no opening value, and so no profit.
    id('own-profit').parentElement.hidden = !Object.hasOwn(this.profits, own.participant);
    const profit = this.money(this.profits[own.participant], { signDisplay: 'exceptZero' }).replace('-', '−');
    id('own-profit').textContent = `${profit} ${currency}`;
    id('own-profit').className = { '+': 'up', '−': 'down' }[profit[0]] ?? '';
  }

  // money writes a value in the ranking's currency. Small fortunes, as in BTC, get more decimals.
  money(value, options) {
    const maximumFractionDigits = Number(this.ranking.firms[0].value) < 1000 ? 8 : 2;
    return Number(value).toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits, ...options });
  }
}
