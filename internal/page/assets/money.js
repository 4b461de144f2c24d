// The participant's balances, fills and fee rates, and the largest order that it can afford.

import { mostToBuy, mostToSell } from './afford.js';
import { child, drawList, id, write, writeCells } from './dom.js';
import { Ledger } from './ledger.js';
import { amount, exact, number } from './numbers.js';

/** @import { Account } from './account.js' */

const shownFills = 50;

/**
 * drawBalance gives each amount its own decimals. Exact amounts are long, so the hold stands
 * below the available amount, and not in a column.
 * @param {HTMLTableRowElement} row
 * @param {Balance} a
 */
function drawBalance(row, a) {
  writeCells(row, [a.currency, exact(a.balance)]);
  write(child(child(row, 'td', 2), 'span'), exact(a.available));
  write(child(child(row, 'td', 2), 'small', 1), Number(a.hold) ? `${exact(a.hold)} on hold` : '');
}

export class Money {
  ledger = new Ledger();
  /** @type {Balance[]} */
  held = [];
  /** @type {{product: string, rates: Rates} | undefined} */
  fees;

  /**
   * productOf(id) gives a listed product, and symbolOf(id) its name.
   * @param {(id: string) => Product | undefined} productOf
   * @param {(id: string) => string} symbolOf
   */
  constructor(productOf, symbolOf) {
    this.productOf = productOf;
    this.symbolOf = symbolOf;
  }

  /**
   * use begins with another account. It does not say that a list is empty before it has been read.
   * @param {Account | null} account
   */
  use(account) {
    this.held = [];
    this.fees = undefined;
    this.ledger.use(account);
    for (const name of ['balance-rows', 'fill-rows']) id(name).replaceChildren();
    for (const name of ['buying-power', 'no-balances', 'no-fills']) id(name).hidden = true;
  }

  /**
   * readBalances draws the balances, those of a product first. current() reports whether the
   * account is still logged in.
   * @param {Account} account
   * @param {() => boolean} current
   * @param {string} productId
   */
  async readBalances(account, current, productId) {
    /** @type {Balance[]} */
    const all = await account.request('GET', '/accounts');
    if (!current()) return;
    const product = this.productOf(productId);
    const first = [product?.base_currency, product?.quote_currency];
    this.held = all.filter((a) => Number(a.balance) !== 0).sort((a, b) => first.indexOf(b.currency) - first.indexOf(a.currency));
    drawList(id('balance-rows'), 'tr', this.held, (a) => a.currency, drawBalance);
    id('no-balances').hidden = this.held.length > 0;
    this.ledger.follow(all);
  }

  /**
   * @param {Account} account
   * @param {() => boolean} current
   */
  async readFills(account, current) {
    /** @type {Fill[]} */
    const fills = await account.request('GET', `/fills?after=older-&limit=${shownFills}`);
    if (!current()) return;
    drawList(id('fill-rows'), 'tr', fills, (f) => f.side + f.trade_id, (row, f) => writeCells(row, [
      `${f.side === 'buy' ? 'Bought' : 'Sold'} ${number(f.size)} ${this.symbolOf(f.product_id)}`, f.price,
      `${exact(f.fee)} ${this.productOf(f.product_id)?.quote_currency ?? ''}`, f.created_at.slice(11, 19),
    ]));
    id('no-fills').hidden = fills.length > 0;
  }

  /**
   * @param {Account} account
   * @param {() => boolean} current
   * @param {string} product
   */
  async readRates(account, current, product) {
    if (!product) return;
    const rates = await account.request('GET', `/fees?product_id=${encodeURIComponent(product)}`);
    if (current()) this.fees = { product, rates };
  }

  /**
   * ratesFor returns undefined until the product's rates are read.
   * @param {Product} product
   */
  ratesFor(product) {
    return this.fees?.product === product.id ? this.fees.rates : undefined;
  }

  /**
   * afford shows how much of a product the available balance buys or sells. offers are what a buy
   * would pay, as for mostToBuy. A participant without balances may not need any, and sees nothing.
   * @param {Product} product
   * @param {Side} side
   * @param {Offer[]} offers
   * @param {boolean} forAmount
   */
  afford(product, side, offers, forAmount) {
    id('buying-power').hidden = this.held.length === 0;
    const currency = side === 'buy' ? product.quote_currency : product.base_currency;
    const available = this.held.find((a) => a.currency === currency)?.available ?? '0';
    const rates = this.ratesFor(product);
    let most = '';
    if (available.startsWith('-')) most = ''; // a debt buys nothing
    else if (side === 'sell') most = mostToSell(product, available);
    else if (offers.length > 0 && rates) most = mostToBuy(product, available, rates, offers);
    const limit = most && `\nYou can ${side} up to ${amount(most)} ${product.base_currency}`;
    write(id('afford'), `${exact(available)} ${currency} available${limit}`);
    if (forAmount) most = side === 'buy' ? available : '';
    id('use-most').value = most;
    id('use-most').disabled = !(Number(most) > 0);
  }
}
