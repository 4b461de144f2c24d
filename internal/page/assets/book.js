// The order book of one instrument: the best price levels as a table, and the depth as a picture.

import { decimalsOf, number } from './numbers.js';

const rows = 8; // levels shown of each side
const reach = 20; // levels of each side that the picture is made for

const id = (name) => document.getElementById(name);

export class Book {
  // pick(price) is called when a price is clicked.
  constructor(pick) {
    this.clear();
    this.lines = { buy: this.table(id('bids'), pick), sell: this.table(id('asks'), pick) };
  }

  clear() {
    this.levels = { buy: new Map(), sell: new Map() }; // price as it came, to shares
  }

  table(body, pick) {
    return Array.from({ length: rows }, () => {
      const row = body.insertRow();
      const cells = [row.insertCell(), row.insertCell(), row.insertCell()];
      row.onclick = () => cells[0].textContent && pick(cells[0].textContent);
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

  // draw shows the book, or in a call the auction. own are one's open orders: {side, price, size}.
  draw(auction, own) {
    const bids = this.sorted('buy');
    const asks = this.sorted('sell');
    const most = Math.max(Number.MIN_VALUE, bids[Math.min(bids.length, rows) - 1]?.total ?? 0, asks[Math.min(asks.length, rows) - 1]?.total ?? 0);
    this.drawSide('buy', bids, most, own);
    this.drawSide('sell', asks, most, own);
    const decimals = decimalsOf((bids[0] ?? asks[0])?.text ?? '');
    const spread = asks[0]?.price - bids[0]?.price; // NaN if a side is empty
    if (auction.price) id('spread').textContent = `Indicative ${auction.price}`;
    else id('spread').textContent = spread > 0 ? `Spread ${spread.toFixed(decimals)}` : spread <= 0 ? 'Crossed' : 'No spread';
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
      row.style.setProperty('--part', `${level ? (100 * level.total) / most : 0}%`);
      const mine = own.reduce((sum, o) => (o.side === side && o.price === level?.price ? sum + o.size : sum), 0);
      if (mine) {
        cells[1].dataset.own = number(mine);
        row.title = `${number(mine)} of these are yours`;
      } else {
        delete cells[1].dataset.own;
        row.removeAttribute('title');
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
    const most = Math.max(...[bids, asks].map((levels) => levels.filter(near).at(-1).total));
    const x = (price) => (500 + (500 * (price - middle)) / half).toFixed(1);
    const y = (total) => (100 - (95 * total) / most).toFixed(1);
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
