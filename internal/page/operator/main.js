// The operator's page: wires the parts together.

import { actionButton, forbidden, onAction } from './action.js';
import { dangerOf } from './danger.js';
import { drawHour } from './hour.js';
import { loadList } from './lists.js';
import { drawMembers } from './members.js';
import { get, poll } from './request.js';
import { button, element, id } from './table.js';

async function saveExport() {
  try {
    const href = URL.createObjectURL(new Blob([(await get('/v1/export')).file], { type: 'application/toml' }));
    element('a', '', { href, download: 'reference-data.toml' }).click();
    URL.revokeObjectURL(href);
  } catch (error) {
    alert(`The export failed: ${error.message}`);
  }
}

id('market-actions').append(actionButton('Resume trading', 'resume'));
if (!forbidden('export')) id('market-actions').append(button('Export reference data', saveExport));
const dangerous = { 'Halt trading': 'halt', 'Begin a new day': 'new-day', 'End the day': 'end-day', 'Apply a file': 'apply' };
for (const [label, name] of Object.entries(dangerous)) {
  if (forbidden(name)) continue;
  id('danger-actions').appendChild(element('p')).append(actionButton(label, name), element('small', dangerOf(name).warning));
}
id('danger').hidden = !id('danger-actions').children.length;

const refreshes = [poll(2000, drawMembers), poll(2000, loadList)];
poll(10_000, drawHour);
onAction(() => refreshes.forEach((refresh) => refresh()));
