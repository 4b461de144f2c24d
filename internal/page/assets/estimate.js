// What an order would cost against the displayed order book, and whether the user should confirm it.

import { number } from './numbers.js';

export const far = 0.02; // An order is confirmed first if it goes this far from the best price,
const farFromLast = 0.1; // or if a market order's best price is this much worse than the last trade.
const noise = 1e-12; // the relative error of floating-point arithmetic, at most

/**
 * sweep returns what an order trades at once. whole is true if nothing of the order is left.
 * @param {Terms} order
 * @param {Level[]} levels
 * @param {number} lot
 * @param {number} takerRate
 */
function sweep(order, levels, lot, takerRate) {
  const up = order.side === 'buy' ? 1 : -1;
  const lots = order.size ? Number(order.size) / lot : Infinity;
  const budget = order.funds ? Number(order.funds) / (1 + Math.max(0, up * takerRate)) : Infinity;
  const taken = { lots: 0, value: 0, worst: NaN, whole: false };
  for (const { price, size } of levels) {
    if (taken.whole || up * price > up * Number(order.price)) break;
    const wanted = Math.floor(Math.min(lots * (1 + noise) - taken.lots, (budget * (1 + noise) - taken.value) / price / lot));
    const here = Math.min(wanted, Math.round(size / lot));
    taken.lots += here;
    taken.value += here * lot * price;
    taken.whole = here === wanted;
    if (here > 0) taken.worst = price;
  }
  return { ...taken, size: taken.lots * lot };
}

/**
 * money rounds an estimate to cents, or to six digits if that is finer.
 * @param {number} value
 * @param {Product} product
 */
function money(value, product) {
  const maximumFractionDigits = Math.min(12, Math.max(2, 5 - Math.floor(Math.log10(Math.abs(value)))));
  return `${(value || 0).toLocaleString('en', { minimumFractionDigits: 2, maximumFractionDigits })} ${product.quote_currency}`;
}

/**
 * atOwnPrice describes an order that does not trade at once, at its limit or else its stop price.
 * @param {Terms} order
 * @param {Product} product
 * @param {Rates} [rates]
 */
function atOwnPrice(order, product, rates) {
  const value = Number(order.size) * Number(order.price ?? order.stop_price);
  let text = `Value ${money(value, product)}${order.price ? '' : ' at the stop price'}`;
  if (!rates) return text;
  const [maker, taker] = [rates.maker_fee_rate, rates.taker_fee_rate].map((rate) => value * Number(rate));
  text += `, fee ${money(taker, product)}`;
  return order.price && maker !== taker ? `${text}, or ${money(maker, product)} if it rests` : text;
}

/**
 * whyUnpriced says why the book gives no price for an incoming order. It returns '' if it gives
 * one.
 * @param {Quotes} quotes
 */
function whyUnpriced(quotes) {
  if (!quotes.live) return 'The page has no current order book, so the price is not known.';
  if (quotes.inCall) return 'The auction will set the price, which is not known yet.';
  return quotes.levels.length ? '' : 'The book shows nothing to trade with, so the price is not known.';
}

/**
 * whyFar says why a user should confirm an order that can trade at the worst price.
 * @param {Terms} order
 * @param {Quotes} quotes
 * @param {number} worst
 */
function whyFar(order, quotes, worst) {
  const best = quotes.levels[0].price;
  const [up, beyond] = order.side === 'buy' ? [1, 'above'] : [-1, 'below'];
  const [fromBest, fromLast] = [up * (worst / best - 1), up * (best / quotes.last - 1)];
  if (fromBest > far) {
    return `The order can trade at ${number(worst)}, which is ${(100 * fromBest).toFixed(1)} % ${beyond} the best price of ${number(best)}.`;
  }
  if (fromLast > farFromLast && !order.price) {
    return `The best price is ${(100 * fromLast).toFixed(1)} % ${beyond} the last trade at ${number(quotes.last)}.`;
  }
  return '';
}

/**
 * estimate returns a text with an order's cost, its average price, and a doubt if the user should
 * confirm the order. The average price is NaN if nothing trades at once.
 * @param {Terms} order
 * @param {Product} product
 * @param {Quotes} quotes
 * @param {Rates} [rates]
 */
export function estimate(order, product, quotes, rates) {
  const unpriced = whyUnpriced(quotes);
  const rate = Number(rates?.taker_fee_rate ?? 0);
  const taken = sweep(order, unpriced || order.stop_price ? [] : quotes.levels, Number(product.base_increment), rate);
  if (taken.size === 0) {
    if (order.price || order.stop_price) return { text: atOwnPrice(order, product, rates), doubt: '', average: NaN };
    return { text: unpriced ? '' : 'That is less than one lot.', doubt: unpriced, average: NaN };
  }
  const fee = taken.value * rate;
  const total = order.side === 'buy' ? `pay about ${money(taken.value + fee, product)}` : `get about ${money(taken.value - fee, product)}`;
  const size = `${number(taken.size)} ${product.base_currency}`;
  let text = `You ${total} for ${size}, ${rates ? `with a fee of ${money(fee, product)}` : 'before fees'}.`;
  const rests = !taken.whole && order.price && !['IOC', 'FOK'].includes(order.time_in_force);
  let doubt = whyFar(order, quotes, rests ? Number(order.price) : taken.worst);
  if (rests) {
    text += ` The rest stays open, with a value of ${money((Number(order.size) - taken.size) * Number(order.price), product)}.`;
  } else if (!taken.whole && order.time_in_force === 'FOK') {
    text = `The book shows only ${size}, so the order would be cancelled.`;
  }
  if (!taken.whole && !order.price) doubt = `${doubt} The book shows only ${size}.`.trim();
  return { text, doubt, average: taken.value / taken.size };
}
