// The members with their versions, progress and disks, and what needs an operator's attention.

import { actionButton } from './action.js';
import { get } from './request.js';
import { count, drawTable, element, id } from './table.js';

const lowDisk = 0.1; // of its size
const gibibytes = (bytes) => `${(bytes / 2 ** 30).toFixed(1)} GiB`;
const ofStatus = (value) => (member) => (member.status ? value(member.status, member) : '');
const role = (s) => (s.role === 'learner' ? 'catching up' : s.role);
const program = ({ build }) => (build.revision ? `${build.version} (${build.revision.slice(0, 12)}${build.modified ? ' with changes' : ''})` : build.version);

const columns = [
  ['Replica', (m) => m.id],
  ['Address', (m) => m.address],
  ['Role', (m) => (m.status ? role(m.status) : m.refuses ? 'not ready' : 'no answer') + (m.voter ? '' : ', non-voter')],
  ['Version', ofStatus(program)],
  ['Takes orders', ofStatus((s) => (s.serving ? 'yes' : 'no'))],
  ['Applied entries', ofStatus((s) => count(s.applied_index)), 'number'],
  ['Lag', ofStatus((s) => count(s.lag_entries)), 'number'],
  ['Not on disk', ofStatus((s) => (s.durability === 'none' ? 'no journal' : count(Math.max(0, s.applied_index - s.stored_index)))), 'number'],
  ['Free disk space', ofStatus((s) => (s.disk_size_bytes ? `${gibibytes(s.disk_free_bytes ?? 0)} of ${gibibytes(s.disk_size_bytes)}` : '')), 'number'],
  ['Durability', ofStatus((s) => s.durability_in_force)],
];
const withSites = columns.toSpliced(1, 0, ['Site', (m) => m.site]);

function alarms({ id: n, status: s, error, refuses }) {
  if (!s) return [`Replica ${n} ${refuses ? 'is not ready' : 'does not answer'}: ${error.trim().replace(/\.$/, '')}.`];
  return [
    s.disk_hung_ns && `The disk of replica ${n} hangs. Stop no other voter until it works.`,
    s.held && `Replica ${n} acknowledges no orders: ${s.held}`,
    s.state_differ?.length && `The state of replica ${n} differs from that of replica ${s.state_differ.join(', ')}. Keep their directories and logs.`,
    (s.disk_free_bytes ?? 0) < lowDisk * s.disk_size_bytes && `The disk of replica ${n} is nearly full. Make room on it.`,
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

// notes describes the versions, and what a takeover by each other site would lose.
function notes(members, leader) {
  const answering = members.filter((m) => m.status);
  const programs = new Set(answering.map((m) => program(m.status)));
  const newest = Math.max(...answering.map((m) => m.status.build.behaviour));
  const standby = ({ site, stored_index: stored, lag_entries: entries, lag_ns: lag }) => (stored
    ? `A takeover by the site ${site} would lose at most ${count(entries)} entries, of the last ${count(Math.ceil(lag / 1e6))} ms.`
    : `No member at the site ${site} has told the leader what it has stored.`);
  return [
    leader && `Cluster version ${leader.behaviour} is in effect.` +
      (newest > leader.behaviour ? ` Version ${newest} takes effect when all members support it.` : ''),
    programs.size > 1 && 'The members run different programs. Finish the upgrade with a rolling restart.',
    ...(leader?.standby ?? []).map(standby),
    'To add, move or remove a member, use the command exchange admin member.',
  ].filter(Boolean);
}

function drawLines(list, texts) {
  if (texts.join('') !== list.textContent) list.replaceChildren(...texts.map((text) => element('li', text)));
}

// busyLines names the busy instruments, their queues, and whose orders are being matched.
function busyLines(busy) {
  const named = busy?.longest ?? [];
  const more = (busy?.instruments ?? 0) - named.length;
  const lines = named.map((b) => {
    const owner = b.participant ? ` with orders of ${b.participant}` : '';
    return `${b.symbol} is busy${owner}; ${count(b.queued)} in its queue.`;
  });
  return more > 0 ? [...lines, `${count(more)} more instruments are busy.`] : lines;
}

export async function drawMembers() {
  const overview = await get('/operator/overview').catch((error) => ({ error }));
  document.body.classList.toggle('stale', Boolean(overview.error));
  if (overview.error) {
    id('source').textContent = `These figures are out of date: ${overview.error.message}. If that lasts, open the page of another replica.`;
    return;
  }
  const { members } = overview;
  const leader = members.find((m) => m.status?.role === 'leader')?.status;
  document.title = `${overview.cluster}: operator`;
  id('cluster').textContent = overview.cluster;
  id('source').textContent = `Logged in as ${overview.operator} at replica ${overview.replica}`;
  id('trading-day').textContent = leader ? `Feed session ${leader.feed_session}, ${count(leader.resting)} open orders, ${count(leader.connected)} sessions connected` : '';
  const stuck = leader?.phases?.need_operator && `The auction in ${leader.phases.first.join(', ')} waits for an operator: its price is outside the wide price band. ` +
    'Check the indicative price under Instruments, and end the call phase with "Phase".';
  const unbacked = (leader?.unbacked ?? []).map((u) => `${u.amount} ${u.currency} of the balances are not backed by deposits.`);
  drawLines(id('alarms'), [!leader && 'No leader answers, so no order is taken. The command exchange status says why.',
    leader?.halted && 'The whole market is halted. "Resume trading" ends the halt.', stuck, ...busyLines(leader?.busy), ...unbacked,
    ...members.flatMap(alarms), fileAlarm(members)].filter(Boolean));
  const mayLead = (s) => leader && s?.role === 'follower' && s.voter;
  drawLines(id('member-notes'), notes(members, leader));
  drawTable(id('member-table'), members.some((m) => m.site) ? withSites : columns, members, (m) => (mayLead(m.status) ? [actionButton('Make leader', 'switchover', { to: m.id })] : []));
}
