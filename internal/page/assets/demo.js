// What only a demo's own page has: a key that it gets by itself, and a leader to kill.

import { Refusal } from './account.js';
import { parse, reasonOf, send } from './answer.js';
import { child, id, write } from './dom.js';
import { count } from './numbers.js';

/** @import { Feed } from './feed.js' */
/** @import { Account } from './account.js' */
/** @import { Orders } from './orders.js' */
/** @import { Candles } from './candles.js' */
/** @import { Replicas } from './replicas.js' */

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
 * checkOrders says whether the user's own open orders from before a change of leader are all there.
 * @param {Account | null} account
 * @param {Order[]} orders
 */
async function checkOrders(account, orders) {
  if (!account || orders.length === 0) return '';
  try {
    const lost = await countLost(account, orders);
    if (lost > 0) return `Your open orders are not all there: ${lost} of ${orders.length} missing or with a fill lost.`;
    return `Your open orders are all there: ${orders.length} of ${orders.length}.`;
  } catch (error) {
    return `Your orders cannot be checked: ${reasonOf(error)}.`;
  }
}

/**
 * describeSurvivors returns the verdict on the market's open orders, and its details.
 * @param {Survivors} orders
 */
function describeSurvivors({ before, open, ended, lost, unknown }) {
  if (unknown) return [`The open orders could not be compared: ${unknown}.`, ''];
  if (before === 0) return ['The order books were empty.', ''];
  const details = `The new leader's books have ${count(open)} of them`
    + (ended ? `; filled or cancelled since: ${count(ended)}.` : '.');
  if (lost > 0) return [`Lost or changed: ${count(lost)} of ${count(before)} open orders.`, details];
  return [before === 1 ? 'The only open order survived.' : `All ${count(before)} open orders survived.`, details];
}

export class Demo {
  // failedAt has the replicas' roles at the time when a button failed.
  /** @type {string | undefined} */
  failedAt;

  /**
   * @param {Cluster} cluster
   * @param {{feed: Feed, orders: Orders, candles: Candles, replicas: Replicas}} page
   */
  constructor(cluster, { feed, orders, candles, replicas }) {
    this.token = cluster.token ?? '';
    this.feed = feed;
    this.orders = orders;
    this.candles = candles;
    this.replicas = replicas;
    document.body.classList.add('demo');
    id('leader').hidden = false;
    id('operator').href = cluster.operator_url ?? '';
    id('operator').hidden = false;
    id('kill').onclick = () => this.change('kill', 'was killed', 'Failover');
    id('handover').onclick = () => this.change('handover', 'handed over', 'Switchover');
  }

  // dropOldFailure removes the reason why a button failed once the replicas have other roles.
  dropOldFailure() {
    if (this.failedAt === undefined || this.failedAt === this.replicas.roles) return;
    this.failedAt = undefined;
    write(id('leader-result'), '');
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
   * @param {string} kind
   */
  async change(how, done, kind) {
    const buttons = [id('kill'), id('handover')];
    const pressed = document.activeElement; // a disabled button loses the focus
    const result = id('leader-result');
    const { losses, replica } = this.feed;
    const { account } = this.orders;
    const open = this.orders.open();
    this.failedAt = undefined;
    for (const b of buttons) b.disabled = true;
    write(result, 'Waiting for the next answer to a request…');
    try {
      const change = await this.request(how);
      const time = `${Math.ceil(change.milliseconds)} ms`;
      this.candles.mark(Date.parse(change.time) / 1000, kind);
      await this.replicas.refresh();
      const [verdict, details] = describeSurvivors(change.orders);
      const orders = await checkOrders(account, open);
      const own = this.feed.losses === losses ? `to replica ${replica.id} stayed open` : `was closed; it moved to replica ${this.feed.replica.id}`;
      const traders = change.traders ? ` Connections of sample traders closed: ${change.traders_closed} of ${change.traders}.` : '';
      write(result, `Replica ${change.from} ${done}; replica ${change.to} took over. `);
      write(child(result, 'strong'), `${kind} time: ${time}. ${verdict} `);
      child(result, 'strong').className = change.orders.lost || change.orders.unknown ? 'down' : '';
      write(child(result, 'small', 1), `${details} ${orders} This page's connection ${own}.${traders}`);
    } catch (error) {
      write(result, reasonOf(error).replace(/^./, (first) => first.toUpperCase()));
      this.failedAt = this.replicas.roles;
    }
    for (const b of buttons) b.disabled = false;
    if (document.activeElement === document.body && pressed instanceof HTMLElement) pressed.focus();
  }
}
