// Tables, and the actions of their rows.

import { child, drawList, element, write } from '../page/dom.js';
import { decimalsOf, padded } from '../page/numbers.js';
import { drawActions } from './buttons.js';

/** @param {number} ns */
export const time = (ns) => new Date(ns / 1e6).toISOString().slice(0, 19).replace('T', ' ');

/**
 * linkLedger writes a participant's name as a link to its ledger.
 * @param {HTMLElement} cell
 * @param {string} name
 */
function linkLedger(cell, name) {
  const link = child(cell, 'a');
  link.href = `#ledger/${encodeURIComponent(name)}`;
  link.title = `Show the ledger of ${name}`;
  write(link, name);
}

/**
 * drawTable shows rows. A row keeps its elements while its key is listed, so a button never comes
 * to stand for another row. Within a column, the numbers of one unit get the same decimals.
 * @template Row
 * @param {HTMLTableElement} table
 * @param {Column<Row>[]} columns
 * @param {Row[]} rows
 * @param {(row: Row) => string} keyOf
 * @param {(row: Row) => Action[]} actionsOf
 * @param {(row: Row) => unknown} unitOf
 */
export function drawTable(table, columns, rows, keyOf, actionsOf, unitOf = () => '') {
  if (table.tHead?.textContent !== columns.map(([title]) => title).join('')) {
    table.replaceChildren();
    const heads = columns.map(([title, , className = '']) => element('th', title, { scope: 'col', className }));
    table.createTHead().insertRow().append(...heads, element('td'));
    table.createTBody();
  }
  /** @param {Row[]} some */
  const decimalsIn = (some) => columns.map(([, value, className]) => (
    className === 'number' ? Math.max(0, ...some.map((row) => decimalsOf(String(value(row) ?? '')))) : 0));
  const decimals = new Map([...new Set(rows.map(unitOf))].map((unit) => [unit, decimalsIn(rows.filter((row) => unitOf(row) === unit))]));
  drawList(table.tBodies[0], 'tr', rows, keyOf, (line, row) => {
    for (const [i, [title, value, className = '']] of columns.entries()) {
      const cell = child(line, 'td', i);
      const text = padded(String(value(row) ?? ''), decimals.get(unitOf(row))?.[i] ?? 0);
      cell.className = className;
      cell.dataset.title = title; // A narrow screen shows it beside the value.
      if (className === 'participant' && text) linkLedger(cell, text);
      else write(cell, text);
    }
    const last = child(line, 'td', columns.length);
    last.className = 'row-actions';
    drawActions(child(last, 'span'), keyOf(row), actionsOf(row));
  });
}
