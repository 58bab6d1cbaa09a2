// A line chart of the last minutes.

import { h, svg } from "./dom.js";
import { clock } from "./format.js";

/** @import { Figure } from "./format.js" */
/** @typedef {{timeMs: number, value: Figure, isEstimate?: boolean}} Sample */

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
 * @param {string} title
 * @param {Sample[]} samples In the order of time.
 * @param {(value: Figure) => string} format
 * @param {string} whenEmpty
 * @returns {HTMLElement}
 */
export function chart(title, samples, format, whenEmpty = "Measuring…") {
  const lines = runs(samples);
  const known = lines.flat();
  const end = samples.at(-1)?.timeMs ?? 0;
  const start = Math.min(samples[0]?.timeMs ?? end, end - SPAN_MS_MIN);
  const peak = Math.max(0, ...known.map((sample) => sample.value ?? 0));
  /** @type {(sample: Sample) => string} */
  const x = (sample) => (((sample.timeMs - start) / (end - start)) * WIDTH).toFixed(1);
  /** @type {(sample: Sample) => string} */
  const point = (sample) => `${x(sample)},${(HEIGHT - 1 - ((sample.value ?? 0) / (peak || 1)) * (HEIGHT - 12)).toFixed(1)}`;
  const shapes = lines.map((line) => {
    const [first, last] = [line[0], line.at(-1)];
    if (!first || !last) return null;
    const points = [first, ...line].map(point).join(" ");
    return [
      svg("polygon", { class: "area", points: `${x(first)},${HEIGHT} ${points} ${x(last)},${HEIGHT}` }),
      svg("polyline", { class: last.isEstimate ? "line estimate" : "line", points }),
    ];
  });
  const now = format(samples.at(-1)?.value);
  const label = `${title}: ${now} now, at most ${format(peak)} since ${clock(start)}`;
  const plot = svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img", "aria-label": label }, shapes);
  const axis = [clock(start), `peak ${format(peak)}`, clock(end)].map((text) => h("span", {}, text));
  return h(
    "section",
    { class: "card chart" },
    h("h2", {}, title),
    h("p", { class: "figure" }, now),
    known.length > 0 ? [plot, h("div", { class: "axis" }, axis)] : h("p", { class: "muted" }, whenEmpty),
  );
}
