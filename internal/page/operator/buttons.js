// The buttons of actions. A harmless action has a button of its own. The dangerous actions share
// one button, which lists them with what is at stake.

import { drawList, element, id, write } from '../page/dom.js';
import { forbidden, openAction } from './action.js';
import { dangerOf } from './danger.js';

/**
 * @param {string} subject
 * @param {Action[]} actions
 */
function offer(subject, actions) {
  write(id('choice-title'), subject);
  id('choices').replaceChildren(...actions.flatMap((action) => {
    const onclick = () => {
      id('choice').close();
      openAction(action);
    };
    return [element('button', action.label, { type: 'button', className: 'danger', onclick }), element('small', dangerOf(action.name)?.warning)];
  }));
  id('choice').showModal();
}

/**
 * drawActions shows the actions that the operator's role allows. subject names what they act on.
 * @param {HTMLElement} parent
 * @param {string} subject
 * @param {Action[]} actions
 */
export function drawActions(parent, subject, actions, more = 'More…') {
  const allowed = actions.filter((action) => !forbidden(action.name));
  const dangerous = allowed.filter((action) => dangerOf(action.name));
  /** @type {{label: string, press: () => void}[]} */
  const buttons = allowed.filter((action) => !dangerOf(action.name))
    .map((action) => ({ label: action.label, press: () => openAction(action) }));
  if (dangerous.length) buttons.push({ label: more, press: () => offer(subject, dangerous) });
  parent.classList.add('buttons');
  drawList(parent, 'button', buttons, (b) => b.label, (button, { label, press }) => {
    button.type = 'button';
    button.onclick = press;
    write(button, label);
  });
}

id('choice-close').onclick = () => id('choice').close();
