// Shows one of the lists, with its filter and its pages. The page's address says which list:
// #trades, or #ledger/NAME for the ledger of a participant.

import { reasonOf } from '../page/answer.js';
import { element, id, write, writeWithCode } from '../page/dom.js';
import { count } from '../page/numbers.js';
import { drawActions } from './buttons.js';
import { ledgerOf, lists } from './lists.js';
import { read } from './request.js';
import { drawTable } from './table.js';

const shownRows = 200;

/**
 * view is what is shown. after is the id of the last row of the page before.
 * @type {{list: List, after: string, answer?: Fields, warning?: string, failure?: string}}
 */
let view;

function addressed() {
  const name = location.hash.slice(1);
  try {
    if (name.startsWith('ledger/')) return ledgerOf(decodeURIComponent(name.slice('ledger/'.length)));
  } catch {
    // The address is mistyped, so the first list is shown.
  }
  return Object.hasOwn(lists, name) ? lists[name] : lists.sessions;
}

/**
 * noteOn says what the table leaves out, and what the filter has searched.
 * @param {number} loaded
 * @param {number} found
 * @param {boolean} filtered
 */
function noteOn(loaded, found, filtered) {
  const { list, after, answer, failure } = view;
  if (!answer) return failure ?? 'Loading…';
  const scope = after || answer.more ? `this page of ${count(loaded)} rows. The buttons below lead to the other pages` : list.scope?.(loaded);
  return [
    !found && (filtered ? 'No match.' : 'None.'),
    found > shownRows && `The first ${shownRows} of ${count(found)}. Use the filter to find others.`,
    scope ? `${filtered ? 'The filter has searched' : 'The table has'} only ${scope}.` : filtered && 'The filter has searched the whole list.',
    answer.missing,
  ].filter(Boolean).join(' ');
}

function draw() {
  const { list, after, answer } = view;
  const wanted = id('filter').value.trim().toLowerCase();
  const all = (answer && list.rows(answer)) ?? [];
  const rows = all.filter((row) => !wanted || list.columns.some(([, value]) => String(value(row) ?? '').toLowerCase().includes(wanted)));
  const [, firstColumn] = list.columns[0];
  drawTable(id('list'), list.columns, rows.slice(0, shownRows), list.key ?? ((row) => String(firstColumn(row))), list.buttons ?? (() => []),
    (row) => row.currency ?? row.symbol);
  writeWithCode(id('list-warning'), view.warning ?? '');
  writeWithCode(id('list-note'), noteOn(all.length, rows.length, wanted !== ''));
  id('list-newest').hidden = !after;
  id('list-older').hidden = !answer?.more;
  id('list-older').onclick = () => turnTo(list, all.at(-1)?.id);
}

export async function loadList() {
  const asked = view;
  const { list, after } = asked;
  const page = list.paged ? `${list.path.includes('?') ? '&' : '?'}limit=${shownRows}&after=${after}` : '';
  try {
    const { answer, warning } = await read(`/v1/${list.path}${page}`);
    asked.answer = answer;
    asked.warning = warning;
  } catch (error) {
    asked.answer = undefined;
    asked.warning = undefined;
    asked.failure = `The list cannot be read: ${reasonOf(error)}`;
  }
  if (asked === view) draw();
}

/** @param {List} list */
function turnTo(list, after = '') {
  view = { list, after };
  draw();
  loadList();
}

function choose() {
  const list = addressed();
  for (const tab of id('tabs').children) tab.ariaCurrent = tab.textContent === list.title ? 'page' : null;
  write(id('list-title'), list.title);
  drawActions(id('list-actions'), list.title, list.actions ?? []);
  id('filter').value = '';
  turnTo(list);
}

id('tabs').append(...Object.entries(lists).map(([name, list]) => element('a', list.title, { href: `#${name}` })));
id('filter').addEventListener('input', draw);
id('list-newest').onclick = () => turnTo(view.list);
addEventListener('hashchange', () => {
  choose();
  id('list-title').scrollIntoView({ block: 'nearest' });
});
choose();
