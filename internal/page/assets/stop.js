// Whether trading has stopped, and why: the banner, and the badge with the instrument's phase. The
// page judges no replica itself. Each replica reports the verdict of its /readyz, and the feed has
// the phase.

import { phaseName } from './auction.js';
import { id, write } from './dom.js';
import { nameOf } from './markets.js';

/**
 * outageOf says why no replica takes orders. It returns null while one may take them.
 * @param {Sight} sight
 * @returns {Outage | null}
 */
export function outageOf({ answers, feedRuns, demo }) {
  if (answers.some((a) => a !== null && !a?.problem)) return null;
  const reports = new Map(answers.flatMap((a) => (a ? [[a.problem, `Replica ${a.id} reports: ${a.problem}.`]] : [])));
  if (reports.size > 0) {
    // The browser may be on the small side of a partition, or know only one replica's address. A
    // demo's replicas share one host.
    const doubt = !demo && (answers.includes(null) || answers.length === 1);
    const others = doubt ? ['Any replicas that this page cannot reach may still trade.'] : [];
    return { badge: 'Stopped', why: 'trading has stopped', text: ['Trading has stopped.', ...reports.values(), ...others].join(' ') };
  }
  if (feedRuns) return null; // A busy replica may be slow to answer, although it works.
  if (demo === 'ended') return { badge: 'Stopped', why: 'the demo has ended', text: 'Trading has stopped: the demo has ended.' };
  const guess = demo === 'unreachable' ? 'The demo has ended' : 'Trading has stopped';
  return { badge: 'No connection', why: 'no replica answers', text: `No replica answers. ${guess}, or this browser is offline.` };
}

/**
 * pauseOf says why an instrument does not trade although the cluster works. It returns '' if the
 * instrument takes orders.
 * @param {Product} [product]
 * @param {string} [phase]
 */
function pauseOf(product, phase) {
  if (!product) return '';
  if (phase === 'halted') return `Trading has stopped: ${nameOf(product)} is halted. New orders are rejected.`;
  return phase === 'closed' ? `The market of ${nameOf(product)} is closed. New orders are rejected.` : '';
}

/**
 * drawStop shows an outage, or else the phase. Without current market data, the last phase may no
 * longer hold, so it is not shown.
 * @param {Outage | null} outage
 * @param {boolean} hasData
 * @param {Product} [product]
 * @param {string} [phase]
 */
export function drawStop(outage, hasData, product, phase) {
  const current = hasData && !outage;
  const text = outage?.text ?? (current ? pauseOf(product, phase) : '');
  // The last answer to an order may speak of the stop that has just ended.
  if (!text && id('stop').textContent) write(id('answer'), '');
  write(id('stop'), text);
  id('stop').className = outage ? '' : phase ?? '';
  document.body.classList.toggle('stopped', text !== '');
  document.body.classList.toggle('outdated', !current);

  const badge = id('phase');
  write(badge, current ? (phase ? phaseName(phase) : '') : outage?.badge ?? 'No market data');
  badge.hidden = !badge.textContent;
  badge.className = !current ? 'halted' : phase?.endsWith('_call') ? 'call' : phase ?? '';
}
