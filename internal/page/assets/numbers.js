// Numbers as the page shows them.

// number writes a quantity with the decimals that it has: an instrument has up to 8.
export const number = (n) => Number(n).toLocaleString('en', { maximumFractionDigits: 8 });

// decimalsOf counts the digits after the point of a price as it came.
export const decimalsOf = (price) => price.split('.')[1]?.length ?? 0;

// amount groups the digits of an exact decimal, and loses none of them.
export const amount = (text) => text.replace(/\d+/, (whole) => BigInt(whole).toLocaleString('en'));

// decimal reads what a user has typed; NaN: it has anything but digits and one point. A comma may
// stand for a point or for thousands, so it is never guessed.
export const decimal = (text) => (/^(\d+\.?\d*|\.\d+)$/.test(text?.trim()) ? Number(text) : NaN);
