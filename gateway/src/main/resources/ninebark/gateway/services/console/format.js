// Numbers and times as people read them.

const UNITS = ['B', 'KiB', 'MiB', 'GiB', 'TiB', 'PiB', 'EiB'];

export function bytes(count) {
  let value = Number(count);
  let unit = 0;
  while (value >= 1024 && unit < UNITS.length - 1) {
    value /= 1024;
    unit++;
  }
  return `${unit === 0 || value >= 100 ? Math.round(value) : value.toFixed(1)} ${UNITS[unit]}`;
}

export const number = value => Number(value).toLocaleString('en');

export const millis = value => (value >= 1000 ? `${(value / 1000).toFixed(1)} s` : `${value >= 10 ? Math.round(value) : value.toFixed(1)} ms`);

/** Returns '1 disk' or '3 disks'. */
export const count = (value, one, many = one + 's') => `${number(value)} ${Number(value) === 1 ? one : many}`;

const pad = value => String(value).padStart(2, '0');

/** Returns a time in the browser's time zone, such as 2026-12-21 06:10, on request with seconds. */
export function time(instant, hasSeconds = false) {
  const date = new Date(instant);
  return `${date.getFullYear()}-${pad(date.getMonth() + 1)}-${pad(date.getDate())} ${pad(date.getHours())}:${pad(date.getMinutes())}${hasSeconds ? `:${pad(date.getSeconds())}` : ''}`;
}

const SPANS = [[86400 * 365, 'year'], [86400, 'day'], [3600, 'hour'], [60, 'minute'], [1, 'second']];

/** Returns a duration in its largest unit, such as '3 hours'. */
export function span(seconds) {
  const [size, unit] = SPANS.find(([size]) => seconds >= size * 1.5) ?? SPANS.at(-1);
  return count(Math.round(seconds / size), unit);
}

/** Returns '5 minutes ago' or 'in 2 days'. */
export function ago(instant) {
  const seconds = (Date.now() - new Date(instant)) / 1000;
  if (Math.abs(seconds) < 2) return 'now';
  return seconds > 0 ? `${span(seconds)} ago` : `in ${span(-seconds)}`;
}

/** Indents a JSON or XML document of one line, as the store returns it. */
export function indented(text) {
  if (text.startsWith('{')) return JSON.stringify(JSON.parse(text), undefined, 2);
  // The text of an element stays as it is, even if it is empty or only has spaces.
  const lines = text.replace(/<\?xml[^>]*>\s*/, '').replace(/(<(\w+)>\s*(?=<\/\2>))|>\s*(?=<)/g, (_, empty) => empty?.replaceAll('\n', '&#10;') ?? '>\n').split('\n');
  let depth = 0;
  return lines.map(line => {
    if (line.startsWith('</')) depth--;
    const result = '  '.repeat(depth) + line;
    if (/^<[^/!][^>]*(?<!\/)>$/.test(line)) depth++;
    return result;
  }).join('\n');
}

export const percent = (part, whole) => whole ? (100 * part) / whole : 0;

/** Returns a text of the store, such as a reason or a remedy, as a sentence. */
export const sentence = text => `${text[0].toUpperCase()}${text.slice(1).trimEnd()}.`;

/** Returns a text as one argument of a shell command, whatever characters it has. */
export const shellWord = text => (/^[\w/.:@=-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
