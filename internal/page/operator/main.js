// The operator's page: wires the parts together.

import { onAction, openAction } from './action.js';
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

const actions = { 'Halt': 'halt', 'Resume': 'resume', 'New day': 'new-day', 'End day': 'end-day', 'Apply a file': 'apply' };
id('market-actions').append(
  ...Object.entries(actions).map(([label, name]) => button(label, () => openAction(`/v1/${name}`))),
  button('Export', saveExport),
);

const refreshes = [poll(2000, drawMembers), poll(2000, loadList)];
poll(10_000, drawHour);
onAction(() => refreshes.forEach((refresh) => refresh()));
