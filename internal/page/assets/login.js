// The dialog in which a user enters an API key.

import { Account, Refusal, obstacle } from './account.js';

const id = (name) => document.getElementById(name);
const patience = 10000; // ms for the check of a key
const stored = 'exchange key'; // in sessionStorage, which outlasts a reload and ends with the tab

// storage may be forbidden by the browser's settings. The login then lasts until a reload.
function storage(use) {
  try {
    return use(sessionStorage);
  } catch {
    return null;
  }
}

// showFirm names the participant that is logged in.
export function showFirm(name) {
  id('firm').textContent = name ? `Logged in as ${name}` : '';
  id('firm').dataset.name = name ?? '';
}

export class Login {
  // changed(account) is called with the account of a key that a replica has accepted, and with null
  // when the key is forgotten.
  constructor(replicas, changed) {
    this.replicas = replicas;
    this.changed = changed;
    id('account').hidden = false;
    id('account').onclick = () => (this.account ? this.forget() : this.ask(''));
    id('login-close').onclick = () => id('login').close();
    id('login').onclose = () => id('login-form').reset();
    id('login-form').onsubmit = (event) => {
      event.preventDefault();
      this.check(Object.fromEntries([...new FormData(event.target)].map(([name, value]) => [name, value.trim()])));
    };
    const key = storage((s) => JSON.parse(s.getItem(stored)));
    if (key) this.resume(key);
  }

  // resume logs in again after a reload. It keeps the key for as long as no replica refuses it.
  async resume(key) {
    try {
      const account = await this.open(key, Infinity);
      if (!this.account && storage((s) => s.getItem(stored))) this.use(account);
    } catch (error) {
      if (this.account) return;
      if (error instanceof Refusal) this.forget();
      this.ask(`The key is no longer accepted: ${error.message}`);
    }
  }

  // open checks a key, and learns whose it is.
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
    if (this.refused) storage((s) => s.setItem(stored, this.refused));
  }

  // ask forgets the key, and opens the dialog with a message.
  ask(message) {
    if (this.account) {
      const key = storage((s) => s.getItem(stored));
      this.forget();
      this.refused = key;
    }
    id('login-result').textContent = obstacle() || message;
    for (const field of id('login-form').querySelectorAll('input, [type=submit]')) field.disabled = obstacle() !== '';
    if (!id('login').open) id('login').showModal();
  }

  async check(key) {
    id('login-result').textContent = 'Checking the key…';
    try {
      const account = await this.open(key, Date.now() + patience);
      if (!id('login').open) return; // the user has given up
      id('login').close();
      storage((s) => s.setItem(stored, JSON.stringify(key)));
      this.use(account);
    } catch (error) {
      id('login-result').textContent = `The key ${error instanceof Refusal ? 'was not accepted' : 'could not be checked'}: ${error.message}`;
    }
  }

  use(account) {
    this.account = account;
    this.refused = null;
    showFirm(account?.firm);
    id('account').textContent = account ? 'Forget the key' : 'Trade with a key';
    this.changed(account);
  }
}
