// Generates a client from the operators' OpenAPI description. With it, a treasurer signs up a
// customer, deposits and reads the ledger, at replicas that do not lead.
//   node back_office.js DIR/cluster.json
import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { generateApi } from 'swagger-typescript-api';

const file = process.argv[2], cluster = JSON.parse(fs.readFileSync(file)), output = import.meta.dirname;
const [first, second] = cluster.replicas.filter(r => r.id !== cluster.leader);
const spec = await (await fetch(`http://${first.http}/v1/openapi.json`)).json();
await generateApi({ spec, output, fileName: 'generated.ts', toJS: true, silent: true, unwrapResponseData: true });
const { Api } = await import(path.join(output, 'generated.js'));

// login returns a client at a replica's port admin.
function login(replica, name, password) {
  const members = fs.readFileSync(path.join(path.dirname(file), 'replica-1.toml'), 'utf8');
  const address = [...members.matchAll(/^\s*admin = ['"](.+)['"]/gm)][replica.id - 1][1];
  const securityWorker = () => ({ headers: { Authorization: `Basic ${btoa(`${name}:${password}`)}` } });
  return new Api({ baseUrl: `http://${address}`, securityWorker }).v1;
}

const { username, password: own } = cluster.operator;
const { password } = await login(first, username, own).operatorAdd({ name: 'tess', role: 'treasury' });
await Promise.all([first, second].map(r => login(r, username, own).operatorList()));
const office = login(first, 'tess', password), other = login(second, 'tess', password);

assert.equal((await office.participantAdd({ name: 'CUSTOMER' })).done, 1);
const key = await office.keyAdd({ participant: 'CUSTOMER', label: 'sign-up' });
assert.ok(key.key && key.secret && key.passphrase);
console.log('ok   a customer is signed up');

const deposit = { participant: 'CUSTOMER', currency: 'USD', amount: '2500.5', transfer_id: 'wire-1' };
assert.equal((await office.deposit(deposit)).repeated, false);
assert.equal((await other.deposit(deposit)).repeated, true);
assert.deepEqual((await other.balances({ participant: 'CUSTOMER' })).balances.map(b => b.available), ['2500.5']);
assert.ok(JSON.stringify(await other.actions()).includes('tess'));
console.log('ok   a deposit is booked once, in the name of the login');

const { rows, more } = await other.ledger({ participant: 'CUSTOMER', currency: 'USD' });
assert.deepEqual([more, rows.map(r => [r.kind, r.amount, r.balance, r.transfer_id])], [false, [['deposit', '2500.5', '2500.5', 'wire-1']]]);
console.log('ok   the ledger has the deposit');

await assert.rejects(office.halt({ symbol: 'ABC' }), e => e.status === 403 && /needs the role market/.test(e.error.message));
await assert.rejects(office.withdraw({ ...deposit, amount: '9999', transfer_id: 'wire-2' }), e => e.status === 409 && /insufficient/.test(e.error.message));
console.log('ok   refusals are JSON');
