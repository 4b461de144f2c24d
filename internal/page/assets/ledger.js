// The participant's deposits and withdrawals, and the ledger of each currency, a page at a time.

import { reasonOf } from './answer.js';
import { drawList, id, write, writeCells } from './dom.js';
import { amountsLike } from './numbers.js';

/** @import { Account } from './account.js' */

const pageRows = 50;
const newest = 'older-'; // the cursor of the first page
const freshFor = 5000; // ms until the page is read again although no balance has changed

/** @type {Record<string, string>} */
const transferKinds = { withdraw: 'withdrawal', internal_deposit: 'transfer', internal_withdraw: 'transfer' };

/**
 * @param {Booking} row
 * @param {(text: string) => string} amount
 */
function cellsOf(row, amount) {
  const sign = !row.kind && row.type.endsWith('withdraw') ? '-' : ''; // A transfer's amount has none.
  return [
    row.created_at.slice(0, 19).replace('T', ' '), row.kind ?? transferKinds[row.type] ?? row.type,
    row.details.reference ?? row.details.product_id ?? '', `${sign}${amount(row.amount)} ${row.currency}`, amount(row.balance ?? ''),
  ];
}

export class Ledger {
  /** @type {Account | null} */
  account = null;
  after = newest;
  older = ''; // the cursor of the next page
  balances = ''; // as they were at the last reading
  readAt = -Infinity;
  reading = false;
  turns = 0; // counts the changes of page, so that a late answer is not drawn

  constructor() {
    id('ledger-of').onchange = () => this.turnTo(newest);
    id('ledger-newest').onclick = () => this.turnTo(newest);
    id('ledger-older').onclick = () => this.turnTo(this.older);
  }

  /** @param {Account | null} account */
  use(account) {
    this.account = account;
    id('ledger-currencies').replaceChildren();
    this.turnTo(newest);
  }

  /**
   * follow takes the balances of all currencies, and reads the page again if it may have changed.
   * @param {Balance[]} all
   */
  follow(all) {
    const balances = all.map((a) => a.balance).join();
    if (this.reading || (balances === this.balances && performance.now() - this.readAt < freshFor)) return;
    this.balances = balances;
    drawList(id('ledger-currencies'), 'option', all, (a) => a.id, (option, a) => {
      if (!option.value) Object.assign(option, { value: a.id, text: `Ledger of ${a.currency}` });
    });
    this.read();
  }

  /** @param {string} after */
  turnTo(after) {
    this.after = after;
    this.turns++;
    this.balances = '';
    id('ledger-rows').replaceChildren();
    write(id('ledger-note'), 'Loading…');
    this.read();
  }

  async read() {
    const { account, after, turns } = this;
    if (!account) return;
    const chosen = id('ledger-of').value;
    const path = chosen ? `/accounts/${chosen}/ledger` : '/transfers';
    this.reading = true;
    this.readAt = performance.now();
    try {
      const { result, headers } = await account.exchange('GET', `${path}?limit=${pageRows}&after=${encodeURIComponent(after)}`);
      if (turns === this.turns) this.draw(result, headers);
    } catch (error) {
      if (turns === this.turns) write(id('ledger-note'), `The list cannot be read: ${reasonOf(error)}`);
    }
    if (turns === this.turns) this.reading = false;
  }

  /**
   * @param {Booking[]} rows
   * @param {Headers} headers
   */
  draw(rows, headers) {
    /** @param {Booking} row */
    const amount = (row) => amountsLike(rows.flatMap((r) => (r.currency === row.currency ? [r.amount, r.balance ?? ''] : [])));
    drawList(id('ledger-rows'), 'tr', rows, (row) => row.id, (line, row) => writeCells(line, cellsOf(row, amount(row))));
    this.older = headers.get('CB-AFTER') ?? '';
    id('ledger').classList.toggle('transfers', !id('ledger-of').value);
    id('ledger-older').hidden = rows.length < pageRows;
    id('ledger-newest').hidden = this.after === newest;
    const none = this.after === newest ? 'None yet' : 'There are no older rows';
    write(id('ledger-note'), headers.get('Ledger-Missing') ?? (rows.length ? '' : none));
  }
}
