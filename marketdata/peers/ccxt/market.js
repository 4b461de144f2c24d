// Creates the market in a new cluster with an operator's commands. It prints what the other checks
// and the bot of the manual need: the addresses, two API keys, and an operator's login.
//   node market.js replica-1.toml EXCHANGE > cluster.json
import { execFileSync } from 'node:child_process';

const [config, program] = process.argv.slice(2);
/** @param {string} line */
const run = line => JSON.parse(execFileSync(program, [...line.split(' '), '-c', config, '--json']).toString());

const symbols = ['XYZ1', 'XYZ2'];
for (const symbol of symbols) run(`admin instrument add ${symbol} --tick 0.01 --lot 1`);
const keys = ['SELLER', 'BUYER'].map(firm => {
  run(`admin participant add ${firm}`);
  for (const currency of ['USD', ...symbols]) run(`admin deposit ${firm} ${currency} 1000000 --id ${firm}-${currency}`);
  return run(`admin key add ${firm} --max-rate 0`);
});
const { password } = run('admin operator add ann --role admin');
const { members } = run('admin member list');
console.log(JSON.stringify({
  config, api_keys: keys, operator: { username: 'ann', password },
  replicas: members.map(({ id, addresses: { http_tls, admin } }) => ({ id, http_tls, admin })),
}));
