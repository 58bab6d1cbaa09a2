// A line chart of the last minutes.

import { h, svg } from "./dom.js";
import { clock } from "./format.js";

/** @import { Figure } from "./format.js" */
/** @typedef {{timeMs: number, value: Figure, isEstimate?: boolean}} Sample */
/**
 * @typedef {object} Options
 * @property {string} [whenEmpty]
 * @property {number} [unitBase] 1024 for bytes.
 * @property {string | null} [figure] Replaces the last sample above the plot; null if the page shows that elsewhere.
 */

const [WIDTH, HEIGHT] = [600, 120];
const SPAN_MS_MIN = 60000;
/** Samples that are further apart are not joined. */
const GAP_MS = 60000;

/**
 * @param {Sample[]} samples
 * @returns {Sample[][]} The runs without a gap. A measured run begins with the last estimate.
 */
function runs(samples) {
  /** @type {Sample[][]} */
  const all = [];
  samples.forEach((sample, index) => {
    const before = samples[index - 1];
    if (typeof sample.value !== "number") return;
    if (typeof before?.value !== "number" || sample.timeMs - before.timeMs > GAP_MS) all.push([sample]);
    else if (before.isEstimate !== sample.isEstimate) all.push([before, sample]);
    else all.at(-1)?.push(sample);
  });
  return all;
}

/**
 * @param {number} peak
 * @param {number} unitBase
 * @returns {number} A round value at or above the peak, whose half is round too.
 */
function scaleTop(peak, unitBase) {
  if (peak <= 2) return 2;

  const unit = unitBase ** Math.floor(Math.log(peak) / Math.log(unitBase));
  const steps = [1, 2, 4, 6, 10, 20, 40, 60, 100, 200, 400, 600];
  return unit * (steps.find((step) => step * unit >= peak) ?? unitBase);
}

/**
 * @param {string} title
 * @param {Sample[]} samples In the order of time.
 * @param {(value: Figure) => string} format
 * @param {Options} options
 * @returns {HTMLElement}
 */
export function chart(title, samples, format, { whenEmpty = "Measuring…", unitBase = 1000, figure } = {}) {
  const lines = runs(samples);
  const known = lines.flat();
  const end = samples.at(-1)?.timeMs ?? 0;
  const start = Math.min(samples[0]?.timeMs ?? end, end - SPAN_MS_MIN);
  const peak = Math.max(0, ...known.map((sample) => sample.value ?? 0));
  const top = scaleTop(peak, unitBase);

  /** @type {(sample: Sample) => string} */
  const x = (sample) => (((sample.timeMs - start) / (end - start)) * WIDTH).toFixed(1);
  /** @type {(sample: Sample) => string} */
  const point = (sample) => `${x(sample)},${(HEIGHT * (1 - (sample.value ?? 0) / top)).toFixed(1)}`;
  const shapes = lines.map((line) => {
    const [first, last] = [line[0], line.at(-1)];
    if (!first || !last) return null;
    const points = [first, ...line].map(point).join(" ");
    return [
      svg("polygon", { class: "area", points: `${x(first)},${HEIGHT} ${points} ${x(last)},${HEIGHT}` }),
      svg("polyline", { class: last.isEstimate ? "line estimate" : "line", points }),
    ];
  });

  const label = `${title}: at most ${format(peak)} since ${clock(start)}`;
  const rules = [0, HEIGHT / 2, HEIGHT].map((y) => svg("line", { class: "rule", x1: 0, x2: WIDTH, y1: y, y2: y }));
  const plot = h(
    "div",
    { class: "plot" },
    h("div", { class: "scale" }, [top, top / 2, 0].map((value) => h("span", {}, format(value)))),
    svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img", "aria-label": label }, rules, shapes),
    h("div", { class: "axis" }, [start, end].map((timeMs) => h("span", {}, clock(timeMs)))),
  );
  return h(
    "section",
    { class: "card chart" },
    h("h2", {}, title),
    figure !== null && h("p", { class: "figure" }, figure ?? format(samples.at(-1)?.value)),
    known.length > 0 ? plot : h("p", { class: "muted" }, whenEmpty),
  );
}
