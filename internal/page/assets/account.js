// An API key, and the signed requests that it makes (docs/reference/rest.md). login.js keeps the key for
// the life of the tab.

import { parse, send } from './answer.js';

const timeout = 3500; // ms until a request is repeated at the next replica
const patience = 30000; // ms until it is given up
const pause = 300; // ms between two rounds through all replicas

// Refusal is an answer that a repetition would not change.
export class Refusal extends Error {}

// obstacle says why this page cannot sign requests; '': it can.
export function obstacle() {
  if (crypto.subtle) return '';
  return 'This page cannot sign requests here: browsers sign only on https and on localhost. ' +
    'Open the page at the port http_tls, or through a tunnel to localhost.';
}

/**
 * confidential tells whether the passphrase may be sent to a replica.
 * @param {Replica} replica
 */
export const confidential = (replica) => /^(https:|http:\/\/(localhost|127(\.\d+){3}|\[::1\])(:\d+)?$)/.test(replica.url);

export class Account {
  at = 0; // index of the replica that is asked
  firm = ''; // the key's participant, once it is known

  /**
   * @param {Replica[]} replicas
   * @param {string} key
   * @param {CryptoKey} secret
   * @param {string} passphrase
   */
  constructor(replicas, key, secret, passphrase) {
    this.replicas = replicas;
    this.key = key;
    this.secret = secret;
    this.passphrase = passphrase;
  }

  /**
   * open imports a key, as exchange admin key add shows it.
   * @param {Replica[]} replicas
   * @param {Key} key
   */
  static async open(replicas, { key, secret, passphrase }) {
    if (!/^[!-~]+$/.test(key + passphrase)) throw new Refusal('the key or the passphrase has a blank or a foreign character');
    const safe = replicas.filter(confidential);
    if (!safe.length) throw new Refusal('no replica has an address with https or on localhost');
    try {
      const bytes = Uint8Array.from(atob(secret), (c) => c.charCodeAt(0));
      const signing = await crypto.subtle.importKey('raw', bytes, { name: 'HMAC', hash: 'SHA-256' }, false, ['sign']);
      return new Account(safe, key, signing, passphrase);
    } catch {
      throw new Refusal('the secret is not base64');
    }
  }

  /**
   * @param {string} method
   * @param {string} target
   */
  async sign(method, target, body = '') {
    const timestamp = String(Math.floor(Date.now() / 1000));
    const mac = await crypto.subtle.sign('HMAC', this.secret, new TextEncoder().encode(timestamp + method + target + body));
    return { key: this.key, passphrase: this.passphrase, timestamp, signature: btoa(String.fromCharCode(...new Uint8Array(mac))) };
  }

  // subscription is the message that subscribes to the channel user.
  async subscription() {
    return { type: 'subscribe', channels: ['user'], ...(await this.sign('GET', '/users/self/verify')) };
  }

  /**
   * request is exchange for a caller that needs no header of the answer.
   * @param {string} method
   * @param {string} target
   * @param {object} [content]
   * @param {number} [until]
   */
  async request(method, target, content, until) {
    return (await this.exchange(method, target, content, until)).result;
  }

  /**
   * exchange repeats a request, at one replica after the other, until it has an answer. So an order
   * must have a client_oid. Any other error than a Refusal leaves the outcome unknown.
   * @param {string} method
   * @param {string} target
   * @param {object} [content]
   */
  async exchange(method, target, content, until = Date.now() + patience) {
    const body = content && JSON.stringify(content);
    for (let tries = 1; ; tries++) {
      const at = this.at;
      try {
        const signed = await this.sign(method, target, body);
        const who = `replica ${this.replicas[at].id}`;
        const answer = await send(who, this.replicas[at].url + target, {
          method,
          body,
          signal: AbortSignal.timeout(timeout),
          headers: {
            'CB-ACCESS-KEY': signed.key,
            'CB-ACCESS-PASSPHRASE': signed.passphrase,
            'CB-ACCESS-TIMESTAMP': signed.timestamp,
            'CB-ACCESS-SIGN': signed.signature,
          },
        });
        const result = parse(who, answer);
        if (answer.ok) return { result, headers: answer.headers };
        throw answer.status === 429 || answer.status >= 500 ? new Error(result.message) : new Refusal(result.message);
      } catch (error) {
        if (error instanceof Refusal || Date.now() > until) throw error;
      }
      this.at = (at + 1) % this.replicas.length;
      if (tries % this.replicas.length === 0) await new Promise((wait) => setTimeout(wait, pause));
    }
  }
}
