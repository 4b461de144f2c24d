// The order form: its fields follow the type of the order, and it makes the order for POST /orders.

import { decimal } from './numbers.js';

const id = (name) => document.getElementById(name);
const hour = 3600_000; // ms; the expiry that the form suggests

// types are the choices of the form, each with the prices that it needs.
const types = {
  limit: { limit: true },
  market: {},
  stop: { stop: true },
  stop_limit: { limit: true, stop: true },
};
// resting are the times in force that a market order cannot have.
const resting = ['GTC', 'GTT'];

// arrange enables the fields that the chosen type and time in force need. A disabled field is not
// part of the order.
export function arrange() {
  const type = id('type').value;
  const { limit, stop } = types[type];
  const tif = id('time-in-force');
  for (const option of tif.options) option.disabled = type === 'market' && resting.includes(option.value);
  if (tif.selectedOptions[0].disabled) tif.value = 'DAY';
  id('price').disabled = !limit;
  id('stop-price').disabled = id('stop-help').hidden = !stop;
  id('expiry').disabled = id('expiry').parentElement.hidden = tif.value !== 'GTT';
  if (id('expiry').disabled) id('expiry').value = new Date(Date.now() + hour).toISOString().slice(0, 16);
  const buys = id('ticket-form').elements.side.value === 'buy';
  id('stop-help').textContent = `The order waits for a trade at or ${buys ? 'above' : 'below'} the stop price.`;
}

// orderOf returns the fields of the order in a form. It throws an error if a number is unreadable.
// The order names no direction of its stop, so the exchange refuses a stop price that is passed.
export function orderOf(form) {
  const unread = ['quantity', 'price', 'stop_price'].find((name) => form.has(name) && Number.isNaN(decimal(form.get(name))));
  if (unread) throw new Error(`write the ${unread.replace('_', ' ')} with digits and a point, like 0.5 or 1500.`);
  if (form.has('stop_price') && decimal(form.get('stop_price')) === 0) { // the exchange would take it for no stop
    throw new Error('the stop price must be above 0.');
  }
  return {
    side: form.get('side'),
    type: types[form.get('type')].limit ? 'limit' : 'market',
    size: form.get('quantity').trim(),
    price: form.get('price')?.trim(),
    stop_price: form.get('stop_price')?.trim(),
    time_in_force: form.get('time_in_force'),
    expire_time: form.has('expiry') ? new Date(`${form.get('expiry')}Z`).toISOString() : undefined,
  };
}

// termsOf describes an order's stop and its time in force, unless that is the day.
export function termsOf(o) {
  const until = o.expire_time && `until ${o.expire_time.slice(0, 16).replace('T', ' ')} UTC`;
  // The lists call a market order for the day GTC.
  const usual = o.time_in_force === 'DAY' || (o.time_in_force === 'GTC' && o.type === 'market' && !o.stop_price);
  return [o.stop_price && `stop ${o.stop_price}`, until || (!usual && o.time_in_force)].filter(Boolean).join(', ');
}

// inFormWords rewrites a refusal that speaks of the fields of the API.
export function inFormWords(message) {
  if (message.startsWith('the last price is beyond stop_price')) {
    return 'the last price has passed the stop price. A buy stop must be above the last price, and a sell stop below it';
  }
  return message.replace('stop_price', 'stop price').replace(/^size /, 'quantity ');
}
