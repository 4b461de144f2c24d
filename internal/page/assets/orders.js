// Order entry, and the participant's orders. The exchange's lists are the truth: the page reads
// them again after each message of the channel user and each new subscription, so a change of
// replica loses nothing.

import { Refusal } from './account.js';
import { reasonOf } from './answer.js';
import { child, drawList, id, write } from './dom.js';
import { Money } from './money.js';
import { number } from './numbers.js';
import { inFormWords, termsOf } from './ticket.js';

/** @import { Account } from './account.js' */

const shown = 100; // the newest orders, beside the open ones
const readEvery = 200; // ms between two readings of the lists, at least
const longestWait = 30000; // ms that an order may wait for the answers to earlier ones
const noAnswer = { status: 'unknown', cancel_reason: 'no replica has answered; it may still be executed. Sending it again is safe' };
const notEntered = { status: 'not entered', cancel_reason: 'the exchange has no such order' };

/** @param {Order} o */
const stateOf = (o) => ({ done: o.done_reason === 'filled' ? 'filled' : 'cancelled', active: 'waits for its stop' })[o.status] ?? o.status;
/** @param {Order} o */
const isOpen = (o) => o.status === 'open' || o.status === 'active';

/**
 * average rounds an order's average price to nine digits, which fit into its cell on a phone.
 * @param {Order} o
 */
function average(o) {
  const price = Number(o.executed_value) / Number(o.filled_size);
  const maximumFractionDigits = Math.min(8, Math.max(2, 8 - Math.floor(Math.log10(Math.abs(price) || 1))));
  return price.toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits, useGrouping: false });
}

/** @param {Order} o */
const keyOf = (o) => o.client_oid ?? o.id;
/** @param {Order} o */
const rank = (o) => (o.status === 'sending' ? Infinity : Date.parse(o.created_at));

/**
 * post sends an order, and returns what has become of it.
 * @param {Account} account
 * @param {Terms} order
 */
async function post(account, order) {
  try {
    return await account.request('POST', '/orders', order);
  } catch (error) {
    return error instanceof Refusal ? { status: 'rejected', cancel_reason: inFormWords(reasonOf(error)) } : noAnswer;
  }
}

/**
 * lookUp asks what has become of an order that had no answer.
 * @param {Account} account
 * @param {Order} order
 */
async function lookUp(account, order) {
  try {
    return { cancel_reason: undefined, ...(await account.request('GET', `/orders/client:${order.client_oid}`)) };
  } catch (error) {
    if (error instanceof Refusal && error.message === 'NotFound') return notEntered;
    throw error;
  }
}

export class Orders {
  /** @type {Account | null} */
  account = null;
  /** @type {Order[]} */
  listed = [];
  // unlisted were entered here, and are not in the lists: on their way, rejected, or without an answer.
  /** @type {Order[]} */
  unlisted = [];
  // unanswered has the orders whose requests have had no answer, by their terms.
  /** @type {Map<string, Order>} */
  unanswered = new Map();
  // told has what was last said of each order. It is null until the lists are read.
  /** @type {Map<string | undefined, string> | null} */
  told = null;
  // cancels has the user's cancels, by the ids of their orders.
  /** @type {Map<string | undefined, Cancel>} */
  cancels = new Map();
  // cancelOfAll is the last press of "Cancel all", until the next order is entered.
  /** @type {Cancel | null} */
  cancelOfAll = null;
  outage = ''; // why no replica takes orders
  sending = Promise.resolve();
  product = '';
  fields = {};
  stale = false;

  /**
   * changed() is called when an order, a balance or a fee may have changed. symbolOf(id) names a
   * product, and productOf(id) gives it.
   * @param {() => void} changed
   * @param {(id: string) => string} symbolOf
   * @param {(id: string) => Product | undefined} productOf
   */
  constructor(changed, symbolOf, productOf) {
    this.money = new Money(productOf, symbolOf);
    this.changed = changed;
    this.symbolOf = symbolOf;
    this.productOf = productOf;
    this.use(null);
    id('cancel-all').onclick = () => this.cancelAll();
  }

  /**
   * use begins to trade with an account, or with null ends it. Each order gets the further fields.
   * @param {Account | null} account
   */
  use(account, fields = {}) {
    this.account = account;
    this.fields = fields;
    this.listed = [];
    this.unlisted = [];
    this.unanswered = new Map();
    this.cancels = new Map();
    this.cancelOfAll = null;
    this.told = null;
    this.sending = Promise.resolve();
    document.body.classList.toggle('trading', account !== null);
    for (const name of ['ticket', 'orders', 'balances', 'fills', 'ledger']) id(name).hidden = !account;
    this.money.use(account);
    for (const name of ['answer', 'unread']) write(id(name), '');
    this.draw();
    this.read();
  }

  /**
   * show follows another product.
   * @param {string} product
   */
  show(product) {
    this.product = product;
    this.draw();
    this.read();
  }

  /**
   * setOutage takes the reason why no replica takes orders, or '' if one does.
   * @param {string} outage
   */
  setOutage(outage) {
    if (outage === this.outage) return;
    this.outage = outage;
    write(id('unread'), ''); // The banner has the reason.
    this.draw();
    this.read();
  }

  open() {
    return [...this.unlisted, ...this.listed].filter(isOpen);
  }

  // resting gives the open limit orders in the product that is shown, each with its open quantity.
  resting() {
    return this.listed
      .filter((o) => o.status === 'open' && o.product_id === this.product && o.price)
      .map((o) => ({ side: o.side, price: Number(o.price), size: Number(o.size) - Number(o.filled_size) }));
  }

  /**
   * enter sends an order when the earlier ones are answered, so that they keep their sequence. A
   * user who has had no answer presses the button again. So the same terms then mean the same
   * order, with the same client_oid, which the exchange executes once.
   * @param {Terms & {product_id: string}} terms
   */
  enter(terms) {
    const { account, unanswered } = this;
    const key = JSON.stringify(terms);
    const earlier = unanswered.get(key);
    if (!account) return;
    if (earlier?.status === 'sending') {
      write(id('answer'), 'This order is on its way, and is not sent twice.');
      return;
    }
    // An order that waited for the end of an outage would meet another market than the user saw.
    if (this.outage) {
      write(id('answer'), `Not sent${earlier ? ' again' : ''}: ${this.outage}.`);
      return;
    }
    const order = { ...terms, client_oid: earlier?.client_oid ?? crypto.randomUUID(), ...this.fields };
    const entered = Date.now();
    /** @type {Order} */
    const own = { ...order, status: 'sending', filled_size: '0', created_at: new Date(entered).toISOString() };
    unanswered.set(key, own);
    const known = this.listed.some((o) => keyOf(o) === keyOf(own));
    if (!known) this.unlisted = [own, ...this.unlisted.filter((o) => o !== earlier)].slice(0, shown);
    if (!this.cancelOfAll?.pending) this.cancelOfAll = null;
    this.draw();
    this.sending = this.sending.then(async () => {
      // An order that has waited long might meet another market than the user saw.
      const late = account !== this.account || Date.now() - entered > longestWait;
      const unsent = earlier ? noAnswer : { status: 'rejected', cancel_reason: 'not sent: an earlier request had no answer' };
      Object.assign(own, late ? unsent : await post(account, order));
      if (own.status !== 'unknown') unanswered.delete(key);
      this.draw();
      if (known && own.id) write(id('answer'), 'This order had arrived before, and was not entered twice. Send it again for a second order.');
      this.read();
    });
  }

  /** @param {Order} order */
  cancel(order) {
    const cancel = { pending: true };
    this.cancels.set(order.id, cancel);
    this.draw();
    this.sendCancel(this.account, `/orders/${order.id}`, cancel);
  }

  // cancelAll cancels the participant's orders in all markets, also those of FIX and OUCH, which
  // the page cannot list. It waits for the orders that are on their way, so it cancels them too.
  cancelAll() {
    const { account } = this;
    const cancel = { pending: true };
    this.cancelOfAll = cancel;
    for (const order of this.open()) this.cancels.set(order.id, cancel);
    this.draw();
    this.sending = this.sending.then(() => this.sendCancel(account, '/orders?all_sessions=true', cancel));
  }

  /**
   * sendCancel repeats a cancel until the exchange answers, or the user logs out. Unlike an order,
   * a cancel is still wanted after a long outage.
   * @param {Account | null} account
   * @param {string} target
   * @param {Cancel} cancel
   */
  async sendCancel(account, target, cancel) {
    while (cancel.pending && account && account === this.account) {
      try {
        await account.request('DELETE', target);
        cancel.pending = false;
      } catch (error) {
        cancel.pending = !(error instanceof Refusal);
        // After a repetition, the first try may have cancelled it. The list shows how it ended.
        if (!cancel.pending && reasonOf(error) !== 'Order already done') cancel.refusal = reasonOf(error);
      }
    }
    this.draw();
    this.read();
  }

  // read reads the lists again. One reading runs at a time, so that no old answer follows a newer one.
  async read() {
    this.stale = true;
    if (this.reading) return;
    this.reading = true;
    while (this.stale && this.account) {
      const { account } = this;
      const current = () => account === this.account;
      this.stale = false;
      // Each list is drawn when it comes, so one that fails or is slow leaves the others as they are.
      const lists = {
        orders: this.readOrders(account, current),
        balances: this.money.readBalances(account, current, this.product).then(this.changed),
        fills: this.money.readFills(account, current),
        fees: this.money.readRates(account, current, this.product).then(this.changed),
      };
      const results = await Promise.allSettled(Object.values(lists));
      const failed = results.find((r) => r.status === 'rejected');
      const complains = failed && current() && !this.outage;
      write(id('unread'), complains ? `The ${Object.keys(lists)[results.indexOf(failed)]} cannot be read: ${reasonOf(failed.reason)}` : '');
      this.stale ||= results.some((r) => r.status === 'rejected' && !(r.reason instanceof Refusal));
      await new Promise((wait) => setTimeout(wait, readEvery));
    }
    this.reading = false;
  }

  /**
   * readOrders shows the open orders also if the ended ones cannot be read.
   * @param {Account} account
   * @param {() => boolean} current
   */
  async readOrders(account, current) {
    let answered = this.unlisted.filter((o) => o.id);
    const open = await account.request('GET', '/orders');
    let newest = this.listed.filter((o) => o.status === 'done');
    let failure;
    try {
      newest = await account.request('GET', `/orders?status=all&after=older-&limit=${shown}`);
    } catch (error) {
      failure = error;
      answered = [];
    }
    if (!current()) return;
    this.listed = [...new Map([...open, ...newest].map((o) => [o.id, o])).values()].sort((a, b) => (a.id < b.id ? 1 : -1));
    const known = new Set(this.listed.map((o) => o.client_oid));
    this.unlisted = this.unlisted.filter((o) => !known.has(o.client_oid) && !answered.includes(o));
    if (!failure) this.told ??= this.wordsOf(this.listed); // older orders are no news
    this.draw();
    if (failure) throw failure;
    for (const order of this.unlisted.filter((o) => o.status === 'unknown')) {
      Object.assign(order, await lookUp(account, order));
      this.draw();
    }
  }

  draw() {
    const orders = [...this.unlisted, ...this.listed].sort((a, b) => rank(b) - rank(a) || 0);
    this.changed();
    drawList(id('order-rows'), 'tr', orders, keyOf, (row, o) => this.fill(row, o));
    id('no-orders').hidden = orders.length > 0;
    write(id('cancel-result'), this.wordsOfCancelAll());
    if (!this.told) return;
    const words = this.wordsOf(orders);
    const news = [...words].find(([order, text]) => this.told?.get(order) !== text);
    if (news) write(id('answer'), news[1]);
    this.told = words;
  }

  /**
   * @param {HTMLTableRowElement} row
   * @param {Order} o
   */
  fill(row, o) {
    const [what, price, filled, state, action] = [0, 1, 2, 3, 4].map((i) => child(row, 'td', i));
    what.className = o.side === 'buy' ? 'up' : 'down';
    state.className = 'state';
    write(what, this.what(o));
    write(child(price, 'span'), o.price || 'market');
    write(child(price, 'small', 1), termsOf(o));
    write(filled, Number(o.filled_size) > 0 ? `${number(o.filled_size)} at ${average(o)}` : '–');
    const cancel = this.cancels.get(o.id);
    write(child(state, 'span'), this.outcomeOf(o, ': '));
    write(child(state, 'small', 1), this.wordsOfCancel(o));
    child(state, 'small', 1).className = cancel?.refusal || this.outage ? 'failed' : '';
    if (!isOpen(o)) {
      action.replaceChildren();
      return;
    }
    const button = child(action, 'button');
    button.type = 'button';
    button.dataset.order = o.id;
    button.ariaLabel = `Cancel ${this.what(o)}`;
    button.disabled = cancel !== undefined && !cancel.refusal;
    button.onclick = () => this.cancel(o);
    write(button, 'Cancel');
  }

  /** @param {Order} o */
  what(o) {
    const [verb, symbol] = [o.side === 'buy' ? 'Buy' : 'Sell', this.symbolOf(o.product_id)];
    if (o.funds) return `${verb} ${symbol} for ${number(o.funds)} ${this.productOf(o.product_id)?.quote_currency ?? ''}`;
    return `${verb} ${number(o.size ?? 0)} ${symbol}`;
  }

  /**
   * wordsOf says what became of each order.
   * @param {Order[]} orders
   */
  wordsOf(orders) {
    return new Map(
      orders.map((o) => {
        const filled = Number(o.filled_size) > 0 ? `, ${number(o.filled_size)} filled at ${average(o)}` : '';
        const cancel = this.wordsOfCancel(o);
        return [keyOf(o), `${this.what(o)}: ${this.outcomeOf(o, ', ')}${filled}${cancel && `. ${cancel}`}`];
      }),
    );
  }

  /**
   * outcomeOf joins an order's state and its reason. Some reasons begin with the state.
   * @param {Order} o
   * @param {string} separator
   */
  outcomeOf(o, separator) {
    const [state, why] = o.status === 'sending' && this.outage ? ['no answer yet', this.outage] : [stateOf(o), o.cancel_reason];
    return why?.startsWith(state) ? why : [state, why].filter(Boolean).join(separator);
  }

  /**
   * wordsOfCancel says what has become of the cancel of an order, unless the order's state says it.
   * @param {Order} o
   */
  wordsOfCancel(o) {
    const cancel = this.cancels.get(o.id);
    if (!cancel || stateOf(o) === 'cancelled') return '';
    if (cancel.refusal) return `Not cancelled: ${cancel.refusal}`;
    if (!isOpen(o)) return 'The cancel came too late';
    return cancel.pending ? this.wordsOfWait() : 'The order has ended'; // The list says how, when it is read.
  }

  wordsOfCancelAll() {
    const cancel = this.cancelOfAll;
    if (!cancel) return '';
    if (cancel.refusal) return `Not cancelled: ${cancel.refusal}`;
    return cancel.pending ? this.wordsOfWait() : 'All your orders are cancelled, in every market, including those sent over FIX or OUCH.';
  }

  wordsOfWait() {
    return this.outage ? `Not cancelled yet: ${this.outage}. This page keeps trying` : 'Cancelling…';
  }
}
