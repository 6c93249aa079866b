// The view "Decide". It has no model of its own: PLANNED holds what 'ninebark plan' prints for each choice.
const planned = (parity, replacement) => PLANNED.find(plan => plan.parity === parity && plan.replacement === replacement);
const oneDecimal = value => value.toFixed(1);

/** Returns the figures that the last exercise quotes, by the names of its outputs. */
function planFigures() {
  const first = planned(2, 'week'), week = first.repairDays, day = planned(2, 'day').repairDays;
  const missing = first.failuresPerYear * week / 365, parityFactor = 1 / (3 * missing), spareFactor = (week / day) ** 2;
  return {...Object.fromEntries(PLANNED.map(plan => [`nines ${plan.parity} ${plan.replacement}`, oneDecimal(plan.nines)])),
    'usable': first.usable, 'rebuild': first.rebuild, 'days week': number(week), 'days day': number(day), 'missing': scientific(missing),
    'parity factor': number(+parityFactor.toPrecision(2)), 'parity estimate': oneDecimal(Math.log10(parityFactor)),
    'spare factor': number(spareFactor), 'spare estimate': oneDecimal(Math.log10(spareFactor)),
    'drives per nine': (2 / (planned(4, 'week').nines - first.nines)).toFixed(2)};
}

function decisionView(a, width) {
  const chosen = planned(a.parity, a.replacement), waits = SETTINGS.replacement.steps, parities = SETTINGS.parity.steps.map(Number);
  const before = planned(a.parity - 1, a.replacement), all = PLANNED.map(plan => plan.nines), drives = parities.map(parity => planned(parity, a.replacement).drives);
  const isPair = width > 35.4 * rem(), colors = ['warn', 'accent', 'violet'];
  const chart = plot('Nines against drives, as in the table', isPair ? (width - 1.4 * rem()) / 2 : width, 14,
    {title: 'drives', from: drives[0], to: drives.at(-1), scale: count => count, format: String, ticks: drives},
    linearAxis('nines', Math.min(...all) - 1, Math.max(GOAL, ...all) + 1), (x, y, frame) => goalLine(y, frame)
      + waits.map((wait, i) => line(parities.map(parity => planned(parity, wait)).map(plan => [x(plan.drives), y(plan.nines)]), colors[i], wait === a.replacement ? 3 : 1.5)).join('')
      + dot(x(chosen.drives), y(chosen.nines), colors[waits.indexOf(a.replacement)], .42));
  const cell = plan => plan === chosen ? `<mark>${oneDecimal(plan.nines)}</mark>` : plan.nines >= GOAL ? `<b class="good">${oneDecimal(plan.nines)}</b>` : oneDecimal(plan.nines);
  return facts(fact('you buy', result('drives', chosen.drives, String) + ' drives', `${chosen.code}, ${chosen.usable} usable`),
    fact('durability', result('nines', chosen.nines, oneDecimal) + ' nines', chosen.nines >= GOAL ? 'reaches eleven' : 'below eleven'),
    fact('the last drive bought', before ? result('gain', chosen.nines - before.nines, oneDecimal) + ' nines' : '–'),
    fact('time to repair', duration(chosen.repairDays * DAY), `one ${a.replacement}, and ${chosen.rebuild} to rebuild`))
    + `<div class="pair"><div><p class="quiet">Nines, by the time until a failed drive is replaced. A day or an hour takes a spare, which is one more drive.</p>${table('Nines of each choice', ['code', 'drives', ...waits.map(wait => `one ${wait}`)],
      parities.map(parity => waits.map(wait => planned(parity, wait))).map(row => [row[0].code, row[0].drives, ...row.map(cell)]))}</div>
      <figure>${chart}<figcaption class="legend">${waits.map((wait, i) => `<span><i style="background:var(--${colors[i]})"></i>one ${wait}</span>`).join('')}<span>dashed: eleven nines</span></figcaption></figure></div>`;
}
