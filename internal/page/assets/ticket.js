// The fields of the order form. They follow the type of the order, and make the order's terms.

import { id, write } from './dom.js';
import { decimal } from './numbers.js';

const hour = 3600_000; // ms; the expiry that the form suggests

// types are the choices of the form, each with the prices that it needs.
/** @type {Record<string, {limit?: boolean, stop?: boolean, funds?: boolean}>} */
const types = {
  limit: { limit: true },
  market: {},
  funds: { funds: true },
  stop: { stop: true },
  stop_limit: { limit: true, stop: true },
};
// resting are the times in force that a market order cannot have.
const resting = ['GTC', 'GTT'];

/** @returns {Side} */
export const chosenSide = () => (new FormData(id('ticket-form')).get('side') === 'buy' ? 'buy' : 'sell');

/**
 * enable shows or hides a field with its label. A hidden field is not part of the order.
 * @param {HTMLElement} field
 */
function enable(field, needed = false) {
  field.toggleAttribute('disabled', !needed);
  field.parentElement?.toggleAttribute('hidden', !needed);
}

// arrange shows the fields that the chosen type and time in force need.
export function arrange() {
  const { limit, stop, funds } = types[id('type').value];
  const tif = id('time-in-force');
  for (const option of tif.options) option.toggleAttribute('disabled', !limit && !stop && resting.includes(option.value));
  if (tif.selectedOptions[0].disabled) tif.value = 'DAY';
  enable(id('quantity'), !funds);
  enable(id('funds'), funds);
  enable(tif, !funds);
  enable(id('price'), limit);
  enable(id('stop-price'), stop);
  if (id('expiry').disabled && tif.value === 'GTT') id('expiry').value = new Date(Date.now() + hour).toISOString().slice(0, 16);
  enable(id('expiry'), tif.value === 'GTT');
  id('stop-help').hidden = !stop;
  write(id('stop-help'), `The order waits for a trade at or ${chosenSide() === 'buy' ? 'above' : 'below'} the stop price.`);
}

/**
 * numberIn returns the text of an enabled field. It refuses 0, which the exchange takes for no
 * value.
 * @param {HTMLInputElement} field
 * @param {string} name
 */
function numberIn(field, name) {
  if (field.disabled) return undefined;
  if (/^\s*[-−]/.test(field.value)) throw new Error(`the ${name} must be above 0, without a minus sign.`);
  if (Number.isNaN(decimal(field.value))) throw new Error(`write the ${name} with digits and a point, like 0.5 or 1500.`);
  if (decimal(field.value) === 0) throw new Error(`the ${name} must be above 0.`);
  return field.value.trim();
}

// orderOf returns the terms of the order in the form. It throws an error if a number is unreadable.
// The order names no direction of its stop, so the exchange refuses a stop price that is passed.
export function orderOf() {
  return {
    side: chosenSide(),
    type: id('price').disabled ? 'market' : 'limit',
    size: numberIn(id('quantity'), 'quantity'),
    funds: numberIn(id('funds'), 'amount'),
    price: numberIn(id('price'), 'price'),
    stop_price: numberIn(id('stop-price'), 'stop price'),
    time_in_force: id('funds').disabled ? id('time-in-force').value : 'IOC', // as the exchange requires
    expire_time: id('expiry').disabled ? undefined : new Date(`${id('expiry').value}Z`).toISOString(),
  };
}

/**
 * termsOf describes an order's stop and its time in force, unless that is the day.
 * @param {Terms} o
 */
export function termsOf(o) {
  const until = o.expire_time && `until ${o.expire_time.slice(0, 16).replace('T', ' ')} UTC`;
  // The lists call a market order for the day GTC.
  const usual = o.funds || o.time_in_force === 'DAY' || (o.time_in_force === 'GTC' && o.type === 'market' && !o.stop_price);
  return [o.stop_price && `stop ${o.stop_price}`, until || (!usual && o.time_in_force)].filter(Boolean).join(', ');
}

/**
 * inFormWords rewrites a refusal that speaks of the fields of the API.
 * @param {string} message
 */
export function inFormWords(message) {
  if (message.startsWith('the last price is beyond stop_price')) {
    return 'the last price has passed the stop price. A buy stop must be above the last price, and a sell stop below it';
  }
  return message.replace('stop_price', 'stop price').replace(/^size /, 'quantity ').replace(/^funds /, 'amount ');
}
