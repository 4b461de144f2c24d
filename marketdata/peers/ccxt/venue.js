// What the checks share: clients of ccxt at the cluster that market.js describes, and its operators' API.
import assert from 'node:assert/strict';
import fs from 'node:fs';
import ccxt from 'ccxt';

export const cluster = JSON.parse(fs.readFileSync(process.argv[2]));
export const pause = ms => new Promise(resolve => setTimeout(resolve, ms));
export const pick = (from, keys) => Object.fromEntries(keys.map(k => [k, from?.[k]]));
export const like = (got, want) => assert.deepEqual(pick(got, Object.keys(want)), want);

// newID is the parameter that tells an order from an equal one of the same second.
export const newID = () => ({ clientOrderId: crypto.randomUUID() });

// until waits for something that the WebSocket brings. run.sh bounds the time.
export async function until(holds) {
  while (!await holds()) await pause(10);
}

// client replaces all of ccxt's URLs: its defaults are Coinbase's hosts.
export function client({ key: apiKey, secret, passphrase: password }, replica) {
  const e = new ccxt.pro.coinbaseexchange({ apiKey, secret, password, enableRateLimit: false, newUpdates: false, timeout: 30_000 });
  const at = cluster.replicas[replica].http_tls;
  e.urls = { api: { public: `https://${at}`, private: `https://${at}`, ws: `wss://${at}/ws` } };
  return e;
}

// admin asks the last replica, whichever leads, and returns the answer.
export async function admin(action, parameters = {}) {
  const { username, password } = cluster.operator;
  const headers = { 'Content-Type': 'application/json', Authorization: `Basic ${btoa(`${username}:${password}`)}` };
  const answer = await fetch(`https://${cluster.replicas.at(-1).admin}/v1/${action}`,
    { method: 'POST', headers, body: JSON.stringify(parameters) });
  const body = await answer.json();
  if (!answer.ok) throw Object.assign(new Error(`${action}: ${body.message}`), { status: answer.status });
  return body;
}

// firms lists an instrument, and returns a client for each of two new firms with funds.
export async function firms(name) {
  await admin('instrument/add', { symbol: name, tick: '0.01', lot: 1 });
  const all = [];
  for (const i of [0, 1]) {
    const participant = name + i;
    await admin('participant/add', { name: participant });
    for (const currency of [name, 'USD']) {
      await admin('deposit', { participant, currency, amount: 1_000_000, transfer_id: participant + currency });
    }
    all.push(client(await admin('key/add', { participant, max_rate: 0 }), i));
    await until(async () => `${name}/USD` in await all[i].loadMarkets(true));
  }
  return all;
}

// subscribed returns when a client follows its orders. ccxt does not tell when a subscription holds.
export async function subscribed(e, symbol) {
  let begun = false;
  e.watchOrders(symbol).then(() => { begun = true; });
  await until(async () => await e.createOrder(symbol, 'limit', 'buy', 1, 0.01, { timeInForce: 'IOC', ...newID() }) && begun);
}
