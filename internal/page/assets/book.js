// The order book of one instrument: the best price levels as a table, and the depth as a picture.
// In a call phase the two sides may overlap, so one table has the levels near the indicative price.

import { decimalsOf, number } from './numbers.js';

const rows = 8; // levels shown of each side
const reach = 20; // levels of each side that the picture is made for

const id = (name) => document.getElementById(name);

// nearPrice returns up to count prices around the indicative one, which is always among them. The
// highest comes first, and each has its level of either side.
function nearPrice(indicative, bids, asks, count) {
  const prices = new Map([[Number(indicative), { text: indicative, indicative: true }]]);
  for (const [side, levels] of [['buy', bids], ['sell', asks]]) {
    for (const level of levels) prices.set(level.price, { text: level.text, ...prices.get(level.price), [side]: level });
  }
  const all = [...prices.values()].sort((a, b) => b.text - a.text);
  const first = Math.max(0, Math.min(all.findIndex((p) => p.indicative) - (count >> 1), all.length - count));
  return all.slice(first, first + count);
}

// scaleOf returns the total that fills a bar or the picture. A level that is hundreds of times as
// large as the usual one, like a flow's backstop, would flatten all others, so it is left out.
function scaleOf(...sides) {
  const sizes = sides.flat().map((level) => level.size).sort((a, b) => a - b);
  const huge = 200 * sizes[sizes.length >> 1];
  const total = (levels) => levels.reduce((sum, level) => (level.size > huge ? sum : sum + level.size), 0);
  return Math.max(Number.MIN_VALUE, ...sides.map(total));
}

// markOwn shows in a cell how much of a level is the user's, and returns that.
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

export class Book {
  // pick(price) is called when a price is clicked.
  constructor(pick) {
    this.clear();
    this.lines = { buy: this.table(id('bids'), pick), sell: this.table(id('asks'), pick) };
    this.near = this.table(id('near'), pick, 2 * rows + 1, 1);
  }

  clear() {
    this.levels = { buy: new Map(), sell: new Map() }; // price as it came, to shares
  }

  table(body, pick, length = rows, priceColumn = 0) {
    return Array.from({ length }, () => {
      const row = body.insertRow();
      const cells = [row.insertCell(), row.insertCell(), row.insertCell()];
      row.onclick = () => cells[priceColumn].textContent && pick(cells[priceColumn].textContent);
      return { row, cells };
    });
  }

  snapshot(message) {
    this.clear();
    for (const [price, size] of message.bids) this.levels.buy.set(price, Number(size));
    for (const [price, size] of message.asks) this.levels.sell.set(price, Number(size));
  }

  update(message) {
    for (const [side, price, size] of message.changes) {
      if (Number(size) === 0) this.levels[side].delete(price);
      else this.levels[side].set(price, Number(size));
    }
  }

  // sorted gives a side's levels, the best first, each with the shares up to there.
  sorted(side) {
    const up = side === 'sell' ? 1 : -1;
    let total = 0;
    return [...this.levels[side]]
      .map(([text, size]) => ({ text, price: Number(text), size }))
      .sort((a, b) => up * (a.price - b.price))
      .map((level) => ({ ...level, total: (total += level.size) }));
  }

  // draw shows the book, or in a call phase the auction. own are one's open orders: {side, price, size}.
  draw(auction, own) {
    const bids = this.sorted('buy');
    const asks = this.sorted('sell');
    const most = scaleOf(bids.slice(0, rows), asks.slice(0, rows));
    const overlap = auction.price !== null;
    id('sides').hidden = overlap;
    id('crossed').hidden = !overlap;
    id('ladder-title').textContent = overlap ? 'Near the indicative price' : 'Order book';
    this.drawSide('buy', overlap ? [] : bids, most, own);
    this.drawSide('sell', overlap ? [] : asks, most, own);
    this.drawNear(overlap ? nearPrice(auction.price, bids, asks, this.near.length) : [], own);
    const decimals = decimalsOf((bids[0] ?? asks[0])?.text ?? '');
    const spread = asks[0]?.price - bids[0]?.price; // NaN if a side is empty
    id('spread').textContent = spread > 0 ? `Spread ${spread.toFixed(decimals)}` : spread <= 0 ? 'Crossed' : 'No spread';
    auction.draw(bids, asks);
    this.drawDepth(bids, asks, decimals);
  }

  // drawSide fills the table; asks stand upside down, the best one next to the spread.
  drawSide(side, levels, most, own) {
    this.lines[side].forEach(({ row, cells }, i) => {
      const level = levels[side === 'sell' ? rows - 1 - i : i];
      cells[0].textContent = level ? level.text : '';
      cells[1].textContent = level ? number(level.size) : '';
      cells[2].textContent = level ? number(level.total) : '';
      row.style.setProperty('--part', `${level ? Math.min(100, (100 * level.total) / most) : 0}%`);
      row.classList.toggle('own', markOwn(cells[1], side, level, own) > 0);
    });
  }

  // drawNear fills the table of a call phase. A bar shows all that would trade at its price.
  drawNear(prices, own) {
    const most = Math.max(Number.MIN_VALUE, ...prices.flatMap((p) => [p.buy?.total ?? 0, p.sell?.total ?? 0]));
    this.near.forEach(({ row, cells }, i) => {
      const p = prices[i];
      row.className = p?.indicative ? 'indicative' : '';
      row.ariaCurrent = p?.indicative ? 'true' : null;
      cells[1].textContent = p?.text ?? '';
      const reached = { buy: prices.findLast((q, k) => k <= i && q.buy), sell: prices.find((q, k) => k >= i && q.sell) };
      for (const [side, cell] of [['buy', cells[0]], ['sell', cells[2]]]) {
        cell.textContent = p?.[side] ? number(p[side].size) : '';
        cell.style.setProperty('--part', `${p ? (100 * (reached[side]?.[side].total ?? 0)) / most : 0}%`);
        markOwn(cell, side, p?.[side], own);
      }
    });
  }

  drawDepth(bids, asks, decimals) {
    const picture = id('depth-picture');
    if (!(asks[0]?.price > bids[0]?.price)) {
      for (const name of ['depth-bids', 'depth-asks']) id(name).setAttribute('d', '');
      for (const name of ['depth-from', 'depth-middle', 'depth-to', 'depth-most']) id(name).textContent = '';
      picture.setAttribute('aria-label', 'Depth: the book is crossed, or one side is empty');
      return;
    }
    const middle = (bids[0].price + asks[0].price) / 2;
    const away = [bids, asks].flatMap((levels) => levels.slice(0, reach).map((l) => Math.abs(l.price - middle))).sort((a, b) => a - b);
    const half = 1.02 * Math.min(away.at(-1), 3 * away[away.length >> 1]); // a few orders far off do not count
    const near = (level) => Math.abs(level.price - middle) <= half;
    const most = scaleOf(bids.filter(near), asks.filter(near));
    const x = (price) => (500 + (500 * (price - middle)) / half).toFixed(1);
    const y = (total) => Math.max(0, 100 - (95 * total) / most).toFixed(1);
    const path = (levels, edge) =>
      `M${x(levels[0].price)} 100` + levels.filter(near).map((l) => `H${x(l.price)}V${y(l.total)}`).join('') + `H${edge}V100Z`;
    id('depth-bids').setAttribute('d', path(bids, 0));
    id('depth-asks').setAttribute('d', path(asks, 1000));
    id('depth-from').textContent = (middle - half).toFixed(decimals);
    id('depth-middle').textContent = middle.toFixed(decimals);
    id('depth-to').textContent = (middle + half).toFixed(decimals);
    id('depth-most').textContent = `up to ${number(most)}`;
    picture.setAttribute('aria-label', `Depth: ${number(bids.filter(near).at(-1).total)} to buy and ${number(asks.filter(near).at(-1).total)} to sell within ${half.toFixed(decimals)} of ${middle.toFixed(decimals)}`);
  }
}
