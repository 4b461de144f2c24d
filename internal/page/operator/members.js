// The replicas with their progress and disks, and what needs an operator's attention.

import { openAction } from './action.js';
import { get } from './request.js';
import { button, count, drawTable, element, id } from './table.js';

const lowDisk = 0.1; // of its size
const gibibytes = (bytes) => `${(bytes / 2 ** 30).toFixed(1)} GiB`;
const ofStatus = (value) => (member) => (member.status ? value(member.status, member) : '');
const role = (s) => (s.role === 'learner' ? 'catching up' : s.role) + (s.non_voters?.includes(s.id) ? ', no vote' : '');

const columns = [
  ['Replica', (m) => m.id],
  ['Role', (m) => (m.status ? role(m.status) : 'no answer')],
  ['Takes orders', ofStatus((s) => (s.serving ? 'yes' : 'no'))],
  ['Applied entries', ofStatus((s) => count(s.applied_index)), 'number'],
  ['Lag', ofStatus((s) => count(s.lag_entries)), 'number'],
  ['Not on disk', ofStatus((s) => (s.durability === 'none' ? 'no journal' : count(Math.max(0, s.applied_index - s.stored_index)))), 'number'],
  ['Free disk space', ofStatus((s) => (s.disk_size_bytes ? `${gibibytes(s.disk_free_bytes ?? 0)} of ${gibibytes(s.disk_size_bytes)}` : '')), 'number'],
  ['Durability', ofStatus((s) => s.durability_in_force)],
];

function alarms({ id: n, status: s, error }) {
  if (!s) return [`Replica ${n} does not answer: ${error}`];
  return [
    s.held && `Replica ${n} acknowledges no orders: ${s.held}`,
    s.state_differ?.length && `The state of replica ${n} differs from that of replica ${s.state_differ.join(', ')}.`,
    (s.disk_free_bytes ?? 0) < lowDisk * s.disk_size_bytes && `The disk of replica ${n} is nearly full.`,
  ].filter(Boolean);
}

// fileAlarm is one alarm for all files: after a command, they all differ in the same way.
function fileAlarm(members) {
  const differing = members.filter((m) => m.status?.reference?.differences);
  if (!differing.length) return '';
  const { differences, first, advice } = differing[0].status.reference;
  const more = differences > 1 ? `, and ${count(differences - 1)} more` : '';
  return `The file of replica ${differing.map((m) => m.id).join(', ')} differs from the cluster: ${first[0]}${more}; ${advice}.`;
}

function drawAlarms(texts) {
  if (texts.join('') !== id('alarms').textContent) id('alarms').replaceChildren(...texts.map((text) => element('li', text)));
}

export async function drawMembers() {
  const overview = await get('/operator/overview').catch((error) => ({ error }));
  document.body.classList.toggle('stale', Boolean(overview.error));
  if (overview.error) {
    id('source').textContent = `This replica does not answer (${overview.error.message}). Open the page of another replica.`;
    return;
  }
  const { members } = overview;
  const leader = members.find((m) => m.status?.role === 'leader')?.status;
  document.title = `${overview.cluster}: operator`;
  id('cluster').textContent = overview.cluster;
  id('source').textContent = `${overview.operator} at replica ${overview.replica}`;
  id('trading-day').textContent = leader ? `Feed session ${leader.feed_session}, ${count(leader.resting)} open orders, ${count(leader.connected)} sessions connected` : '';
  const stuck = leader?.phases?.need_operator && `Only an operator ends the call in ${leader.phases.first.join(', ')}: the price is beyond the wide corridor.`;
  const unbacked = (leader?.unbacked ?? []).map((u) => `${u.amount} ${u.currency} of the balances are not backed by deposits.`);
  drawAlarms([!leader && 'No leader answers.', leader?.halted && 'The whole market is halted.', stuck, ...unbacked,
    ...members.flatMap(alarms), fileAlarm(members)].filter(Boolean));
  const mayLead = (s) => leader && s?.role === 'follower' && s.voter;
  drawTable(id('member-table'), columns, members, (m) => (mayLead(m.status) ? [button('Make leader', () => openAction('/v1/switchover', { to: m.id }))] : []));
}
