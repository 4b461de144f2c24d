// The lists of reference data, trades, money, and the audit log. One is shown at a time; the page's address
// says which.

import { actionButton as act, apart } from './action.js';
import { get } from './request.js';
import { count, drawTable, element, id, time } from './table.js';

const shownRows = 200;

const edits = (kind, key, row) => [act('Change', `${kind}/change`, { [key]: row[key] }, row), act('Remove', `${kind}/remove`, { [key]: row[key] })];
const setting = (title, key, className) => [title, (row) => row[key], className];
const figure = (title, key) => [title, (row) => count(row[key]), 'number'];
const limitName = (key) => key.replace('corridor', 'price band').replace('without_cover', 'without a check of buying power').replaceAll('_', ' ');
const limits = (row) => Object.entries(row).filter(([key]) => /^(calendar|collar|max_|min_|fees_to|without_cover|omnibus)|_(corridor|fee)$/.test(key))
  .map(([key, value]) => `${limitName(key)} ${value}`).join(', ');

const sessions = (title, kind) => ({
  title, path: `${kind}/list`, rows: (answer) => answer[`${kind}s`], actions: [['Add', `${kind}/add`]],
  columns: [
    setting('Name', 'name'), setting('Participant', 'participant'),
    ['State', (s) => (s.shut_out ? 'shut out' : s.connected ? 'connected' : 'not connected') + (s.drop_copy ? ', drop copy' : '')],
    figure('Next in', 'next_in'), figure('Next out', 'next_out'), figure('Open orders', 'orders'),
  ],
  buttons: (s) => [act('Disconnect', 'disconnect', { session: s.name }), act('Cancel orders', 'cancel-orders', { session: s.name }), ...edits(kind, 'name', s)],
});

const lists = {
  sessions: sessions('FIX sessions', 'session'),
  accounts: sessions('OUCH accounts', 'account'),
  participants: {
    title: 'Participants', path: 'participant/list', rows: (answer) => answer.participants, actions: [['Add', 'participant/add']],
    columns: [setting('Name', 'name'), setting('Group', 'group'), ['State', (p) => (p.frozen ? 'frozen' : p.blocked ? 'blocked' : 'may trade')], figure('Sessions', 'sessions'),
      ['Limits', limits, 'long']],
    buttons: (p) => [
      p.blocked ? act('Unblock', 'unblock', { participant: p.name }) : act('Block', 'block', { participant: p.name }),
      p.frozen ? act('Unfreeze', 'unfreeze', { participant: p.name }) : act('Freeze', 'freeze', { participant: p.name }),
      act('Cancel orders', 'cancel-orders', { participant: p.name }), ...edits('participant', 'name', p),
    ],
  },
  instruments: {
    title: 'Instruments', path: 'instrument/list', rows: (answer) => answer.instruments,
    actions: [['Add', 'instrument/add'], ['Import CSV', 'instrument/import']],
    columns: [
      setting('Symbol', 'symbol'), setting('Tick', 'tick', 'number'), setting('Lot', 'lot', 'number'), setting('Reference price', 'reference_price', 'number'),
      figure('Open orders', 'orders'), ['State', (i) => [i.state === 'H' ? 'halted' : !i.phase && 'trading', i.phase, i.pending].filter(Boolean).join('; '), 'long'],
      ['Calendar and limits', limits, 'long'],
    ],
    buttons: (i) => [
      i.state === 'H' ? act('Resume', 'resume', { symbol: i.symbol }) : act('Halt', 'halt', { symbol: i.symbol }),
      act('Phase', 'phase', { symbol: i.symbol }), act('Cancel orders', 'cancel-orders', { symbol: i.symbol }), ...edits('instrument', 'symbol', i),
    ],
  },
  calendars: {
    title: 'Calendars', path: 'calendar/list', rows: (answer) => answer.calendars, actions: [['Add', 'calendar/add']],
    columns: [
      setting('Name', 'name'), setting('Opening auction', 'opening_call'), setting('Continuous', 'continuous'), setting('Closing auction', 'closing_call'),
      setting('Close', 'close'), ['Days', (c) => (c.every ? `every ${c.every}` : c.weekdays ?? 'all')], ['Holidays', (c) => c.holidays?.replaceAll(',', ', '), 'long'],
    ],
    buttons: (c) => edits('calendar', 'name', c),
  },
  trades: {
    title: 'Trades', path: 'trade/list', rows: (answer) => answer.trades?.toReversed(),
    actions: [['Cancel by number', 'trade/cancel'], ['Correct by number', 'trade/correct']],
    columns: [
      setting('Match', 'match', 'number'), ['Time (UTC)', (t) => time(t.time_ns)], setting('Symbol', 'symbol'), setting('Quantity', 'qty', 'number'),
      setting('Price', 'price', 'number'), setting('Buyer', 'buyer'), setting('Seller', 'seller'), ['State', (t) => (t.cancelled ? 'cancelled' : '')],
    ],
    buttons: (t) => (t.cancelled ? [] : [act('Cancel', 'trade/cancel', { match: t.match }), act('Correct', 'trade/correct', { match: t.match }, t)]),
  },
  balances: {
    title: 'Balances', path: 'balances', rows: (answer) => answer.balances,
    actions: [['Deposit', 'deposit'], ['Withdraw', 'withdraw'], ['Transfer', 'transfer'], ['Require buying power', 'require-cover']],
    columns: [
      setting('Participant', 'participant'), setting('Currency', 'currency'), setting('Balance', 'balance', 'number'),
      setting('Hold', 'hold', 'number'), setting('Available', 'available', 'number'),
    ],
    buttons: ({ participant, currency }) => [
      act('Deposit', 'deposit', { participant, currency }), act('Withdraw', 'withdraw', { participant, currency }),
      act('Transfer', 'transfer', { from: participant, currency }),
    ],
  },
  transfers: {
    title: 'Transfers', path: `transfers?limit=${shownRows}`, rows: (answer) => answer.transfers,
    note: (answer) => answer.missing ?? (answer.more ? `The newest ${shownRows}. The command exchange ledger has all.` : undefined),
    actions: [['Deposit', 'deposit'], ['Withdraw', 'withdraw'], ['Transfer', 'transfer']],
    columns: [
      ['Time (UTC)', (t) => time(Date.parse(t.time) * 1e6)], setting('Id', 'transfer_id', 'long'), setting('Kind', 'kind'), setting('Participant', 'participant'),
      setting('Other participant', 'counterparty'), setting('Currency', 'currency'), setting('Amount', 'amount', 'number'), setting('Balance', 'balance', 'number'),
    ],
  },
  keys: {
    title: 'API keys', path: 'key/list', rows: (answer) => answer.keys, actions: [['Add', 'key/add']],
    columns: [setting('Key', 'key'), setting('Participant', 'participant'), setting('Rights', 'rights'), figure('Requests a second', 'max_rate'), setting('Label', 'label', 'long')],
    buttons: (k) => [act('Remove', 'key/remove', { key: k.key })],
  },
  operators: {
    title: 'Operators', path: 'operator/list', rows: (answer) => answer.operators, actions: [['Add', 'operator/add']],
    columns: [setting('Name', 'name')], buttons: (o) => edits('operator', 'name', o),
  },
  schedule: {
    title: 'Schedule', path: 'schedule/show', rows: (answer) => answer.day,
    columns: [setting('The day begins at', 'begins_at'), setting('Time zone', 'time_zone'), setting('Reset numbers', 'reset_numbers'), setting('The week begins on', 'week_begins')],
    buttons: (day) => [act('Change', 'schedule/change', {}, day)],
  },
  actions: {
    title: 'Audit log', path: 'actions', rows: (answer) => answer.actions?.toReversed(),
    columns: [['Time (UTC)', (a) => time(a.time_ns)], setting('Operator', 'operator'), setting('Action and result', 'text', 'long')],
  },
};

const chosen = () => (Object.hasOwn(lists, location.hash.slice(1)) ? location.hash.slice(1) : 'sessions');
let shown = { rows: [] };

function draw() {
  const list = lists[chosen()];
  const wanted = id('filter').value.trim().toLowerCase();
  const rows = shown.rows.filter((row) => !wanted || list.columns.some(([, value]) => String(value(row) ?? '').toLowerCase().includes(wanted)));
  drawTable(id('list'), list.columns, rows.slice(0, shownRows), (row) => apart(list.buttons?.(row) ?? []));
  const cut = `The first ${shownRows} of ${count(rows.length)}. Use the filter to find others.`;
  id('list-note').textContent = shown.note ?? (rows.length > shownRows ? cut : rows.length ? '' : 'None');
}

export async function loadList() {
  const list = lists[chosen()];
  const loaded = await get(`/v1/${list.path}`).then(
    (answer) => ({ rows: list.rows(answer) ?? [], note: list.note?.(answer) }),
    (error) => ({ rows: [], note: `The list cannot be read: ${error.message}` }),
  );
  if (list !== lists[chosen()]) return;
  shown = loaded;
  draw();
}

function choose() {
  for (const tab of id('tabs').children) tab.ariaCurrent = tab.hash === `#${chosen()}` ? 'page' : null;
  id('list-actions').replaceChildren(...apart((lists[chosen()].actions ?? []).map(([label, path]) => act(label, path))));
  id('filter').value = '';
  shown = { rows: [], note: 'Loading…' };
  draw();
}

id('tabs').append(...Object.entries(lists).map(([name, list]) => element('a', list.title, { href: `#${name}` })));
id('filter').addEventListener('input', draw);
addEventListener('hashchange', () => { choose(); loadList(); });
choose();
