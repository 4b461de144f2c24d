// The participant's balances and fills, and the value and the fee of the order in the ticket.

import { amount, decimal, number } from './numbers.js';

const id = (name) => document.getElementById(name);
const shownFills = 50;

function drawRows(body, rows) {
  body.replaceChildren();
  for (const cells of rows) {
    const row = body.insertRow();
    for (const text of cells) row.insertCell().textContent = text;
  }
}

export class Money {
  // productOf(id) gives a listed product, and symbolOf(id) its name.
  constructor(productOf, symbolOf) {
    this.productOf = productOf;
    this.symbolOf = symbolOf;
  }

  // clear shows nothing, and does not say that a list is empty before it has been read.
  clear() {
    Object.assign(this, { rates: undefined, ratesOf: undefined });
    drawRows(id('balance-rows'), []);
    drawRows(id('fill-rows'), []);
    id('no-balances').hidden = true;
    id('no-fills').hidden = true;
  }

  // The next two read and draw a list. current() tells whether the account is still logged in.
  async readBalances(account, current) {
    const held = (await account.request('GET', '/accounts')).filter((a) => Number(a.balance) !== 0);
    if (!current()) return;
    drawRows(id('balance-rows'), held.map((a) => [a.currency, amount(a.balance), amount(a.hold), amount(a.available)]));
    id('no-balances').hidden = held.length > 0;
  }

  async readFills(account, current) {
    const fills = await account.request('GET', `/fills?limit=${shownFills}`);
    if (!current()) return;
    drawRows(id('fill-rows'), fills.map((f) => [
      `${f.side === 'buy' ? 'Bought' : 'Sold'} ${number(f.size)} ${this.symbolOf(f.product_id)}`, f.price,
      `${amount(f.fee)} ${this.productOf(f.product_id)?.quote_currency ?? ''}`, f.created_at.slice(11, 19),
    ]));
    id('no-fills').hidden = fills.length > 0;
  }

  async readRates(account, product) {
    if (!product) return;
    const rates = await account.request('GET', `/fees?product_id=${encodeURIComponent(product)}`);
    Object.assign(this, { rates, ratesOf: product });
  }

  // estimate shows what an order is worth, and its fee if it trades at once and if it rests. A
  // market order has the last price, or its stop price.
  estimate(product, quantity, price, market) {
    const value = decimal(quantity) * decimal(price);
    const quote = this.productOf(product)?.quote_currency;
    const money = (n) => `${number(n)} ${quote}`;
    let text = value > 0 && quote ? `Value${market ? ' about' : ''} ${money(value)}` : '';
    if (text && this.ratesOf === product) {
      const [maker, taker] = [this.rates.maker_fee_rate, this.rates.taker_fee_rate].map((rate) => value * rate);
      text += `, fee ${money(taker)}${market || maker === taker ? '' : `, or ${money(maker)} if it rests`}`;
    }
    id('estimate').textContent = text;
  }
}
