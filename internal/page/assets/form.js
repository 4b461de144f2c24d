// The order form: it shows what its order would cost, asks about a doubtful order, and passes each
// intention on once.

import { reasonOf } from './answer.js';
import { id, write } from './dom.js';
import { estimate, far } from './estimate.js';
import { symbolOf } from './markets.js';
import { decimal, number } from './numbers.js';
import { arrange, chosenSide, orderOf } from './ticket.js';

/** @import { Orders } from './orders.js' */

const bounce = 1000; // ms in which a second tap or Enter key on an unchanged form is a slip

export class Form {
  /** @type {Product | undefined} */
  product;
  sentAt = -Infinity;
  priceTyped = false; // true once the user has edited the price of this product

  /**
   * quotes(side) returns what an order of that side meets.
   * @param {Orders} orders
   * @param {(side: Side) => Quotes} quotes
   */
  constructor(orders, quotes) {
    this.orders = orders;
    this.quotes = quotes;
    const form = id('ticket-form');
    form.oninput = () => this.edited();
    id('price').oninput = () => { this.priceTyped = true; };
    form.onchange = () => this.draw();
    form.onsubmit = (event) => {
      event.preventDefault();
      this.submit();
    };
    id('use-most').onclick = () => {
      id(id('funds').disabled ? 'quantity' : 'funds').value = id('use-most').value;
      this.edited();
    };
    id('doubt-back').onclick = () => id('doubt').close();
    // On a phone the form is below the first screen, so two buttons in the header lead to it.
    for (const side of ['buy', 'sell']) {
      id(`to-${side}`).onclick = () => {
        id(`side-${side}`).click();
        id(`side-${side}`).focus({ preventScroll: true });
        id('ticket').scrollIntoView();
      };
    }
  }

  /**
   * show makes the form one of another product.
   * @param {Product} product
   */
  show(product) {
    const lot = product.base_increment;
    if (this.product?.base_increment !== lot) id('quantity').value = number(100 * Number(lot)).replaceAll(',', '');
    if (this.product?.quote_currency !== product.quote_currency) id('funds').value = '';
    this.product = product;
    id('price').value = '';
    this.priceTyped = false;
    id('stop-price').value = '';
    id('doubt').close();
    this.edited();
  }

  /**
   * pick takes a price from the order book.
   * @param {string} price
   */
  pick(price) {
    id('price').value = price;
    this.edited();
  }

  /**
   * suggest fills in a price while the form has none, unless the user has emptied the field.
   * @param {string} price
   */
  suggest(price) {
    if (this.priceTyped || id('price').value || document.activeElement === id('price')) return;
    id('price').value = price;
    this.draw();
  }

  edited() {
    if (id('answer').textContent.startsWith('Not sent:')) write(id('answer'), '');
    this.sentAt = -Infinity;
    this.draw();
  }

  draw() {
    const { product } = this;
    if (!product) return;
    arrange();
    const side = chosenSide();
    write(id('enter'), `${side === 'buy' ? 'Buy' : 'Sell'} ${symbolOf(product)}`);
    write(id('funds-currency'), product.quote_currency);
    id('enter').className = side;
    this.orders.money.afford(product, side, this.offers(), !id('funds').disabled);
    let order;
    try {
      order = orderOf();
    } catch {
      // The user is still typing. submit says what is wrong.
    }
    const cost = order && this.costOf(order, product);
    write(id('estimate-cost'), cost?.text ?? '');
    write(id('estimate-doubt'), cost?.doubt ?? '');
  }

  // offers returns the prices at which the exchange checks the buying power for a buy: its limit
  // price, or else its stop price, or else the order book.
  offers() {
    const price = [id('price'), id('stop-price')].find((field) => !field.disabled)?.value.trim();
    if (price !== undefined) return decimal(price) > 0 ? [{ price }] : [];
    return this.quotes('buy').levels.map((level) => ({ price: level.text, size: level.size.toFixed(8) }));
  }

  /**
   * @param {Terms} order
   * @param {Product} product
   */
  costOf(order, product) {
    return estimate(order, product, this.quotes(order.side), this.orders.money.ratesFor(product));
  }

  submit() {
    const { product } = this;
    if (!product || performance.now() - this.sentAt < bounce) return;
    let order;
    try {
      order = orderOf();
    } catch (error) {
      write(id('answer'), `Not sent: ${reasonOf(error)}`);
      return;
    }
    // In an outage the order is not sent, so there is no price to confirm.
    if (!this.orders.outage && this.costOf(order, product).doubt) this.confirm(order, product);
    else this.send(order, product);
  }

  /**
   * confirm asks the user. The book moves while she reads, so it asks again if the order has become
   * much worse than the question said.
   * @param {Terms} order
   * @param {Product} product
   */
  confirm(order, product, title = 'Check the price') {
    const shown = this.costOf(order, product);
    write(id('doubt-title'), title);
    write(id('doubt-text'), `${shown.doubt}\n${shown.text}`.trim());
    write(id('doubt-send'), `${id('enter').textContent} anyway`);
    id('doubt-send').onclick = () => {
      if (!id('doubt').open) return;
      id('doubt').close();
      const now = this.costOf(order, product);
      const worse = (order.side === 'buy' ? 1 : -1) * (now.average / shown.average - 1);
      const changed = Number.isNaN(worse) ? now.doubt && now.doubt !== shown.doubt : worse > far;
      if (changed) this.confirm(order, product, 'The price has changed');
      else this.send(order, product);
    };
    id('doubt').showModal();
  }

  /**
   * @param {Terms} order
   * @param {Product} product
   */
  send(order, product) {
    this.orders.enter({ product_id: product.id, ...order });
    if (!this.orders.outage) this.sentAt = performance.now();
  }
}
