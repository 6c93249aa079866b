// Tables and charts as HTML text. They know nothing of the settings.
const escaped = text => String(text).replace(/[&<>"]/g, c => `&#${c.charCodeAt(0)};`);
const rem = () => parseFloat(getComputedStyle(document.documentElement).fontSize);

/** Shows a result. Its name and unrounded value are for the tests, which compare it with the commands. */
const result = (name, value, format) => `<span data-result="${escaped(name)}" data-value="${value}">${escaped(format(value))}</span>`;
const fact = (before, value, after = '') => `<div>${before}<strong>${value}</strong>${after}</div>`;
const facts = (...all) => `<div class="facts">${all.join('')}</div>`;

/** The first cell of each row names it. A table that is too wide scrolls, also by keyboard. */
const table = (name, heads, rows, chosen = -1) => `<div class="scroll" tabindex="0" role="region" aria-label="${name}"><table>
  <thead><tr>${heads.map(head => `<th scope="col">${head}</th>`).join('')}</tr></thead><tbody>${rows.map(([first, ...cells], i) =>
  `<tr${i === chosen ? ' class="chosen"' : ''}><th scope="row">${first}</th>${cells.map(cell => `<td>${cell}</td>`).join('')}</tr>`).join('')}</tbody></table></div>`;

const svg = (width, height, name, body) => `<svg viewBox="0 0 ${width} ${height}" role="img" aria-label="${escaped(name)}">${body}</svg>`;
const label = (x, y, text, anchor = 'start', style = '') => `<text x="${x}" y="${y}" text-anchor="${anchor}" class="${style}">${escaped(text)}</text>`;
const box = (x, y, width, height, color, opacity = 1) =>
  `<rect x="${x}" y="${y}" width="${Math.max(0, width)}" height="${height}" rx="2" fill="var(--${color})" opacity="${opacity}"/>`;
const dot = (x, y, color, radius = .3) => `<circle cx="${x}" cy="${y}" r="${radius * rem()}" fill="var(--${color})" stroke="var(--card)" stroke-width="1.5"/>`;
const line = (points, color, thickness = 1, dashes = 'none') => `<polyline points="${points.join(' ')}" fill="none" stroke="var(--${color})"
  stroke-width="${thickness * rem() / 16}" stroke-dasharray="${dashes}" stroke-linejoin="round"/>`;
const logSteps = (from, to, count) => upTo(count).map(i => from * (to / from) ** (i / (count - 1)));

/** Returns an axis with at most so many ticks. A logarithmic one is widened to whole powers of ten. */
function linearAxis(title, from, to, most = 7) {
  const step = [.25, .5, 1, 2, 5, 10, 20, 50, 100].find(size => (to - from) / size <= most) ?? 200;
  const first = Math.ceil(from / step) * step;
  return {title, from, to, scale: value => value, format: String, ticks: upTo(Math.floor((to - first) / step) + 1).map(i => first + i * step)};
}
function logAxis(title, least, largest, most = 5) {
  const low = Math.floor(Math.log10(least)), high = Math.max(low + 1, Math.ceil(Math.log10(largest))), step = Math.ceil((high - low) / most);
  return {title, from: 10 ** low, to: 10 ** high, scale: Math.log10, format: number,
    ticks: upTo(Math.floor((high - low) / step) + 1).map(i => +`1e${low + i * step}`)};
}

/** Returns a chart. `draw` gets functions from values to pixels, which keep them inside the frame. */
function plot(name, width, heightRem, xAxis, yAxis, draw) {
  const unit = rem(), height = heightRem * unit, left = (.9 + .45 * Math.max(...yAxis.ticks.map(tick => yAxis.format(tick).length))) * unit;
  const right = width - 1.3 * unit, top = 1.7 * unit, bottom = height - 2.5 * unit;
  const place = ({scale, from, to}, start, end) => value =>
    +(start + (end - start) * Math.min(1, Math.max(0, (scale(value) - scale(from)) / (scale(to) - scale(from))))).toFixed(1);
  const x = place(xAxis, left, right), y = place(yAxis, bottom, top);
  return svg(width, height, name,
    xAxis.ticks.map(tick => line([[x(tick), top], [x(tick), bottom]], 'grid') + label(x(tick), bottom + 1.05 * unit, xAxis.format(tick), 'middle')).join('')
    + yAxis.ticks.map(tick => line([[left, y(tick)], [right, y(tick)]], 'grid') + label(left - .4 * unit, y(tick) + .28 * unit, yAxis.format(tick), 'end')).join('')
    + label(0, .8 * unit, yAxis.title, 'start', 'strong') + label((left + right) / 2, height - .3 * unit, xAxis.title, 'middle')
    + draw(x, y, {left, right, top, bottom, unit}));
}

/** Returns labels beside points. Each takes the first free place around its point, or is left out. */
function labelsBeside(points, {left, right, top, bottom, unit}) {
  const taken = points.map(({x, y}) => [x - .3 * unit, y - .3 * unit, x + .3 * unit, y + .3 * unit]);
  return points.map(({x, y, text, style}) => {
    const width = text.length * .45 * unit, gap = .5 * unit;
    const free = [[gap, 0], [-gap - width, 0], [-width / 2, -1.7 * gap], [-width / 2, 1.7 * gap], [gap / 2, -1.6 * gap], [gap / 2, 1.6 * gap]]
      .map(([dx, dy]) => [x + dx, y + dy - .4 * unit, x + dx + width, y + dy + .4 * unit])
      .find(([x1, y1, x2, y2]) => x1 >= left && x2 <= right + unit && y1 >= top - gap && y2 <= bottom + gap / 2
        && !taken.some(other => x1 < other[2] && x2 > other[0] && y1 < other[3] && y2 > other[1]));
    if (!free) return '';
    taken.push(free);
    return label(free[0], free[3] - .12 * unit, text, 'start', style);
  }).join('');
}
