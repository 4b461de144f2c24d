// The dialog in which a user enters an API key.

import { Account, obstacle } from './account.js';

const id = (name) => document.getElementById(name);
const patience = 10000; // ms for the check of a key

export class Login {
  // changed(account) is called with the account of a key that a replica has accepted, and with null
  // when the key is forgotten.
  constructor(replicas, changed) {
    this.replicas = replicas;
    this.changed = changed;
    id('account').hidden = false;
    id('account').onclick = () => (this.account ? this.use(null) : this.ask(''));
    id('login-close').onclick = () => id('login').close();
    id('login').onclose = () => id('login-form').reset();
    id('login-form').onsubmit = (event) => {
      event.preventDefault();
      this.check(Object.fromEntries([...new FormData(event.target)].map(([name, value]) => [name, value.trim()])));
    };
  }

  // ask forgets the key, and opens the dialog with a message.
  ask(message) {
    if (this.account) this.use(null);
    id('login-result').textContent = obstacle() || message;
    for (const field of id('login-form').querySelectorAll('input, [type=submit]')) field.disabled = obstacle() !== '';
    if (!id('login').open) id('login').showModal();
  }

  async check(key) {
    id('login-result').textContent = 'Checking the key…';
    try {
      const account = await Account.open(this.replicas, key);
      await account.request('GET', '/fees', undefined, Date.now() + patience);
      if (!id('login').open) return; // the user has given up
      id('login').close();
      this.use(account);
    } catch (error) {
      id('login-result').textContent = `The key was not accepted: ${error.message}`;
    }
  }

  use(account) {
    this.account = account;
    id('account').textContent = account ? 'Forget the key' : 'Trade with a key';
    this.changed(account);
  }
}
