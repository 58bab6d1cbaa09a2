// Numbers, sizes, times and JSON as text. An unknown figure is a dash, never a zero.

/** @typedef {number | null | undefined} Figure */

export const UNKNOWN = "–";
const WHOLE = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const SHORT = new Intl.NumberFormat("en", { notation: "compact", maximumSignificantDigits: 3 });

/** @type {(value: Figure) => string} */
export const number = (value) => (typeof value === "number" ? WHOLE.format(value) : UNKNOWN);

/** @type {(value: Figure) => string} */
export const short = (value) => (typeof value === "number" ? SHORT.format(Math.round(value * 10) / 10) : UNKNOWN);

/** @type {(count: number, noun: string) => string} */
export const counted = (count, noun) => `${number(count)} ${noun}${count === 1 ? "" : "s"}`;

/**
 * @param {Figure} value
 * @returns {string}
 */
export function bytes(value) {
  if (typeof value !== "number") return UNKNOWN;
  const power = Math.min(4, Math.max(0, Math.floor(Math.log2(value) / 10)));
  const scaled = value / 1024 ** power;
  return `${scaled.toFixed(power > 0 && scaled < 100 ? 1 : 0)} ${["B", "KiB", "MiB", "GiB", "TiB"][power]}`;
}

/**
 * @param {Figure} value In seconds.
 * @returns {string}
 */
export function duration(value) {
  if (typeof value !== "number") return UNKNOWN;
  if (value < 120) return `${value.toFixed(value < 10 ? 1 : 0)} s`;
  if (value < 7200) return `${Math.round(value / 60)} min`;
  return value < 172800 ? `${Math.round(value / 3600)} h` : `${number(value / 86400)} days`;
}

/** @type {[number, string][]} */
const UNITS = [[86400000, "day"], [3600000, "hour"], [60000, "minute"], [1000, "second"]];

/**
 * @param {number} ms
 * @returns {string} A configured time in the largest unit that divides it, because rounding up would promise too much.
 */
export function exactDuration(ms) {
  const unit = UNITS.find(([size]) => ms >= size && ms % size === 0);
  return unit ? counted(ms / unit[0], unit[1]) : `${number(ms)} ms`;
}

/**
 * @param {number} ms Since 1970.
 * @returns {string} The local time, with milliseconds.
 */
export function time(ms) {
  const local = new Date(ms - new Date(ms).getTimezoneOffset() * 60000);
  if (ms < 0) return UNKNOWN;
  return Number.isNaN(local.getTime()) ? `${ms} ms` : local.toISOString().replace("T", " ").slice(0, -1);
}

/** The time zone of `time`. */
export const ZONE = new Intl.DateTimeFormat().resolvedOptions().timeZone;

/**
 * @param {number} ms Since 1970.
 * @returns {string} The local time with its zone and that zone's offset at the time.
 */
export function zonedTime(ms) {
  if (ms < 0 || Number.isNaN(new Date(ms).getTime())) return time(ms);
  const offset = new Date(ms).toLocaleString("en", { timeZoneName: "longOffset" }).split("GMT")[1];
  return `${time(ms)} ${ZONE}${ZONE === "UTC" ? "" : ` (UTC${offset ?? ""})`}`;
}

/** @type {(ms: number) => string} */
export const clock = (ms) => time(ms).slice(11, 19);

/** @type {(name: string) => string} Turns Kafka's `DESCRIBE_CONFIGS` into `DescribeConfigs`. */
export const camel = (name) => name.toLowerCase().replace(/(?:^|_)(.)/g, (_, first) => first.toUpperCase());

/**
 * Indents JSON without converting its values, which would round long numbers. Other text is returned as it is.
 * @param {string} text
 * @returns {string}
 */
export function indented(text) {
  try {
    JSON.parse(text);
  } catch {
    return text;
  }
  return indent(text);
}

/**
 * @param {string} text JSON, or its start.
 * @returns {string}
 */
export function indent(text) {
  let depth = 0;
  /** @type {() => string} */
  const newline = () => `\n${"  ".repeat(Math.min(depth, 20))}`;
  return text.replace(/"[^"\\]*(?:\\.[^"\\]*)*"?|\{\s*\}|\[\s*\]|[{}[\],:]|\s+/g, (token) => {
    if (token === "{" || token === "[") depth += 1;
    if (token === "}" || token === "]") depth -= 1;
    if (token === "{" || token === "[" || token === ",") return token + newline();
    if (token === "}" || token === "]") return newline() + token;
    return token === ":" ? ": " : token.trim();
  });
}

/** @type {(text: string) => string} A message of the server, with a capital letter and a full stop. */
export const sentence = (text) => `${text.charAt(0).toUpperCase()}${text.slice(1)}${/[.…]$/.test(text) ? "" : "."}`;
