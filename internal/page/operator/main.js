// The operator's page: wires the parts together.

import { reasonOf } from '../page/answer.js';
import { element, id } from '../page/dom.js';
import { forbidden, onAction } from './action.js';
import { loadList } from './browse.js';
import { drawHealth } from './health.js';
import { drawHour } from './hour.js';
import { poll, read } from './request.js';

async function saveExport() {
  try {
    const { answer, warning } = await read('/v1/export');
    if (warning && !confirm(`${warning} Export it anyway?`)) return;
    const href = URL.createObjectURL(new Blob([answer.file], { type: 'application/toml' }));
    element('a', '', { href, download: 'reference-data.toml' }).click();
    URL.revokeObjectURL(href);
  } catch (error) {
    alert(`The export failed: ${reasonOf(error)}`);
  }
}

id('export').hidden = forbidden('export');
id('export').onclick = saveExport;

const refreshes = [poll(2000, drawHealth), poll(2000, loadList)];
poll(10_000, drawHour);
onAction(() => {
  for (const refresh of refreshes) refresh();
});
