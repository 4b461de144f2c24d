// What only a demo's own page has: a key that it gets by itself, and a leader to kill.

import { Refusal } from './account.js';
import { parse, reasonOf, send } from './answer.js';
import { child, id, write } from './dom.js';

/** @import { Feed } from './feed.js' */
/** @import { Account } from './account.js' */
/** @import { Orders } from './orders.js' */

/**
 * countLost asks the exchange for each order, and counts those that it no longer has, or has with
 * less filled.
 * @param {Account} account
 * @param {Order[]} orders
 */
async function countLost(account, orders) {
  let lost = 0;
  for (const before of orders) {
    try {
      const now = await account.request('GET', `/orders/${before.id}`);
      if (Number(now.filled_size) < Number(before.filled_size)) lost++;
    } catch (error) {
      if (!(error instanceof Refusal && error.message === 'NotFound')) throw error;
      lost++;
    }
  }
  return lost;
}

/**
 * checkOrders says whether the orders from before a change of leader are all there.
 * @param {Account | null} account
 * @param {Order[]} orders
 */
async function checkOrders(account, orders) {
  if (!account || orders.length === 0) return 'You had no orders; enter one, and try again.';
  try {
    const lost = await countLost(account, orders);
    if (lost > 0) return `Your orders are not all there: ${lost} of ${orders.length} missing or with a fill lost.`;
    return `Your orders are all there: ${orders.length} of ${orders.length}.`;
  } catch (error) {
    return `Your orders cannot be checked: ${reasonOf(error)}.`;
  }
}

export class Demo {
  /**
   * @param {string} token
   * @param {Feed} feed
   * @param {Orders} orders
   */
  constructor(token, feed, orders) {
    this.orders = orders;
    this.token = token;
    this.feed = feed;
    id('leader').hidden = false;
    id('kill').onclick = () => this.change('kill', 'was killed');
    id('handover').onclick = () => this.change('handover', 'handed over');
  }

  /** @param {string} path */
  async request(path) {
    const answer = await send('the demo', `/demo/${path}`, { method: 'POST', headers: { 'Demo-Token': this.token } });
    const result = parse('the demo', answer);
    if (!answer.ok) throw new Error(result.message);
    return result;
  }

  /**
   * @param {string} how
   * @param {string} done
   */
  async change(how, done) {
    const buttons = [id('kill'), id('handover')];
    const pressed = document.activeElement; // a disabled button loses the focus
    const result = id('leader-result');
    const { losses, replica } = this.feed;
    const { account, listed } = this.orders;
    for (const b of buttons) b.disabled = true;
    write(result, 'Waiting for the next answer to a request…');
    try {
      const change = await this.request(how);
      const orders = await checkOrders(account, listed);
      const own = this.feed.losses === losses ? `to replica ${replica.id} stayed open` : `was closed; it is now at replica ${this.feed.replica.id}`;
      const traders = change.traders ? ` Connections of sample traders closed: ${change.traders_closed} of ${change.traders}.` : '';
      write(result, `Replica ${change.from} ${done}; replica ${change.to} leads. `);
      write(child(result, 'strong'), `Trading paused for ${Math.ceil(change.milliseconds)} ms. ${orders} `);
      write(child(result, 'small', 1), `This page's connection ${own}.${traders}`);
    } catch (error) {
      write(result, `The leader stays: ${reasonOf(error)}`);
    }
    for (const b of buttons) b.disabled = false;
    if (document.activeElement === document.body && pressed instanceof HTMLElement) pressed.focus();
  }
}
