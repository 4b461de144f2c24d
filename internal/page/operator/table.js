// Elements and tables. All text enters the page through textContent, and so stays text.

export const id = (name) => document.getElementById(name);
export const count = (n) => (n ?? 0).toLocaleString('en');
export const time = (ns) => new Date(ns / 1e6).toISOString().slice(0, 19).replace('T', ' ');

export function element(tag, text = '', properties = {}) {
  return Object.assign(document.createElement(tag), properties, { textContent: text });
}

export const button = (text, onclick) => element('button', text, { type: 'button', onclick });

// drawTable shows the rows. A column is [title, row => text, class name]. buttons gives those of a
// row. Only changed cells are written, so that a selection and the focus survive.
export function drawTable(table, columns, rows, buttons = () => []) {
  if (table.columns !== columns) {
    table.columns = columns;
    table.replaceChildren();
    const heads = columns.map(([title, , className = '']) => element('th', title, { scope: 'col', className }));
    table.createTHead().insertRow().append(...heads, element('td'));
    table.createTBody();
  }
  const body = table.tBodies[0];
  while (body.rows.length > rows.length) body.deleteRow(-1);
  rows.forEach((row, i) => {
    const line = body.rows[i] ?? body.insertRow();
    columns.forEach(([, value, className = ''], k) => {
      const cell = line.cells[k] ?? Object.assign(line.insertCell(), { className });
      const text = String(value(row) ?? '');
      if (cell.textContent !== text) cell.textContent = text;
      cell.dataset.title = columns[k][0]; // a narrow screen shows it beside the value
    });
    const cell = line.cells[columns.length] ?? Object.assign(line.insertCell(), { className: 'row-actions' });
    const group = element('span', '', { className: 'buttons' });
    const fresh = buttons(row);
    const old = cell.querySelectorAll('button');
    group.append(...fresh);
    if (cell.textContent === group.textContent) fresh.forEach((b, k) => { old[k].onclick = b.onclick; });
    else cell.replaceChildren(group);
  });
}
