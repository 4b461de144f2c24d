// The largest order that a balance covers, by the rules of docs/venue/funds.md. All numbers
// come and go as decimal texts. The arithmetic is exact, because an order that is one lot too large
// is rejected.

const places = 18; // of a balance, at most
const one = 10n ** BigInt(places);

/**
 * exact reads a decimal as a BigInt, in which `one` stands for 1.
 * @param {string} text
 */
function exact(text) {
  const [whole, part = ''] = text.split('.');
  return BigInt(whole + part.padEnd(places, '0').slice(0, places));
}

/**
 * @param {bigint} a
 * @param {bigint} b
 */
// biome-ignore lint/complexity/useMathMinMax: Math takes no BigInt.
const least = (a, b) => (a < b ? a : b);

/**
 * quantityOf writes a number of lots as a quantity, but no more than the product's largest order.
 * @param {Product} product
 * @param {bigint} lots
 */
function quantityOf(product, lots) {
  const lot = exact(product.base_increment);
  const largest = product.base_max_size ? exact(product.base_max_size) / lot : lots;
  const quantity = least(lots, largest) * lot;
  return `${quantity / one}.${String(quantity % one).padStart(places, '0')}`.replace(/\.?0*$/, '');
}

/**
 * mostToSell needs no fee, because the fee of a sell is taken from its proceeds.
 * @param {Product} product
 * @param {string} available
 */
export const mostToSell = (product, available) => quantityOf(product, exact(available) / exact(product.base_increment));

/**
 * mostToBuy takes the offers one after the other. Each has a price, and a size unless it is
 * endless. A buy holds its fee at the higher of the two rates, and gets no rebate in advance.
 * @param {Product} product
 * @param {string} available
 * @param {Rates} rates
 * @param {Offer[]} offers
 */
export function mostToBuy(product, available, rates, offers) {
  const lot = exact(product.base_increment);
  // biome-ignore lint/complexity/useMathMinMax: Math takes no BigInt.
  const rate = [rates.maker_fee_rate, rates.taker_fee_rate].map(exact).reduce((a, b) => (a > b ? a : b), 0n);
  let left = exact(available) * one * one; // in the scale of a product of three numbers
  let lots = 0n;
  for (const { price, size } of offers) {
    const costOfLot = exact(price) * lot * (one + rate);
    if (costOfLot === 0n) break;
    const offered = size === undefined ? undefined : exact(size) / lot;
    const taken = least(left / costOfLot, offered ?? left);
    lots += taken;
    left -= taken * costOfLot;
    if (taken !== offered) break;
  }
  return quantityOf(product, lots);
}
