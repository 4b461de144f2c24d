// The top of the page: the verdict, the alarms and the latest events. The replica computes them in
// the package health, as the command exchange status does. The market's buttons follow its state.

import { reasonOf } from '../page/answer.js';
import { child, drawList, id, write, writeWithCode } from '../page/dom.js';
import { drawActions } from './buttons.js';
import { drawMembers } from './members.js';
import { get } from './request.js';
import { time } from './table.js';

/**
 * @param {HTMLElement} target
 * @param {Line} line
 */
function drawLine(target, { level, text }) {
  target.className = level;
  writeWithCode(target, text[0].toUpperCase() + text.slice(1));
}

/** @param {boolean} halted */
function drawMarketActions(halted) {
  drawActions(id('market-actions'), 'The whole market', [
    ...(halted ? [{ label: 'Resume trading', name: 'resume' }] : []), { label: 'Halt trading', name: 'halt' },
    { label: 'Begin a new day', name: 'new-day' }, { label: 'End the day', name: 'end-day' },
    { label: 'Apply a file', name: 'apply' },
  ], 'Halt and more…');
}

// An operator must be able to halt also if no overview arrives.
drawMarketActions(false);

/** @param {Overview} overview */
function draw(overview) {
  document.title = `${overview.cluster}: operator`;
  write(id('cluster'), overview.cluster);
  write(id('source'), `Logged in as ${overview.operator} at replica ${overview.replica}`);
  drawLine(id('verdict'), overview.verdict);
  const [alarms, warnings, facts] = ['alarm', 'warning', 'fact'].map((level) => overview.report.filter((line) => line.level === level));
  drawList(id('alarms'), 'li', [...alarms, ...warnings], (line) => line.text, drawLine);
  id('no-alarms').hidden = alarms.length + warnings.length > 0;
  drawList(id('member-notes'), 'li', facts, (line) => line.text, drawLine);
  drawList(id('events'), 'li', overview.events, (e) => e.time_ns + e.text, (item, e) => {
    write(child(item, 'time'), time(e.time_ns));
    drawLine(child(item, 'span', 1), { level: 'fact', text: e.text });
  });
  drawMembers(overview);
  const current = overview.members.filter((m) => m.id === overview.leader || !overview.leader);
  drawMarketActions(current.some((m) => m.status?.halted));
}

export async function drawHealth() {
  let overview;
  try {
    overview = await get('/operator/overview');
  } catch (error) {
    drawLine(id('verdict'), { level: 'alarm', text: `It is not known whether the market trades: ${reasonOf(error)}.` });
    write(id('source'), `These figures are out of date: ${reasonOf(error)}. If that lasts, open the page of another replica.`);
  }
  document.body.classList.toggle('stale', !overview);
  if (overview) draw(overview);
}
