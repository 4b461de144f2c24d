// The list of markets, with the last price and the phase of each.

import { phaseName } from './auction.js';
import { drawList, element, id, write } from './dom.js';

const most = 50; // markets shown; each one takes a subscription
const settle = 300; // ms without a change of the list until its prices are asked for

/**
 * symbolOf is the short name of a product, and nameOf the one that no other product has.
 * @param {Product} product
 */
export const symbolOf = (product) => product.symbol ?? decodeURIComponent(product.base_currency);
/** @param {Product} product */
export const nameOf = (product) => product.symbol ?? decodeURIComponent(product.id);

/** @param {Product} product */
function stateOf(product) {
  if (product.status !== 'online') return 'Closed';
  if (product.status_message === 'halted') return 'Halted';
  return product.phase ? phaseName(product.phase) : '';
}

export class Markets {
  /**
   * follow(ids) is called with the products whose tickers the list needs.
   * @param {(ids: string[]) => void} follow
   */
  constructor(follow) {
    this.follow = follow;
    /** @type {Product[]} */
    this.products = [];
    /** @type {Map<string, {price: Element, change: Element}>} */
    this.rows = new Map(); // by product id
    id('market-filter').oninput = () => this.draw();
    id('market-filter').onkeydown = (event) => {
      if (event.key === 'Enter') id('market-rows').querySelector('a')?.click();
    };
    id('instrument').onchange = () => { location.hash = encodeURIComponent(id('instrument').value); };
    id('open-markets').onclick = () => this.open(!document.body.classList.contains('choosing'));
    id('market-rows').onclick = () => this.open(false);
  }

  /**
   * open unfolds the list on a narrow screen. A wide one always shows it.
   * @param {boolean} open
   */
  open(open) {
    document.body.classList.toggle('choosing', open);
    id('open-markets').ariaExpanded = String(open);
  }

  /** @param {Product[]} products */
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

  /**
   * choose marks the market that the page shows.
   * @param {Product} product
   */
  choose(product) {
    this.chosen = product.id;
    id('instrument').value = product.id;
    write(id('open-markets'), nameOf(product));
    this.draw();
  }

  /**
   * quote shows a message of the channel ticker or ticker_batch.
   * @param {Ticker} m
   */
  quote(m) {
    const row = this.rows.get(m.product_id);
    if (!row) return;
    const change = m.price !== null && Number(m.open_24h) ? 100 * (Number(m.price) / Number(m.open_24h) - 1) : NaN;
    write(row.price, m.price ?? '–');
    write(row.change, Number.isNaN(change) ? '' : `${change < 0 ? '−' : change > 0 ? '+' : ''}${Math.abs(change).toFixed(2)} %`);
    row.change.className = change < 0 ? 'down' : change > 0 ? 'up' : '';
  }

  // draw keeps the rows that stay, and with them their prices and the focus.
  draw() {
    const wanted = id('market-filter').value.trim().toLowerCase();
    const found = this.products.filter((p) => nameOf(p).toLowerCase().includes(wanted));
    const shown = found.slice(0, most);
    const before = [...this.rows.keys()].join();
    this.rows.clear();
    drawList(id('market-rows'), 'a', shown, (p) => p.id, (link, p) => {
      if (!link.href) link.append(element('strong'), element('span', '–'), element('small'), element('small'));
      const [name, price, state, change] = link.children;
      link.href = `#${encodeURIComponent(p.id)}`;
      link.ariaCurrent = p.id === this.chosen ? 'true' : null;
      write(name, nameOf(p));
      write(state, stateOf(p));
      this.rows.set(p.id, { price, change });
    });
    const cut = `The first ${most} of ${found.length.toLocaleString('en')}. Search to find others.`;
    write(id('market-note'), found.length > most ? cut : found.length ? '' : 'No market has this name.');
    if ([...this.rows.keys()].join() === before) return;
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.follow([...this.rows.keys()]), settle);
  }
}
