// The time at which a call phase ends, with a countdown. The feed does not have it, so the page asks
// its replica.

import { id, write } from './dom.js';
import { ask } from './feed.js';

const askEvery = 3000; // ms; an operator or a calendar can move the end without a message
const drawEvery = 250; // ms

/** @param {number} ms */
function left(ms) {
  const s = Math.ceil(ms / 1000);
  if (s < 60) return `${s} s`;
  return s < 3600 ? `${Math.floor(s / 60)} min ${s % 60} s` : `${Math.floor(s / 3600)} h ${Math.floor(s / 60) % 60} min`;
}

export class CallEnd {
  /** @type {Call | undefined} */
  call;

  constructor() {
    setInterval(() => document.hidden || this.read(), askEvery);
    setInterval(() => this.draw(), drawEvery);
  }

  /**
   * follow takes the replica and the product that the page shows, and a message of the channel
   * auction. Without a message, there is no call phase.
   * @param {Replica | null} [replica]
   * @param {Product} [product]
   * @param {AuctionState} [m]
   */
  follow(replica, product, m) {
    const call = m && replica && product
      ? { key: [replica.id, product.id, m.phase, m.extensions].join(), replica, product, ahead: 0 } : undefined;
    if (call?.key === this.call?.key) return;
    this.call = call;
    this.draw();
    this.read();
  }

  async read() {
    const { call } = this;
    if (!call || call.reading) return;
    const { symbol, id: product } = call.product;
    const query = new URLSearchParams(symbol ? { symbol } : { product: decodeURIComponent(product) });
    call.reading = true;
    try {
      const times = await ask(call.replica, `/page/call?${query}`);
      call.times = times;
      call.ahead = times.now_ms - Date.now(); // of the replica's clock
    } catch {
      // The last answer stays. If the replica is lost, the feed goes on at another one.
    }
    call.reading = false;
    this.draw();
  }

  draw() {
    const text = this.call?.times?.in_call ? this.words(this.call.times, Date.now() + this.call.ahead) : '';
    write(id('call-end'), text);
  }

  /**
   * @param {CallTimes} callTimes
   * @param {number} now
   */
  words({ earliest_end_ms: earliest, latest_end_ms: latest }, now) {
    if (!earliest) return 'Call phase ends when an operator ends it';
    const [day, time] = new Date(earliest).toISOString().slice(0, 19).split('T');
    const at = `${new Date(now).toISOString().startsWith(day) ? '' : `${day} `}${time} UTC`;
    const random = latest > earliest ? `, or up to ${left(latest - earliest)} later` : '';
    return `Call phase ends at ${at}${now < earliest ? ` (in ${left(earliest - now)})` : ''}${random}`;
  }
}
