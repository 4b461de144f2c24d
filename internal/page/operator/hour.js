// Charts of the rates and latencies of the last hour.

import { id } from '../page/dom.js';
import { createChart, LineSeries } from '../page/lightweight-charts.js';
import { read } from './request.js';

/** @import { UTCTimestamp } from '../page/lightweight-charts.js' */

const slot = 10; // seconds
const hour = 3600;
const fewSlots = 12; // With fewer, the points are marked, because a single one draws no line.

/** @param {number} n */
const rate = (n) => n.toLocaleString('en', { maximumFractionDigits: 2 });
/** @param {number} us */
const duration = (us) => (us >= 1000 ? `${rate(us / 1000)} ms` : `${rate(us)} µs`);

class Chart {
  /**
   * lines has two of [name, point => value]; a value is undefined where it is not known.
   * @param {HTMLElement} box
   * @param {(value: number) => string} format
   * @param {Curve[]} lines
   */
  constructor(box, format, lines) {
    this.box = box;
    this.format = format;
    this.lines = lines;
    this.chart = createChart(box, {
      autoSize: true, handleScroll: false, handleScale: false, layout: { attributionLogo: false }, // the page's foot has it
      localization: { priceFormatter: format }, timeScale: { timeVisible: true, lockVisibleTimeRangeOnResize: true },
    });
    this.series = lines.map(() => this.chart.addSeries(LineSeries, { lineWidth: 2, priceLineVisible: false }));
    matchMedia('(prefers-color-scheme: dark)').addEventListener('change', () => this.paint());
    this.paint();
  }

  // paint takes the colours of the style sheet.
  paint() {
    const style = getComputedStyle(document.documentElement);
    /** @param {string} name */
    const colour = (name) => style.getPropertyValue(name).trim();
    const line = { color: colour('--line') };
    this.chart.applyOptions({
      layout: { background: { color: colour('--panel') }, textColor: colour('--muted') },
      grid: { vertLines: line, horzLines: line },
      rightPriceScale: { borderColor: line.color }, timeScale: { borderColor: line.color },
    });
    for (const [i, series] of this.series.entries()) series.applyOptions({ color: colour(i ? '--sell' : '--accent') });
  }

  /** @param {Sample[]} points */
  draw(points) {
    const last = points.at(-1);
    if (!last) return;
    const known = new Map(points.map((point) => [point.time, point]));
    // The chart begins with its first value, because a young cluster has less than an hour.
    const oldest = points.find((point) => this.lines.some(([, value]) => value(point) !== undefined)) ?? last;
    const first = Math.max(oldest.time, last.time - hour + slot);
    const times = Array.from({ length: (last.time - first) / slot + 1 }, (_, i) => /** @type {UTCTimestamp} */ (first + slot * i));
    this.lines.forEach(([, value], i) => {
      /** @param {number} time */
      const at = (time) => value(known.get(time) ?? { time });
      /**
       * The library joins the points on both sides of a gap, unless that piece has no colour.
       * @param {UTCTimestamp} time
       */
      const point = (time) => ({ time, value: at(time), ...(at(time + slot) === undefined && time < last.time && { color: 'transparent' }) });
      this.series[i].applyOptions({ pointMarkersVisible: times.length < fewSlots, lastValueVisible: value(last) !== undefined });
      this.series[i].setData(times.map((time) => (at(time) === undefined ? { time } : point(time))));
    });
    this.chart.timeScale().setVisibleLogicalRange({ from: 0, to: times.length - 1 });
    this.chart.timeScale().applyOptions({ secondsVisible: times.length * slot < hour / 6 });
    const newest = this.lines.map(([name, value]) => `${name} ${value(last) === undefined ? 'none' : this.format(value(last) ?? 0)}`);
    this.box.setAttribute('aria-label', `The last ${slot} seconds: ${newest.join(', ')}`);
  }
}

/** @param {number} [seconds] */
const micro = (seconds) => seconds && seconds * 1e6;
const charts = [
  new Chart(id('rates'), rate, [['orders', (p) => p.orders_per_second], ['trades', (p) => p.trades_per_second]]),
  new Chart(id('latencies'), duration, [['p50', (p) => micro(p.p50_seconds)], ['p99', (p) => micro(p.p99_seconds)]]),
];

export async function drawHour() {
  // The header says if the replica does not answer.
  const { answer: points, now } = await read('/operator/last-hour').catch(() => ({ answer: [], now: NaN }));
  // Nothing is measured without a majority. The charts then go on with a gap, so that the last
  // figures do not pass for current ones.
  const due = Math.floor(now / slot) * slot - slot;
  if (points.at(-1)?.time < due) points.push({ time: due });
  for (const chart of charts) chart.draw(points);
}
