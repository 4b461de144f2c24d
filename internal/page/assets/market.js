// What a demo's pages know of its market: the ranking of the firms, and that it was reset.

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
      if (state.ranking) this.draw(state.ranking);
    } catch {
      // The last ranking stays.
    }
    setTimeout(() => this.look(), every);
  }

  draw({ currency, firms }) {
    const id = (name) => document.getElementById(name);
    const cents = { minimumFractionDigits: 2, maximumFractionDigits: Number(firms[0]?.value) < 1000 ? 8 : 2 };
    id('ranking').hidden = false;
    id('ranking-value').textContent = `Value in ${currency}`;
    id('ranking-rows').replaceChildren(...firms.map(({ rank, participant, value }) => {
      const row = document.createElement('tr');
      if (participant === this.firm()) row.setAttribute('aria-current', 'true');
      for (const text of [rank, participant, Number(value).toLocaleString('en', cents)]) row.insertCell().textContent = text;
      return row;
    }));
  }
}
