// The order book of one instrument: the best price levels as a table, and the depth as a picture.
// In a call phase the two sides may overlap, so one table has the levels near the indicative price.

import { child, drawList, id, write, writeCells } from './dom.js';
import { decimalsOf, number, quantitiesOf } from './numbers.js';

/** @import { Auction } from './auction.js' */

const rows = 8; // levels shown of each side
const nearRows = 2 * rows + 1;
const bothSides = /** @type {const} */ (['buy', 'sell']);
const reach = 20; // levels of each side that the picture is made for

/**
 * nearPrice returns up to count prices around the indicative one, which is always among them. The
 * highest comes first, and each has its level of either side.
 * @param {string} indicative
 * @param {Level[]} bids
 * @param {Level[]} asks
 * @param {number} count
 */
function nearPrice(indicative, bids, asks, count) {
  /** @type {Map<number, NearPrice>} */
  const prices = new Map([[Number(indicative), { text: indicative, indicative: true }]]);
  for (const side of bothSides) {
    for (const level of side === 'buy' ? bids : asks) prices.set(level.price, { text: level.text, ...prices.get(level.price), [side]: level });
  }
  const all = [...prices.values()].sort((a, b) => Number(b.text) - Number(a.text));
  const first = Math.max(0, Math.min(all.findIndex((p) => p.indicative) - (count >> 1), all.length - count));
  return all.slice(first, first + count);
}

/**
 * scaleOf returns the total that fills a bar or the picture. A level that is hundreds of times as
 * large as the usual one, like a flow's backstop, would flatten all others, so it is left out.
 * @param {...Level[]} sides
 */
function scaleOf(...sides) {
  const sizes = sides.flat().map((level) => level.size).sort((a, b) => a - b);
  const huge = 200 * sizes[sizes.length >> 1];
  /** @param {Level[]} levels */
  const total = (levels) => levels.reduce((sum, level) => (level.size > huge ? sum : sum + level.size), 0);
  return Math.max(Number.MIN_VALUE, ...sides.map(total));
}

/**
 * markOwn shows in a cell how much of a level is the user's, and returns that.
 * @param {HTMLElement} cell
 * @param {Side} side
 * @param {Level | undefined} level
 * @param {Resting[]} own
 */
function markOwn(cell, side, level, own) {
  const mine = own.reduce((sum, o) => (o.side === side && o.price === level?.price ? sum + o.size : sum), 0);
  if (mine) {
    cell.dataset.own = number(mine);
    cell.title = `${number(mine)} of these are yours`;
  } else {
    delete cell.dataset.own;
    cell.removeAttribute('title');
  }
  return mine;
}

/**
 * @param {{text: string} | undefined} level
 * @param {number} row
 */
const keyOf = (level, row) => level?.text ?? `empty ${row}`;
/** @param {Event} event */
const priceAt = ({ target }) => (target instanceof Element && target.closest('tr')?.dataset.price) || '';

export class Book {
  // levels has the size at each price, which is a text as it came.
  /** @type {Record<Side, Map<string, number>>} */
  levels = { buy: new Map(), sell: new Map() };
  live = false; // true while the levels follow a replica
  quantity = quantitiesOf();

  /**
   * pick(price) is called when a price is clicked.
   * @param {(price: string) => void} pick
   */
  constructor(pick) {
    // A level may move or end while the button is down, so the price is the one that was pressed.
    let pressed = '';
    id('ladder').onpointerdown = (event) => { pressed = priceAt(event); };
    id('ladder').onpointerup = (event) => {
      if (pressed && event.button === 0) pick(pressed);
      pressed = '';
    };
    // A screen reader clicks without a pointer.
    id('ladder').onclick = (event) => {
      if (event.detail === 0 && priceAt(event)) pick(priceAt(event));
    };
  }

  clear() {
    this.levels = { buy: new Map(), sell: new Map() };
    this.live = false;
  }

  /** @param {Snapshot} message */
  snapshot(message) {
    this.clear();
    this.live = true;
    for (const [price, size] of message.bids) this.levels.buy.set(price, Number(size));
    for (const [price, size] of message.asks) this.levels.sell.set(price, Number(size));
  }

  /** @param {Update} message */
  update(message) {
    for (const [side, price, size] of message.changes) {
      if (Number(size) === 0) this.levels[side].delete(price);
      else this.levels[side].set(price, Number(size));
    }
  }

  /**
   * sorted gives a side's levels, the best first, each with the shares up to there.
   * @param {Side} side
   */
  sorted(side) {
    const up = side === 'sell' ? 1 : -1;
    let total = 0;
    return [...this.levels[side]]
      .map(([text, size]) => ({ text, price: Number(text), size }))
      .sort((a, b) => up * (a.price - b.price))
      .map((level) => {
        total += level.size;
        return { ...level, total };
      });
  }

  /**
   * draw shows the book, or in a call phase the auction. own are one's open orders: {side, price,
   * size}.
   * @param {Auction} auction
   * @param {Resting[]} own
   * @param {Product} [product]
   */
  draw(auction, own, product) {
    this.quantity = quantitiesOf(product);
    const bids = this.sorted('buy');
    const asks = this.sorted('sell');
    const most = scaleOf(bids.slice(0, rows), asks.slice(0, rows));
    const overlap = auction.price !== null;
    id('sides').hidden = overlap;
    id('crossed').hidden = !overlap;
    write(id('ladder-title'), overlap ? 'Near the indicative price' : 'Order book');
    this.drawSide('buy', overlap ? [] : bids, most, own);
    this.drawSide('sell', overlap ? [] : asks, most, own);
    this.drawNear(auction.price ? nearPrice(auction.price, bids, asks, nearRows) : [], own);
    const decimals = decimalsOf((bids[0] ?? asks[0])?.text ?? '');
    const spread = asks[0]?.price - bids[0]?.price; // NaN if a side is empty
    write(id('spread'), spread > 0 ? `Spread ${spread.toFixed(decimals)}` : spread <= 0 ? 'Crossed' : 'No spread');
    auction.draw(bids, asks);
    this.drawDepth(bids, asks, decimals);
  }

  /**
   * drawSide fills the table; asks stand upside down, the best one next to the spread.
   * @param {Side} side
   * @param {Level[]} levels
   * @param {number} most
   * @param {Resting[]} own
   */
  drawSide(side, levels, most, own) {
    const shown = Array.from({ length: rows }, (_, i) => levels.at(side === 'sell' ? rows - 1 - i : i));
    drawList(id(side === 'buy' ? 'bids' : 'asks'), 'tr', shown, keyOf, (row, level) => {
      row.dataset.price = level?.text ?? '';
      writeCells(row, level ? [level.text, this.quantity(level.size), this.quantity(level.total)] : ['', '', '']);
      row.style.setProperty('--part', `${level ? Math.min(100, (100 * level.total) / most) : 0}%`);
      row.classList.toggle('own', markOwn(row.cells[1], side, level, own) > 0);
    });
  }

  /**
   * drawNear fills the table of a call phase. A bar shows all that would trade at its price.
   * @param {NearPrice[]} prices
   * @param {Resting[]} own
   */
  drawNear(prices, own) {
    const most = Math.max(Number.MIN_VALUE, ...prices.flatMap((p) => [p.buy?.total ?? 0, p.sell?.total ?? 0]));
    const shown = Array.from({ length: nearRows }, (_, i) => prices.at(i));
    drawList(id('near'), 'tr', shown, keyOf, (row, p, i) => {
      row.dataset.price = p?.text ?? '';
      row.className = p?.indicative ? 'indicative' : '';
      row.ariaCurrent = p?.indicative ? 'true' : null;
      write(child(row, 'td', 1), p?.text ?? '');
      const reached = { buy: prices.findLast((q, k) => k <= i && q.buy), sell: prices.find((q, k) => k >= i && q.sell) };
      for (const side of bothSides) {
        const cell = child(row, 'td', side === 'buy' ? 0 : 2);
        write(cell, p?.[side] ? this.quantity(p[side].size) : '');
        cell.style.setProperty('--part', `${p ? (100 * (reached[side]?.[side]?.total ?? 0)) / most : 0}%`);
        markOwn(cell, side, p?.[side], own);
      }
    });
  }

  /**
   * @param {Level[]} bids
   * @param {Level[]} asks
   * @param {number} decimals
   */
  drawDepth(bids, asks, decimals) {
    const picture = id('depth-picture');
    if (!(asks[0]?.price > bids[0]?.price)) {
      for (const name of ['depth-bids', 'depth-asks']) id(name).setAttribute('d', '');
      for (const name of ['depth-from', 'depth-middle', 'depth-to', 'depth-most']) write(id(name), '');
      picture.setAttribute('aria-label', 'Depth: the book is crossed, or one side is empty');
      return;
    }
    const middle = (bids[0].price + asks[0].price) / 2;
    const away = [bids, asks].flatMap((levels) => levels.slice(0, reach).map((l) => Math.abs(l.price - middle))).sort((a, b) => a - b);
    const half = 1.02 * Math.min(away[away.length - 1], 3 * away[away.length >> 1]); // a few orders far off do not count
    /** @param {Level} level */
    const near = (level) => Math.abs(level.price - middle) <= half;
    const most = scaleOf(bids.filter(near), asks.filter(near));
    /** @param {number} price */
    const x = (price) => (500 + (500 * (price - middle)) / half).toFixed(1);
    /** @param {number} total */
    const y = (total) => Math.max(0, 100 - (95 * total) / most).toFixed(1);
    /**
     * @param {Level[]} levels
     * @param {number} edge
     */
    const path = (levels, edge) =>
      `M${x(levels[0].price)} 100${levels.filter(near).map((l) => `H${x(l.price)}V${y(l.total)}`).join('')}H${edge}V100Z`;
    id('depth-bids').setAttribute('d', path(bids, 0));
    id('depth-asks').setAttribute('d', path(asks, 1000));
    write(id('depth-from'), (middle - half).toFixed(decimals));
    write(id('depth-middle'), middle.toFixed(decimals));
    write(id('depth-to'), (middle + half).toFixed(decimals));
    write(id('depth-most'), `up to ${number(most)}`);
    picture.setAttribute('aria-label', `Depth: ${number(bids.filter(near).at(-1)?.total ?? 0)} to buy and ${number(asks.filter(near).at(-1)?.total ?? 0)} to sell within ${half.toFixed(decimals)} of ${middle.toFixed(decimals)}`);
  }
}
