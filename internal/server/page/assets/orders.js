// Order entry, on a demo's own page: orders over the demo's FIX session, and a leader to kill.

import { number } from './numbers.js';

const id = (name) => document.getElementById(name);

export class Orders {
  // changed() is called when an order has changed.
  constructor(token, changed) {
    this.token = token;
    this.changed = changed;
    this.all = [];
    this.symbol = '';
    this.told = new Map(); // by order: what was said of it last
    document.body.classList.add('trading');
    for (const name of ['ticket', 'orders', 'leader']) id(name).hidden = false;
    const form = id('ticket-form');
    form.onchange = () => this.label();
    form.onsubmit = (event) => {
      event.preventDefault();
      this.enter(new FormData(form));
    };
    id('kill').onclick = () => this.change('kill', 'was killed');
    id('handover').onclick = () => this.change('handover', 'handed over');
    this.follow();
  }

  // show makes the ticket one of another instrument, whose quantities are multiples of the lot.
  show(symbol, lot) {
    const quantity = id('quantity');
    if (Number(quantity.step) !== Number(lot)) quantity.value = Number((100 * lot).toFixed(8));
    quantity.min = quantity.step = lot;
    this.symbol = symbol;
    id('price').value = '';
    this.label();
  }

  // resting gives the open limit orders in the instrument that is shown, each with its open quantity.
  resting() {
    return this.all
      .filter((o) => o.state === 'open' && o.symbol === this.symbol && o.price)
      .map((o) => ({ side: o.side, price: Number(o.price), size: o.quantity - o.filled }));
  }

  // pick takes a price from the order book; suggest does it while there is none.
  pick(price) {
    id('price').value = price;
  }

  suggest(price) {
    if (!id('price').value && document.activeElement !== id('price')) this.pick(price);
  }

  label() {
    const order = new FormData(id('ticket-form'));
    const market = order.get('type') === 'market';
    id('price').disabled = market;
    id('enter').textContent = `${order.get('side') === 'buy' ? 'Buy' : 'Sell'} ${this.symbol}`;
    id('enter').className = order.get('side');
  }

  async request(path, body) {
    const answer = await fetch(`/demo/${path}`, {
      method: body === undefined ? 'GET' : 'POST',
      headers: { 'Demo-Token': this.token },
      body: body === undefined ? undefined : JSON.stringify(body),
    });
    const result = await answer.json();
    if (!answer.ok) throw new Error(result.message);
    return result;
  }

  async enter(order) {
    id('answer').textContent = '';
    try {
      await this.request('order', { side: order.get('side'), symbol: this.symbol, quantity: number(order.get('quantity')).replaceAll(',', ''), price: order.get('price') ?? '' });
    } catch (error) {
      id('answer').textContent = `Not sent: ${error.message}`;
    }
  }

  async change(how, done) {
    const buttons = [id('kill'), id('handover')];
    const pressed = document.activeElement; // a disabled button loses the focus
    const result = id('leader-result');
    buttons.forEach((b) => (b.disabled = true));
    result.textContent = 'Waiting for the next answer to an order…';
    try {
      const change = await this.request(how, null);
      const own = change.reconnected ? `was closed; it is now at replica ${change.replica}` : `to replica ${change.replica} stayed open`;
      result.textContent =
        `Replica ${change.from} ${done}; replica ${change.to} leads. An order was answered after ${Math.ceil(change.milliseconds)} ms. ` +
        `This page's FIX connection ${own}.` +
        (change.traders ? ` Connections of sample traders closed: ${change.traders_closed} of ${change.traders}.` : '');
    } catch (error) {
      result.textContent = `The leader stays: ${error.message}`;
    }
    buttons.forEach((b) => (b.disabled = false));
    if (document.activeElement === document.body) pressed.focus();
  }

  // follow shows the orders whenever one changes.
  async follow() {
    const ended = 'The demo has ended: no orders are taken.';
    for (let version = 0; ; ) {
      try {
        const state = await this.request(`orders?after=${version}`);
        if (id('answer').textContent === ended) id('answer').textContent = '';
        if (state.version !== version) this.draw(state.orders);
        version = state.version;
      } catch {
        id('answer').textContent = ended;
        await new Promise((wait) => setTimeout(wait, 2000));
      }
    }
  }

  draw(orders) {
    this.all = orders;
    this.changed();
    const body = id('order-rows');
    const focused = document.activeElement?.dataset.order;
    body.replaceChildren(...orders.map((o) => this.row(o)));
    body.querySelector(`[data-order="${focused}"]`)?.focus();
    id('no-orders').hidden = orders.length > 0;
    const news = orders.find((o) => this.told.get(o.id) !== this.words(o));
    if (news) id('answer').textContent = this.words(news);
    this.told = new Map(orders.map((o) => [o.id, this.words(o)]));
  }

  row(o) {
    const row = document.createElement('tr');
    const cell = (text, kind) => {
      const c = row.insertCell();
      c.textContent = text;
      if (kind) c.className = kind;
      return c;
    };
    cell(`${o.side === 'buy' ? 'Buy' : 'Sell'} ${number(o.quantity)} ${o.symbol}`, o.side === 'buy' ? 'up' : 'down');
    cell(o.price || 'market');
    cell(o.filled ? `${number(o.filled)} at ${o.average}` : '–');
    cell(o.reason ? `${o.state}: ${o.reason}` : o.state, 'state');
    const last = cell('');
    if (o.state === 'open') {
      const button = last.appendChild(document.createElement('button'));
      button.type = 'button';
      button.dataset.order = o.id;
      button.textContent = 'Cancel';
      button.setAttribute('aria-label', `Cancel ${row.cells[0].textContent}`);
      button.onclick = () => this.request('cancel', { id: o.id }).catch((error) => (id('answer').textContent = error.message));
    }
    return row;
  }

  // words is what became of an order.
  words(o) {
    const what = `${o.side === 'buy' ? 'Buy' : 'Sell'} ${number(o.quantity)} ${o.symbol}`;
    const filled = o.filled ? `, ${number(o.filled)} filled at ${o.average}` : '';
    return `${what}: ${o.state}${filled}${o.reason ? `, ${o.reason}` : ''}`;
  }
}
