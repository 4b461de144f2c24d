// What only a demo's own page has: a key that it gets by itself, and a leader to kill.

import { parse, send } from './answer.js';

const id = (name) => document.getElementById(name);

export class Demo {
  constructor(token, feed) {
    this.token = token;
    this.feed = feed;
    id('leader').hidden = false;
    id('kill').onclick = () => this.change('kill', 'was killed');
    id('handover').onclick = () => this.change('handover', 'handed over');
  }

  async request(path) {
    const answer = await send('the demo', `/demo/${path}`, { method: 'POST', headers: { 'Demo-Token': this.token } });
    const result = parse('the demo', answer);
    if (!answer.ok) throw new Error(result.message);
    return result;
  }

  async change(how, done) {
    const buttons = [id('kill'), id('handover')];
    const pressed = document.activeElement; // a disabled button loses the focus
    const result = id('leader-result');
    const { losses, replica } = this.feed;
    buttons.forEach((b) => (b.disabled = true));
    result.textContent = 'Waiting for the next answer to a request…';
    try {
      const change = await this.request(how);
      const own = this.feed.losses === losses ? `to replica ${replica.id} stayed open` : `was closed; it is now at replica ${this.feed.replica.id}`;
      result.textContent =
        `Replica ${change.from} ${done}; replica ${change.to} leads. A request was answered after ${Math.ceil(change.milliseconds)} ms. ` +
        `This page's connection ${own}.` +
        (change.traders ? ` Connections of sample traders closed: ${change.traders_closed} of ${change.traders}.` : '');
    } catch (error) {
      result.textContent = `The leader stays: ${error.message}`;
    }
    buttons.forEach((b) => (b.disabled = false));
    if (document.activeElement === document.body) pressed.focus();
  }
}
