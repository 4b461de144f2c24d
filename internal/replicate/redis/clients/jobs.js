// BullMQ over ioredis in Sentinel mode finishes all its jobs, none twice, while the replica that it
// uses is killed five times, and frozen once. The connections have the options of the manual.
//   node jobs.js DEMO/cluster.json
import assert from "node:assert/strict";
import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { dirname } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { Queue, Worker } from "bullmq";
import { Redis } from "ioredis";

const kills = 5;
const jobsBetweenKills = 200;
const file = process.argv[2];
const cluster = () => JSON.parse(readFileSync(file, "utf8"));

// ready tells whether the cluster can lose a replica.
function ready() {
  try {
    const out = execFileSync(process.env.REPLICATE, ["redis", "status", "--json", "--dir", dirname(file)], { stdio: "pipe" });
    return JSON.parse(out).replicas.every((r) => r.replica?.voter && r.replica.state);
  } catch {
    return false; // no replica leads
  }
}

async function until(holds) {
  while (!(await holds())) await sleep(100);
}

const sentinels = cluster().members.map((m) => ({ host: "127.0.0.1", port: Number(m.sentinel.split(":")[1]) }));
const manual = { name: "redis", sentinels, failoverDetector: true, sentinelCommandTimeout: 1000 };
const connect = () => new Redis({ ...manual, maxRetriesPerRequest: null }).on("error", () => {});
const connection = connect();
const queue = new Queue("jobs", { connection: connect() }).on("error", () => {});

// A worker whose answer was lost with the leader has a job that it does not know. That job stalls
// and is handed out again, which the short times here speed up.
const runs = new Map();
const work = async (job) => {
  runs.set(job.id, (runs.get(job.id) ?? 0) + 1);
  await sleep(10);
};
const options = { connection, concurrency: 8, lockDuration: 10_000, stalledInterval: 1000, maxStalledCount: kills + 1 };
const worker = new Worker("jobs", work, options).on("error", () => {});

// With its own id a job is added once, also when ioredis repeats the command.
let added = 0;
let adding = true;
const producer = (async () => {
  for (; adding; added++) {
    await queue.add("job", {}, { jobId: `job-${added}` });
    await sleep(3);
  }
})();

async function progress() {
  const before = runs.size;
  await until(() => runs.size >= before + jobsBetweenKills && connection.status === "ready");
}

const usedReplica = () => cluster().replicas.find((r) => r.client.endsWith(`:${connection.stream.remotePort}`));

// A frozen leader closes no connection, like a host that has lost its power.
await until(ready);
await progress();
const frozen = usedReplica();
process.kill(frozen.pid, "SIGSTOP");
await progress();
process.kill(frozen.pid, "SIGCONT");
console.log(`went on without the frozen replica ${frozen.id}`);

for (let kill = 1; kill <= kills; kill++) {
  await until(ready);
  await progress();
  const used = usedReplica();
  process.kill(used.pid, "SIGKILL");
  console.log(`killed replica ${used.id} after ${runs.size} jobs`);
  await until(() => cluster().replicas[used.id - 1].pid !== used.pid);
}
await progress();
adding = false;
await producer;
await until(async () => (await queue.getCompletedCount()) + (await queue.getFailedCount()) >= added);

assert.equal(await queue.getFailedCount(), 0, "failed jobs");
assert.equal(await queue.getCompletedCount(), added, "completed jobs");
assert.equal(runs.size, added, "jobs that ran");
assert.deepEqual([...runs].filter(([, count]) => count > 1), [], "jobs that ran twice");
console.log(`BullMQ: ${added} jobs ran once each, with ${kills} kills`);
process.exit(0);
