// Numbers as the page shows them.

// Making a format takes far longer than using it, and each redraw has hundreds of numbers.
const quantities = new Intl.NumberFormat('en', { maximumFractionDigits: 8 });

/**
 * number writes a quantity with the decimals that it has: an instrument has up to 8.
 * @param {number | string} n
 */
export const number = (n) => quantities.format(Number(n));

// count writes a whole number. An answer may leave out a count of 0.
export const count = (n = 0) => n.toLocaleString('en');

/**
 * decimalsOf counts the digits after the point of a price as it came.
 * @param {string} price
 */
export const decimalsOf = (price) => price.split('.')[1]?.length ?? 0;

/**
 * amount groups the digits of an exact decimal, and loses none of them.
 * @param {string} text
 */
export const amount = (text) => text.replace(/\d+/, (whole) => BigInt(whole).toLocaleString('en'));

/**
 * padded adds zeros to a number until it has so many decimals. It leaves other text as it is.
 * @param {string} text
 * @param {number} decimals
 */
export function padded(text, decimals) {
  if (!/^-?[\d,]+(\.\d+)?$/.test(text) || decimalsOf(text) >= decimals) return text;
  const [whole, fraction = ''] = text.split('.');
  return `${whole}.${fraction.padEnd(decimals, '0')}`;
}

/**
 * amountsLike returns a function that writes all amounts of a column with the same decimals. It
 * writes tenths as cents.
 * @param {string[]} column
 * @returns {(text: string) => string}
 */
export function amountsLike(column) {
  const most = Math.max(0, ...column.map(decimalsOf));
  return (text) => padded(amount(text), most === 1 ? 2 : most);
}

/**
 * exact writes an amount with its own decimals, and tenths as cents.
 * @param {string} text
 */
export const exact = (text) => amountsLike([text])(text);

/**
 * quantitiesOf returns a function that writes quantities with the decimals of a product's lot.
 * @param {Product} [product]
 * @returns {(size: number) => string}
 */
export function quantitiesOf(product) {
  const decimals = decimalsOf(number(product?.base_increment ?? 1));
  return (size) => padded(number(size), decimals);
}

/**
 * decimal reads what a user has typed; NaN: it has anything but digits and one point. A comma may
 * stand for a point or for thousands, so it is never guessed.
 * @param {string} text
 */
export const decimal = (text) => (/^(\d+\.?\d*|\.\d+)$/.test(text.trim()) ? Number(text) : NaN);
