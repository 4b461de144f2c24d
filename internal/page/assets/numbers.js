// Numbers as the page shows them.

// number writes a quantity with the decimals that it has: an instrument has up to 8.
export const number = (n) => Number(n).toLocaleString('en', { maximumFractionDigits: 8 });

// decimalsOf counts the digits after the point of a price as it came.
export const decimalsOf = (price) => price.split('.')[1]?.length ?? 0;
