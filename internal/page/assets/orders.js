// Order entry, and the participant's orders. The exchange's lists are the truth: the page reads
// them again after each message of the channel user and each new subscription, so a change of
// replica loses nothing.

import { Refusal } from './account.js';
import { Money } from './money.js';
import { decimal, number } from './numbers.js';
import { arrange, inFormWords, orderOf, termsOf } from './ticket.js';

const id = (name) => document.getElementById(name);
const shown = 100; // the newest orders, beside the open ones
const readEvery = 200; // ms between two readings of the lists, at least

const stateOf = (o) => ({ done: o.done_reason === 'filled' ? 'filled' : 'cancelled', active: 'waits for its stop' })[o.status] ?? o.status;
const average = (o) => (o.executed_value / o.filled_size).toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits: 8, useGrouping: false });

export class Orders {
  // changed() is called when an order has changed. symbolOf(id) names a product, and productOf(id)
  // gives it. asks() gives the order book's offers, the best first.
  constructor(changed, symbolOf, productOf, asks) {
    this.asks = asks;
    this.money = new Money(productOf, symbolOf);
    this.changed = changed;
    this.symbolOf = symbolOf;
    this.use(null);
    const form = id('ticket-form');
    form.onchange = form.oninput = () => this.label();
    form.onsubmit = (event) => {
      event.preventDefault();
      this.enter(new FormData(form));
    };
    id('use-most').onclick = () => {
      id('quantity').value = id('use-most').value;
      this.label();
    };
    id('cancel-all').onclick = () => this.cancelAll();
  }

  // use begins to trade with an account, or with null ends it. Each order gets the further fields.
  use(account, fields = {}) {
    this.account = account;
    this.fields = fields;
    this.listed = [];
    this.unlisted = []; // entered here, and not in the lists: sent, rejected, or without an answer
    this.told = null; // by order: what was said of it last; null: the lists are not read yet
    this.sending = Promise.resolve();
    document.body.classList.toggle('trading', account !== null);
    for (const name of ['ticket', 'orders', 'balances', 'fills']) id(name).hidden = !account;
    this.money.clear();
    id('answer').textContent = id('cancel-result').textContent = '';
    this.draw();
    this.read();
  }

  // show makes the ticket one of another product, whose quantities are multiples of the lot.
  show(product, lot) {
    const quantity = id('quantity');
    if (this.lot !== Number(lot)) quantity.value = number(100 * lot).replaceAll(',', '');
    this.lot = Number(lot);
    this.lastPrice = '';
    this.product = product;
    id('price').value = id('stop-price').value = '';
    this.label();
    this.draw();
    this.read();
  }

  // resting gives the open limit orders in the product that is shown, each with its open quantity.
  resting() {
    return this.listed
      .filter((o) => o.status === 'open' && o.product_id === this.product && o.price)
      .map((o) => ({ side: o.side, price: Number(o.price), size: o.size - o.filled_size }));
  }

  // pick takes a price from the order book; suggest does it while there is none.
  pick(price) {
    id('price').value = price;
    this.label();
  }

  suggest(price) {
    this.lastPrice = price;
    if (!id('price').value && document.activeElement !== id('price')) this.pick(price);
  }

  label() {
    arrange();
    const order = new FormData(id('ticket-form'));
    const market = !order.has('price');
    id('enter').textContent = `${order.get('side') === 'buy' ? 'Buy' : 'Sell'} ${this.symbolOf(this.product)}`;
    id('enter').className = order.get('side');
    this.money.estimate(this.product, order.get('quantity'), order.get('price') ?? order.get('stop_price') ?? this.lastPrice, market);
    this.afford();
  }

  // afford shows the largest order of the form's kind. The exchange checks a buy at its limit
  // price, or else at its stop price, or else against the order book.
  afford() {
    const order = new FormData(id('ticket-form'));
    const price = order.get('price') ?? order.get('stop_price');
    let offers = [];
    if (price === null) offers = this.asks().map((level) => ({ price: level.text, size: level.size.toFixed(8) }));
    else if (decimal(price) > 0) offers = [{ price: price.trim() }];
    this.money.afford(this.product, order.get('side'), offers);
  }

  // enter sends an order when the earlier ones are answered, so that they keep their sequence.
  enter(form) {
    const { account } = this;
    let order;
    try {
      order = { product_id: this.product, ...orderOf(form), client_oid: crypto.randomUUID(), ...this.fields };
    } catch (error) {
      id('answer').textContent = `Not sent: ${error.message}`;
      return;
    }
    id('cancel-result').textContent = '';
    const entered = Date.now();
    const own = { ...order, status: 'sent', filled_size: '0', created_at: new Date(entered).toISOString() };
    this.unlisted = [own, ...this.unlisted].slice(0, shown);
    this.draw();
    this.sending = this.sending.then(async () => {
      try {
        // An order that has waited long might meet another market than the user saw.
        if (account !== this.account || Date.now() - entered > 30000) throw new Refusal('not sent: an earlier order had no answer');
        Object.assign(own, await account.request('POST', '/orders', order));
      } catch (error) {
        if (error instanceof Refusal) Object.assign(own, { status: 'rejected', cancel_reason: inFormWords(error.message) });
        else Object.assign(own, { status: 'unknown', cancel_reason: 'no replica has answered; it may still be executed' });
      }
      this.draw();
      this.read();
    });
  }

  async cancel(order) {
    try {
      await this.account.request('DELETE', `/orders/${order.id}`);
    } catch (error) {
      // After a repetition, the first try may have cancelled it. The list shows how it ended.
      if (error.message !== 'Order already done') id('answer').textContent = `Not cancelled: ${error.message}`;
    }
    this.read();
  }

  // cancelAll cancels the participant's orders in all markets, also those of FIX and OUCH, which
  // the page cannot list. It waits for the orders that are on their way, so it cancels them too.
  cancelAll() {
    const { account } = this;
    id('cancel-result').textContent = 'Cancelling…';
    this.sending = this.sending.then(async () => {
      if (account !== this.account) return;
      let result = 'All your orders are cancelled, in every market, including those sent over FIX or OUCH.';
      try {
        await account.request('DELETE', '/orders?all_sessions=true');
      } catch (error) {
        result = `${error instanceof Refusal ? 'Not cancelled' : 'Your orders may still be open'}: ${error.message}`;
      }
      if (account === this.account) id('cancel-result').textContent = result;
      this.read();
    });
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
        balances: this.money.readBalances(account, current).then(() => this.afford()),
        fills: this.money.readFills(account, current),
        fees: this.money.readRates(account, this.product).then(() => this.label()),
      };
      const results = await Promise.allSettled(Object.values(lists));
      const failed = results.findIndex((r) => r.status === 'rejected');
      if (current() && failed >= 0) {
        this.complaint = `The ${Object.keys(lists)[failed]} cannot be read: ${results[failed].reason.message}`;
        id('answer').textContent = this.complaint;
        this.stale ||= results.some((r) => r.status === 'rejected' && !(r.reason instanceof Refusal));
      } else if (id('answer').textContent === this.complaint) {
        id('answer').textContent = '';
      }
      await new Promise((wait) => setTimeout(wait, readEvery));
    }
    this.reading = false;
  }

  // readOrders shows the open orders also if the ended ones cannot be read.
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
  }

  draw() {
    const rank = (o) => (o.status === 'sent' ? Infinity : Date.parse(o.created_at));
    const orders = [...this.unlisted, ...this.listed].sort((a, b) => rank(b) - rank(a) || 0);
    this.changed();
    const body = id('order-rows');
    const focused = document.activeElement?.dataset.order;
    body.replaceChildren(...orders.map((o) => this.row(o)));
    body.querySelector(`[data-order="${focused}"]`)?.focus();
    id('no-orders').hidden = orders.length > 0;
    if (!this.told) return;
    const words = this.wordsOf(orders);
    const news = [...words].find(([order, text]) => this.told.get(order) !== text);
    if (news) id('answer').textContent = news[1];
    this.told = words;
  }

  row(o) {
    const row = document.createElement('tr');
    const cell = (text, kind) => {
      const c = row.insertCell();
      c.textContent = text;
      if (kind) c.className = kind;
      return c;
    };
    cell(this.what(o), o.side === 'buy' ? 'up' : 'down');
    cell(o.price || 'market').appendChild(document.createElement('small')).textContent = termsOf(o);
    cell(o.filled_size > 0 ? `${number(o.filled_size)} at ${average(o)}` : '–');
    cell(o.cancel_reason ? `${stateOf(o)}: ${o.cancel_reason}` : stateOf(o), 'state');
    const last = cell('');
    if (o.status === 'open' || o.status === 'active') {
      const button = last.appendChild(document.createElement('button'));
      button.type = 'button';
      button.dataset.order = o.id;
      button.textContent = 'Cancel';
      button.setAttribute('aria-label', `Cancel ${this.what(o)}`);
      button.onclick = () => this.cancel(o);
    }
    return row;
  }

  what(o) {
    return `${o.side === 'buy' ? 'Buy' : 'Sell'} ${number(o.size)} ${this.symbolOf(o.product_id)}`;
  }

  // wordsOf says what became of each order.
  wordsOf(orders) {
    return new Map(
      orders.map((o) => {
        const filled = o.filled_size > 0 ? `, ${number(o.filled_size)} filled at ${average(o)}` : '';
        return [o.client_oid ?? o.id, `${this.what(o)}: ${stateOf(o)}${filled}${o.cancel_reason ? `, ${o.cancel_reason}` : ''}`];
      }),
    );
  }
}
