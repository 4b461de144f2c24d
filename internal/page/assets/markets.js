// The list of markets, with the last price and the phase of each.

import { phaseName } from './auction.js';

const id = (name) => document.getElementById(name);
const most = 50; // markets shown; each one takes a subscription
const settle = 300; // ms without a change of the list until its prices are asked for

// symbolOf is the short name of a product, and nameOf the one that no other product has.
export const symbolOf = (product) => product.symbol ?? decodeURIComponent(product.base_currency);
export const nameOf = (product) => product.symbol ?? decodeURIComponent(product.id);

function stateOf(product) {
  if (product.status !== 'online') return 'Closed';
  if (product.status_message === 'halted') return 'Halted';
  return product.phase ? phaseName(product.phase) : '';
}

export class Markets {
  // follow(ids) is called with the products whose tickers the list needs.
  constructor(follow) {
    this.follow = follow;
    this.products = [];
    this.rows = new Map(); // by product id
    id('market-filter').oninput = () => this.draw();
    id('market-filter').onkeydown = (event) => event.key === 'Enter' && id('market-rows').querySelector('a')?.click();
    id('instrument').onchange = (event) => (location.hash = encodeURIComponent(event.target.value));
    id('open-markets').onclick = () => this.open(!document.body.classList.contains('choosing'));
    id('market-rows').onclick = () => this.open(false);
  }

  // open unfolds the list on a narrow screen. A wide one always shows it.
  open(open) {
    document.body.classList.toggle('choosing', open);
    id('open-markets').ariaExpanded = open;
  }

  list(products) {
    this.products = products;
    this.offer();
    this.draw();
  }

  // offer fills the header's menu, which has all markets. An open menu must keep its options.
  offer() {
    const menu = id('instrument');
    const options = [...menu.options];
    this.products.forEach((p, i) => {
      const option = options[i] ?? menu.appendChild(new Option());
      if (option.value !== p.id) option.value = p.id;
      if (option.text !== nameOf(p)) option.text = nameOf(p);
    });
    for (const option of options.slice(this.products.length)) option.remove();
    if (this.chosen && menu.value !== this.chosen) menu.value = this.chosen;
  }

  // choose marks the market that the page shows.
  choose(product) {
    this.chosen = product.id;
    id('instrument').value = product.id;
    id('open-markets').textContent = nameOf(product);
    this.draw();
  }

  // quote shows a message of the channel ticker or ticker_batch.
  quote(m) {
    const row = this.rows.get(m.product_id);
    if (!row) return;
    const change = m.price !== null && Number(m.open_24h) ? (100 * (m.price - m.open_24h)) / m.open_24h : null;
    row.price.textContent = m.price ?? '–';
    row.change.textContent = change === null ? '' : `${change < 0 ? '−' : change > 0 ? '+' : ''}${Math.abs(change).toFixed(2)} %`;
    row.change.className = change < 0 ? 'down' : change > 0 ? 'up' : '';
  }

  // draw keeps the rows that stay, and with them their prices and the focus.
  draw() {
    const wanted = id('market-filter').value.trim().toLowerCase();
    const found = this.products.filter((p) => nameOf(p).toLowerCase().includes(wanted));
    const shown = found.slice(0, most);
    const before = [...this.rows.keys()].join();
    this.rows = new Map(shown.map((p) => [p.id, this.rows.get(p.id) ?? this.row(p)]));
    for (const p of shown) {
      const { link, name, state } = this.rows.get(p.id);
      name.textContent = nameOf(p);
      state.textContent = stateOf(p);
      link.ariaCurrent = p.id === this.chosen ? 'true' : null;
    }
    const cut = `The first ${most} of ${found.length.toLocaleString('en')}. Search to find others.`;
    id('market-note').textContent = found.length > most ? cut : found.length ? '' : 'No market has this name.';
    if ([...this.rows.keys()].join() === before) return;
    id('market-rows').replaceChildren(...[...this.rows.values()].map((row) => row.link));
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.follow([...this.rows.keys()]), settle);
  }

  row(product) {
    const link = document.createElement('a');
    link.href = `#${encodeURIComponent(product.id)}`;
    const [name, price, state, change] = ['strong', 'span', 'small', 'small'].map((tag) => link.appendChild(document.createElement(tag)));
    price.textContent = '–';
    return { link, name, price, state, change };
  }
}
