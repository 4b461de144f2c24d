// The replicas of the cluster: each one is asked for its role and progress once a second.

const every = 1000; // ms
const timeout = 3500; // ms; a busy browser must not report all replicas as lost

const id = (name) => document.getElementById(name);
const number = (n) => n.toLocaleString('en');
const roles = { learner: 'catching up' }; // others as they are called

export class Replicas {
  constructor(replicas) {
    this.replicas = replicas;
    this.lines = replicas.map((replica) => {
      const row = id('replica-rows').insertRow();
      const head = document.createElement('th');
      head.scope = 'row';
      head.textContent = replica.id;
      row.append(head);
      return { row, cells: Array.from({ length: 3 }, () => row.insertCell()) };
    });
    this.look();
  }

  async look() {
    const answers = await Promise.all(this.replicas.map((replica) => this.ask(replica)));
    this.draw(answers);
    setTimeout(() => this.look(), every);
  }

  async ask(replica) {
    try {
      const answer = await fetch(`${replica.url}/page/replica`, { signal: AbortSignal.timeout(timeout) });
      return answer.ok ? await answer.json() : null;
    } catch {
      return null;
    }
  }

  draw(answers) {
    // Other hosts are told only that a replica answers.
    if (answers.some(Boolean)) document.body.classList.toggle('remote', !answers.some((a) => a?.role));
    answers.forEach((a, i) => {
      const { row, cells } = this.lines[i];
      row.className = a ? (a.serving && a.role === 'leader' ? 'leads' : '') : 'gone';
      cells[0].textContent = a ? (a.role ? roles[a.role] ?? a.role : 'answers') : 'no answer';
      cells[1].textContent = a?.role ? number(a.applied_index ?? 0) : '';
      cells[2].textContent = a?.role ? number(a.lag_entries ?? 0) : '';
    });
    const known = answers.filter((a) => a?.equal_at);
    const differ = [...new Set(answers.flatMap((a) => a?.differ ?? []))].sort();
    id('agreement').className = differ.length ? 'alarm' : '';
    if (differ.length) id('agreement').textContent = `ALARM: the state or the feed of replica ${differ.join(', ')} differs`;
    else if (known.length) id('agreement').textContent = `Same state at command ${number(Math.max(...known.map((a) => a.equal_at)))}`;
    else id('agreement').textContent = '';
  }
}
