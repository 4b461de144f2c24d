// Candles of one instrument. Those of a minute or more come from the replica, shorter ones are made
// of the trades that the page knows; what trades later is added to both.

import { createChart, CandlestickSeries } from './lightweight-charts.js';
import { ask } from './feed.js';
import { decimalsOf } from './numbers.js';

const shortest = 60; // seconds; the replicas keep none that are shorter

export class Candles {
  constructor(box) {
    this.box = box;
    this.seconds = 5;
    this.chart = createChart(box, { autoSize: true, layout: { attributionLogo: false }, timeScale: { barSpacing: 9, rightOffset: 4 } }); // the page's foot has it
    this.series = this.chart.addSeries(CandlestickSeries, {});
    const dark = matchMedia('(prefers-color-scheme: dark)');
    dark.addEventListener('change', () => this.paint());
    this.paint();
    this.clear();
  }

  // paint takes the colours of the style sheet.
  paint() {
    const style = getComputedStyle(document.documentElement);
    const colour = (name) => style.getPropertyValue(name).trim();
    const lines = { color: colour('--line') };
    this.chart.applyOptions({
      layout: { background: { color: colour('--panel') }, textColor: colour('--muted'), fontFamily: getComputedStyle(document.body).fontFamily },
      grid: { vertLines: lines, horzLines: lines },
      rightPriceScale: { borderColor: colour('--line') },
      timeScale: { borderColor: colour('--line'), timeVisible: true, secondsVisible: this.seconds < shortest },
    });
    const [up, down] = [colour('--buy'), colour('--sell')];
    this.series.applyOptions({ upColor: up, wickUpColor: up, borderUpColor: up, downColor: down, wickDownColor: down, borderDownColor: down });
  }

  clear() {
    this.last = null;
    this.series.setData([]);
  }

  // load shows what the replica has and the trades known here, newest first. Short candles from
  // before these trades stay.
  async load(replica, product, trades) {
    const { seconds } = this;
    const load = (this.loading = {}); // a later call takes its place
    const known = seconds < shortest ? [] : await ask(replica, `/products/${product}/candles?granularity=${seconds}`);
    if (this.loading !== load) return;
    const fresh = !this.last;
    const all = trades().toReversed();
    const candles = known.length
      ? known.reverse().map(([time, low, high, open, close]) => ({ time, low, high, open, close }))
      : this.series.data().filter((c) => all.length && c.time <= this.begin(all[0]));
    this.last = candles.at(-1) ?? null;
    for (const trade of all) {
      const candle = this.grown(trade);
      if (candle && candle.time === candles.at(-1)?.time) candles.pop();
      if (candle) candles.push(candle);
    }
    const decimals = decimalsOf(all[0]?.price ?? '0.00');
    this.series.applyOptions({ priceFormat: { type: 'price', precision: decimals, minMove: 10 ** -decimals } });
    this.series.setData(candles);
    this.paint();
    if (fresh) this.chart.timeScale().scrollToRealTime();
  }

  // add shows a trade.
  add(trade) {
    const candle = this.grown(trade);
    if (candle) this.series.update(candle);
  }

  // begin is when the trade's candle begins.
  begin(trade) {
    return Math.floor(Date.parse(trade.time) / 1000 / this.seconds) * this.seconds;
  }

  // grown gives the newest candle with a trade in it; null: the trade is older than that. The same
  // trade may come twice.
  grown(trade) {
    const time = this.begin(trade);
    const price = Number(trade.price);
    const { last } = this;
    if (last && time < last.time) return null;
    if (!last || time > last.time) this.last = { time, open: price, high: price, low: price, close: price };
    else this.last = { ...last, high: Math.max(last.high, price), low: Math.min(last.low, price), close: price };
    const c = this.last;
    this.box.setAttribute('aria-label', `Candles; the newest: open ${c.open}, high ${c.high}, low ${c.low}, close ${c.close}`);
    return c;
  }
}
