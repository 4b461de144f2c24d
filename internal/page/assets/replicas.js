// The replicas of the cluster: each one is asked once a second for its role, its progress, and
// whether it is ready.

import { id, write } from './dom.js';
import { number } from './numbers.js';

const every = 1000; // ms
const everyWhileUnready = 300; // ms, so that the page takes orders again soon after an outage
const timeout = 3500; // ms; a busy browser must not report all replicas as lost

/**
 * roleOf does not call a replica a leader or a follower while it cannot act as one.
 * @param {Progress} answer
 */
function roleOf({ role, problem }) {
  if (role === 'learner') return 'catching up';
  return problem ? 'not ready' : role ?? 'ready';
}

export class Replicas {
  /**
   * changed() is called after each answer, and after each request that had none.
   * @param {Replica[]} replicas
   * @param {() => void} changed
   */
  constructor(replicas, changed) {
    this.replicas = replicas;
    this.changed = changed;
    /** @type {Sight['answers']} */
    this.answers = replicas.map(() => undefined);
    this.lines = replicas.map((replica) => {
      const row = id('replica-rows').insertRow();
      const head = document.createElement('th');
      head.scope = 'row';
      write(head, String(replica.id));
      row.append(head);
      return { row, cells: Array.from({ length: 3 }, () => row.insertCell()), asked: 0, shown: 0 };
    });
    for (const i of replicas.keys()) this.follow(i);
  }

  // roles changes whenever a replica ends, returns, gets another role or becomes ready.
  get roles() {
    return this.answers.map((a) => a && `${a.role} ${!a.problem}`).join();
  }

  /**
   * follow asks one replica again and again. A frozen replica must not delay the others' answers.
   * @param {number} i
   */
  async follow(i) {
    await this.ask(i);
    setTimeout(() => this.follow(i), this.answers.some((a) => a && !a.problem) ? every : everyWhileUnready);
  }

  async refresh() {
    await Promise.all(this.replicas.map((_, i) => this.ask(i)));
  }

  /** @param {number} i */
  async ask(i) {
    const line = this.lines[i];
    const turn = ++line.asked;
    const answer = await fetch(`${this.replicas[i].url}/page/replica`, { signal: AbortSignal.timeout(timeout) })
      .then((a) => (a.ok ? a.json() : null)).catch(() => null);
    if (turn < line.shown) return; // A later request was answered first.
    line.shown = turn;
    this.answers[i] = answer;
    this.draw();
    this.changed();
  }

  draw() {
    const { answers } = this;
    // Other hosts are told only that a replica answers.
    if (answers.some(Boolean)) document.body.classList.toggle('remote', !answers.some((a) => a?.role));
    answers.forEach((a, i) => {
      if (a === undefined) return;
      const { row, cells } = this.lines[i];
      row.className = !a ? 'gone' : a.problem ? 'unready' : a.serving && a.role === 'leader' ? 'leads' : '';
      row.title = a?.problem ?? '';
      write(cells[0], a ? roleOf(a) : 'no answer');
      write(cells[1], a?.role ? number(a.applied_index ?? 0) : '');
      write(cells[2], a?.role ? number(a.lag_entries ?? 0) : '');
    });
    const known = answers.flatMap((a) => a?.equal_at || []);
    const differ = [...new Set(answers.flatMap((a) => a?.differ ?? []))].sort();
    id('agreement').className = differ.length ? 'alarm' : '';
    if (differ.length) write(id('agreement'), `ALARM: the state or the feed of replica ${differ.join(', ')} differs`);
    else if (known.length) write(id('agreement'), `Same state at command ${number(Math.max(...known))}`);
    else write(id('agreement'), '');
  }
}
