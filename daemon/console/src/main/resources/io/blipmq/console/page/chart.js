// A chart of figures over time. Gaps stay gaps.
import { html } from './lit-html.js';

/**
 * @typedef {object} Line
 * @property {string} title
 * @property {string} color a custom property of the style sheet
 * @property {(value: number | undefined | null) => string} text
 */

const HOUR_SECONDS = 3_600;

/** Nobody has looked for so long. */
const GAP_SECONDS = 30;

/** The possible distances between the lines of the value axis. Fractions would be rounded to 0, 1, 1. */
const STEPS = Array.from({ length: 16 }, (_, power) => [1, 2, 5].map(step => step * 10 ** power)).flat();

/** Leaves out a label that rounding has made equal to the one below it. @param {string[]} labels */
const distinct = labels => labels.map((label, i) => (label === labels[i - 1] ? null : label));

const dark = matchMedia('(prefers-color-scheme: dark)');

export class Chart {
  #element = document.createElement('div');
  /** @type {any} */
  #plot;
  /** @type {(number | null)[][]} */
  #data;
  /** @type {number | null | undefined} */
  #at;

  /** @param {{ draw: () => void }} app @param {Line[]} lines @param {number} [height] */
  constructor(app, lines, height = 190) {
    this.app = app;
    this.lines = lines;
    this.height = height;
    this.#data = [[], ...lines.map(() => [])];
    this.#element.className = 'chart';
    this.resized = new ResizeObserver(() => this.#fit());
    this.resized.observe(this.#element);
    dark.addEventListener('change', this.#again);
    this.#build();
  }

  #again = () => {
    this.#plot?.destroy();
    this.#plot = undefined;
    this.#build();
  };

  async #build() {
    const { default: uPlot } = await import('./uPlot.esm.js');
    const color = this.#color;
    const axis = { stroke: color('--muted'), font: '12px system-ui, sans-serif', ticks: { show: false } };
    const text = this.lines[0].text;
    this.#plot = new uPlot(
      {
        width: Math.max(100, this.#element.clientWidth - 20),
        height: this.height,
        legend: { show: false },
        cursor: { y: false, points: { size: 7 }, drag: { x: false, y: false } },
        scales: { x: { range: this.#times }, y: { range: (/** @type {any} */ _, /** @type {number} */ __, /** @type {number} */ most) => [0, Math.max(1, most * 1.1)] } },
        axes: [
          { ...axis, grid: { show: false }, space: 90, size: 30, values: '{HH}:{mm}:{ss}' },
          { ...axis, grid: { stroke: color('--line'), width: 1 }, size: 62, space: 42, incrs: STEPS, values: (/** @type {any} */ _, /** @type {number[]} */ all) => distinct(all.map(text)) },
        ],
        series: [{}, ...this.lines.map(line => ({ stroke: color(line.color), width: 1.75, fill: color(line.color) + '14', points: { show: false } }))],
        hooks: { setCursor: [(/** @type {any} */ plot) => { this.#at = plot.cursor.idx; this.app.draw(); }] },
      },
      this.#data,
      this.#element,
    );
  }

  /** From the first point to the last one, but at least a minute. */
  #times = () => {
    const times = /** @type {number[]} */ (this.#data[0]);
    const last = times[times.length - 1] ?? Date.now() / 1000;
    return [Math.min(times[0] ?? last, last - 60), last];
  };

  /** @param {string} name */
  #color = name => {
    const probe = document.createElement('i');
    probe.style.color = `var(${name})`;
    document.body.append(probe);
    const [r, g, b] = getComputedStyle(probe).color.match(/\d+/g)?.map(Number) ?? [0, 0, 0];
    probe.remove();
    return '#' + [r, g, b].map(part => part.toString(16).padStart(2, '0')).join('');
  };

  #fit() {
    this.#plot?.setSize({ width: Math.max(100, this.#element.clientWidth - 20), height: this.height });
  }

  /** Shows what was before. @param {(number | null)[][]} data times in seconds, then the values of each line */
  load(data) {
    this.#data = data;
    this.#plot?.setData(data);
  }

  /** Adds what is now. @param {(number | null)[]} values */
  add(values) {
    const now = Date.now() / 1000;
    const [times, ...lines] = this.#data;
    const last = times[times.length - 1] ?? now;
    if (now - last > GAP_SECONDS) {
      times.push(last + 1);
      lines.forEach(line => line.push(null));
    }
    times.push(now);
    lines.forEach((line, i) => line.push(values[i]));
    const old = times.findIndex(time => /** @type {number} */ (time) > now - HOUR_SECONDS);
    this.#data.forEach(line => line.splice(0, old));
    this.#plot?.setData(this.#data);
  }

  /** What the lines are, with their values now, or where the pointer is. */
  legend() {
    const last = this.#data[0].length - 1;
    return html`<span class="legend">${this.lines.map((line, i) => html`<span>
      <i class="dot" .style=${`background:var(${line.color})`}></i> ${line.title}
      <b>${line.text(this.#data[i + 1]?.[this.#at ?? last])}</b></span>`)}</span>`;
  }

  view() {
    return this.#element;
  }

  close() {
    this.resized.disconnect();
    dark.removeEventListener('change', this.#again);
    this.#plot?.destroy();
  }
}
