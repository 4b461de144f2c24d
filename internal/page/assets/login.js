// The dialog in which a user enters an API key.

import { Account, Refusal, obstacle } from './account.js';
import { reasonOf } from './answer.js';
import { id, write } from './dom.js';

const patience = 10000; // ms for the check of a key
const stored = 'exchange key'; // in sessionStorage, which outlasts a reload and ends with the tab

/**
 * storage may be forbidden by the browser's settings. The login then lasts until a reload.
 * @template T
 * @param {(storage: Storage) => T} use
 */
function storage(use) {
  try {
    return use(sessionStorage);
  } catch {
    return null;
  }
}

/**
 * showFirm names the participant that is logged in.
 * @param {string} [name]
 */
export function showFirm(name) {
  write(id('firm'), name ? `Logged in as ${name}` : '');
  id('firm').dataset.name = name ?? '';
}

export class Login {
  /** @type {Account | null} */
  account = null;
  /** @type {string | null} */
  refused = null;

  /**
   * changed(account) is called with the account of a key that a replica has accepted, and with null
   * when the key is forgotten.
   * @param {Replica[]} replicas
   * @param {(account: Account | null) => void} changed
   */
  constructor(replicas, changed) {
    this.replicas = replicas;
    this.changed = changed;
    id('account').hidden = false;
    id('account').onclick = () => (this.account ? this.forget() : this.ask(''));
    id('login-close').onclick = () => id('login').close();
    id('login').onclose = () => id('login-form').reset();
    id('login-form').onsubmit = (event) => {
      event.preventDefault();
      const form = new FormData(id('login-form'));
      const [key, secret, passphrase] = ['key', 'secret', 'passphrase'].map((name) => String(form.get(name)).trim());
      this.check({ key, secret, passphrase });
    };
    const key = storage((s) => JSON.parse(s.getItem(stored) ?? 'null'));
    if (key) this.resume(key);
  }

  /**
   * resume logs in again after a reload. It keeps the key for as long as no replica refuses it.
   * @param {Key} key
   */
  async resume(key) {
    try {
      const account = await this.open(key, Infinity);
      if (!this.account && storage((s) => s.getItem(stored))) this.use(account);
    } catch (error) {
      if (this.account) return;
      if (error instanceof Refusal) this.forget();
      this.ask(`The key is no longer accepted: ${reasonOf(error)}`);
    }
  }

  /**
   * open checks a key, and learns whose it is.
   * @param {Key} key
   * @param {number} until
   */
  async open(key, until) {
    const account = await Account.open(this.replicas, key);
    const [first] = await account.request('GET', '/accounts', undefined, until);
    return Object.assign(account, { firm: first?.user_id });
  }

  forget() {
    storage((s) => s.removeItem(stored));
    this.use(null);
  }

  // afterReset stores the key again that a demo has refused while it was being reset.
  afterReset() {
    const { refused } = this;
    if (refused) storage((s) => s.setItem(stored, refused));
  }

  /**
   * ask forgets the key, and opens the dialog with a message.
   * @param {string} message
   */
  ask(message) {
    if (this.account) {
      const key = storage((s) => s.getItem(stored));
      this.forget();
      this.refused = key;
    }
    write(id('login-result'), obstacle() || message);
    for (const field of id('login-form').querySelectorAll('input, [type=submit]')) field.toggleAttribute('disabled', obstacle() !== '');
    if (!id('login').open) id('login').showModal();
  }

  /** @param {Key} key */
  async check(key) {
    write(id('login-result'), 'Checking the key…');
    try {
      const account = await this.open(key, Date.now() + patience);
      if (!id('login').open) return; // the user has given up
      id('login').close();
      storage((s) => s.setItem(stored, JSON.stringify(key)));
      this.use(account);
    } catch (error) {
      write(id('login-result'), `The key ${error instanceof Refusal ? 'was not accepted' : 'could not be checked'}: ${reasonOf(error)}`);
    }
  }

  /** @param {Account | null} account */
  use(account) {
    this.account = account;
    this.refused = null;
    showFirm(account?.firm);
    write(id('account'), account ? 'Forget the key' : 'Trade with a key');
    this.changed(account);
  }
}
