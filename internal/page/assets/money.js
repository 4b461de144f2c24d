// The participant's balances and fills. For the order in the ticket: its value, its fee, and the
// largest quantity that the participant can afford.

import { mostToBuy, mostToSell } from './afford.js';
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
    Object.assign(this, { rates: undefined, ratesOf: undefined, held: [] });
    id('buying-power').hidden = id('use-most').disabled = true;
    drawRows(id('balance-rows'), []);
    drawRows(id('fill-rows'), []);
    id('no-balances').hidden = true;
    id('no-fills').hidden = true;
  }

  // The next two read and draw a list. current() tells whether the account is still logged in.
  async readBalances(account, current) {
    const held = (await account.request('GET', '/accounts')).filter((a) => Number(a.balance) !== 0);
    if (!current()) return;
    this.held = held;
    drawRows(id('balance-rows'), held.map((a) => [a.currency, amount(a.balance), amount(a.hold), amount(a.available)]));
    id('no-balances').hidden = held.length > 0;
  }

  async readFills(account, current) {
    const fills = await account.request('GET', `/fills?after=older-&limit=${shownFills}`);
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

  // afford shows how much of a product the available balance buys or sells. offers are what a buy
  // would pay, as for mostToBuy. A participant without balances may not need any, and sees nothing.
  afford(productId, side, offers) {
    const product = this.productOf(productId);
    id('buying-power').hidden = !product || this.held.length === 0;
    if (id('buying-power').hidden) {
      id('use-most').disabled = true;
      return;
    }
    const currency = side === 'buy' ? product.quote_currency : product.base_currency;
    const available = this.held.find((a) => a.currency === currency)?.available ?? '0';
    let most = '';
    if (side === 'sell') most = mostToSell(product, available);
    else if (offers.length > 0 && this.ratesOf === productId) most = mostToBuy(product, available, this.rates, offers);
    const limit = most && `\nYou can ${side} up to ${amount(most)} ${product.base_currency}`;
    id('afford').textContent = `${amount(available)} ${currency} available${limit}`;
    id('use-most').value = most;
    id('use-most').disabled = !(most > 0);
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
