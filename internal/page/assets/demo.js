// What only a demo's own page has: a key that it gets by itself, and a leader to kill.

import { parse, reasonOf, send } from './answer.js';
import { id, write } from './dom.js';

/** @import { Feed } from './feed.js' */

export class Demo {
  /**
   * @param {string} token
   * @param {Feed} feed
   */
  constructor(token, feed) {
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
    for (const b of buttons) b.disabled = true;
    write(result, 'Waiting for the next answer to a request…');
    try {
      const change = await this.request(how);
      const own = this.feed.losses === losses ? `to replica ${replica.id} stayed open` : `was closed; it is now at replica ${this.feed.replica.id}`;
      result.textContent =
        `Replica ${change.from} ${done}; replica ${change.to} leads. A request was answered after ${Math.ceil(change.milliseconds)} ms. ` +
        `This page's connection ${own}.` +
        (change.traders ? ` Connections of sample traders closed: ${change.traders_closed} of ${change.traders}.` : '');
    } catch (error) {
      write(result, `The leader stays: ${reasonOf(error)}`);
    }
    for (const b of buttons) b.disabled = false;
    if (document.activeElement === document.body && pressed instanceof HTMLElement) pressed.focus();
  }
}
