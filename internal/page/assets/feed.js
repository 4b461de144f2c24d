// Market data of one instrument over WebSocket, from whichever replica answers. When it dies, is
// silent or has no market data, the next replica is asked. docs/reference/ws.md describes the messages.
// The same connection has the tickers of the list of markets.
// With an account, the same connection also has the channel user.

import { confidential } from './account.js';
import { parse, send } from './answer.js';

/** @import { Account } from './account.js' */

const silence = 3500; // ms without a message until a replica counts as lost; heartbeats: 1 s
const pause = 300; // ms between two rounds through all replicas
const channels = ['level2_batch', 'matches', 'ticker', 'heartbeat', 'status', 'auction'];

export class Feed {
  product = ''; // the id of the instrument
  /** @type {Account | null} */
  account = null;
  /** @type {WebSocket | null} */
  socket = null;

  /**
   * on.begin(replica, session) is called when a replica has taken the subscription,
   * on.message(message) for each message after that, and on.lost(replica, why) when it has ended.
   * on.user() is called when the account's orders may have changed, and on.refused(why) when its
   * key is not accepted.
   * @param {Replica[]} replicas
   * @param {FeedListener} on
   */
  constructor(replicas, on) {
    this.replicas = replicas;
    this.on = on;
    this.at = 0; // index of the replica that is asked
    this.failed = 0; // replicas asked in vain, one after the other
    this.losses = 0; // connections that were lost
    /** @type {string[]} */
    this.followed = []; // ids of the products whose tickers are wanted
    this.products = 0; // how many are listed: their status is one message, and may take a ms for each
  }

  get replica() {
    return this.replicas[this.at];
  }

  // lostAll is true if every replica was asked in vain since the last market data.
  get lostAll() {
    return this.failed >= this.replicas.length;
  }

  /**
   * use follows the orders of an account from now on; null: of none.
   * @param {Account | null} account
   */
  use(account) {
    this.account = account;
    if (this.product) this.connect();
  }

  /**
   * show begins with another instrument.
   * @param {string} product
   */
  show(product) {
    this.product = product;
    this.connect();
  }

  /**
   * follow asks for the tickers of these products, in place of the earlier ones.
   * @param {string[]} ids
   */
  follow(ids) {
    this.followed = ids;
    if (!this.begun || !this.socket) return;
    this.socket.send(JSON.stringify({ type: 'unsubscribe', channels: ['ticker_batch'] }));
    if (ids.length) this.socket.send(JSON.stringify({ type: 'subscribe', product_ids: ids, channels: ['ticker_batch'] }));
  }

  connect() {
    this.begun = false;
    clearTimeout(this.timer);
    this.socket?.close();
    const { replica, account } = this;
    const socket = new WebSocket(`${replica.url.replace(/^http/, 'ws')}/ws`);
    this.socket = socket;
    this.watch(socket);
    socket.onopen = async () => {
      socket.send(JSON.stringify({ type: 'subscribe', product_ids: [this.product], channels }));
      if (account && confidential(replica)) socket.send(JSON.stringify(await account.subscription()));
    };
    socket.onclose = () => this.lost(socket, 'does not answer');
    socket.onmessage = (event) => {
      if (socket !== this.socket) return; // a late message of an earlier connection
      this.watch(socket);
      const message = JSON.parse(event.data);
      if (message.type === 'error' && message.message === 'Authentication Failed') {
        this.account = null;
        this.on.refused(message.reason);
      } else if (message.user_id || message.channels?.[0]?.name === 'user') {
        this.on.user();
      } else if (message.type === 'error' && this.begun && ['unknown product', 'too many subscriptions'].includes(message.message)) {
        // The list of markets goes without prices, until it changes.
      } else if (message.type === 'error') {
        this.lost(socket, `has no market data: ${message.message}`);
      } else if (message.type === 'subscriptions') {
        if (this.begun) return; // the answer to follow
        this.begun = true;
        this.failed = 0;
        this.follow(this.followed);
        this.on.begin(replica, message.session);
      } else {
        this.on.message(message);
        if (socket === this.socket) this.watch(socket); // the time that this took is no silence
      }
    };
  }

  /** @param {WebSocket} socket */
  watch(socket) {
    clearTimeout(this.timer);
    this.timer = setTimeout(() => this.lost(socket, 'is silent'), silence + this.products);
  }

  /**
   * lost goes on at the next replica.
   * @param {WebSocket} socket
   * @param {string} why
   */
  lost(socket, why) {
    if (socket !== this.socket) return;
    clearTimeout(this.timer);
    this.socket = null;
    this.begun = false;
    socket.close();
    this.losses++;
    this.failed++;
    this.on.lost(this.replica, why);
    this.at = (this.at + 1) % this.replicas.length;
    this.timer = setTimeout(() => this.connect(), this.failed % this.replicas.length === 0 ? pause : 0);
  }
}

/**
 * ask gives the answer of a replica to a REST request.
 * @param {Replica} replica
 * @param {string} path
 */
export async function ask(replica, path, timeout = silence) {
  const who = `replica ${replica.id}`;
  const answer = await send(who, replica.url + path, { signal: AbortSignal.timeout(timeout) });
  const body = parse(who, answer);
  if (!answer.ok) throw new Error(body.message);
  return body;
}
