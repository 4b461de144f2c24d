// Checks what ccxt makes of fees, the ledger, deposits and withdrawals, at a running cluster.
//   node money.js DIR/cluster.json EXCHANGE
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import fs from 'node:fs';
import ccxt from 'ccxt';

const [file, program] = process.argv.slice(2), cluster = JSON.parse(fs.readFileSync(file)), symbol = 'SOL/EUR';
const admin = line => execFileSync(program, ['admin', ...line.split(' '), '-c', cluster.config]).toString();
const like = (got, want) => assert.deepEqual(Object.fromEntries(Object.keys(want).map(k => [k, got?.[k]])), want);

function customer(name, replica) {
  admin(`participant add ${name}`);
  const { key: apiKey, secret, passphrase: password } = JSON.parse(admin(`key add ${name} --json`));
  const e = new ccxt.coinbaseexchange({ apiKey, secret, password, enableRateLimit: false });
  const url = `https://${cluster.replicas.at(replica).http_tls}`;
  e.urls = { api: { public: url, private: url } };
  return e;
}

async function step(name, run) {
  await run();
  console.log(`ok   ${name}`);
}

admin('participant add HOUSE');
admin('instrument add SOL-EUR --tick 0.01 --lot 0.01 --maker-fee 0.1% --taker-fee 0.25% --fees-to HOUSE');
const ann = customer('ANN', 0), bob = customer('BOB', -1);
admin('deposit ANN EUR 1000 --id wire-1');
admin('deposit BOB SOL 5 --id chain-1');
for (const e of [ann, bob]) while (!(await e.loadMarkets(true))[symbol]) await e.sleep(10); // run.sh bounds the time

await step('fetchTradingFees', async () => {
  like((await ann.fetchTradingFees())[symbol], { maker: 0.001, taker: 0.0025 });
});

await step('orders and trades have their fees', async () => {
  await bob.createOrder(symbol, 'limit', 'sell', 2, 100);
  like((await ann.createOrder(symbol, 'limit', 'buy', 2, 100)).fee, { cost: 0.5, currency: 'EUR' });
  like((await ann.fetchMyTrades(symbol))[0].fee, { cost: 0.5, currency: 'EUR' });
  like((await bob.fetchMyTrades(symbol))[0].fee, { cost: 0.2, currency: 'EUR' });
});

admin('withdraw ANN EUR 99.5 --id wire-2');
admin('new-day --id second');

await step('fetchLedger', async () => {
  const rows = (await ann.fetchLedger('EUR')).sort((a, b) => b.after - a.after);
  assert.deepEqual(rows.map(r => [r.type, r.direction, r.amount, r.after]), [
    ['transfer', 'in', 1000, 1000], ['trade', 'out', 200, 800], ['fee', 'out', 0.5, 799.5], ['transfer', 'out', 99.5, 700]]);
  assert.equal((await ann.fetchBalance()).EUR.total, 700);
});

await step('fetchDeposits and fetchWithdrawals', async () => {
  for (const code of ['EUR', undefined]) {
    const brief = all => all.map(t => [t.info.details.reference, t.type, t.currency, t.amount, t.status]);
    assert.deepEqual(brief(await ann.fetchDeposits(code)), [['wire-1', 'deposit', 'EUR', 1000, 'ok']]);
    assert.deepEqual(brief(await ann.fetchWithdrawals(code)), [['wire-2', 'withdrawal', 'EUR', 99.5, 'ok']]);
  }
});
