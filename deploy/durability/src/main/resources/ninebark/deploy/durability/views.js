// The views that only calculate. Each takes the assumptions and the width in pixels, and returns HTML.
const COMPARED = ['3x', 'rs:4,2', 'rs:6,2', 'rs:6,3', 'rs:5,4', 'rs:10,4', 'rs:11,7', '17+3', 'lrc:12,2,2', 'azlrc:12,3,6'];
const GOAL = 11, MAX_CREDIBLE = 13, CHART_NINES = 22, SERVERS_AZ_LOSS_RATE = 1e-4;
const counted = (count, thing) => `${count.toLocaleString('en')} ${thing}${count === 1 ? '' : 's'}`;
const goalLine = (y, {left, right}) => line([[left, y(GOAL)], [right, y(GOAL)]], 'good', 1.5, '5 4');

/** Returns the nines that a server would report, and the same if AZs can be destroyed. */
function headline(a) {
  const loss = changed => a.firstDay ? firstYear({...a, ...changed}) : claim(a.scheme, {...a, ...changed}).loss;
  return {loss: loss({}), withAzLoss: loss({azLossRate: SERVERS_AZ_LOSS_RATE})};
}

function summary(a) {
  const {loss, withAzLoss} = headline(a);
  return `<span><b>${a.scheme.label}</b>${a.firstDay && a.firstDay !== a.scheme ? `, ${a.firstDay.label} on the first day` : ''}</span>
    <span>durability <b>${result('summary', loss, ninesText)} nines</b> per year</span>` + (a.azLossRate ? '<span>the loss of AZs is counted</span>'
    : ninesText(withAzLoss) === ninesText(loss) ? '' : `<span>or <b>${result('summary with AZ loss', withAzLoss, ninesText)}</b> if ${a.az === 1 ? 'the only AZ' : `each of ${a.az} AZs`} is destroyed once in 10,000 years</span>`);
}

function codesView(a, width) {
  const codes = [...new Set([...COMPARED.map(scheme.read), a.scheme])].map(code => ({code, ...claim(code, a)}));
  const rows = codes.map(({code, layout, waterfall, loss}) => {
    const left = remainingAfterAz(code, layout), of = name => `${code.label} ${name}`;
    return [code.label, result(of('overhead'), code.overhead, value => value.toFixed(2)), result(of('reads'), code.repairReads, number),
      result(of('independent'), waterfall[0].loss, ninesText), result(of('loss'), loss, ninesText), result(of('tolerance'), code.tolerance, String),
      left < 0 ? '<b class="bad">lost</b>' : left, result(of('time'), timeToRepair(code, a), duration)];
  });
  const points = codes.map(({code, loss}) => ({code, nines: ninesOf(loss)})).sort((one, other) => (other.code === a.scheme) - (one.code === a.scheme));
  const chart = plot('Nines against bytes stored per byte, as in the table', width, 22,
    linearAxis('bytes stored per byte', 1, Math.max(3.1, a.scheme.overhead + .1), width / rem() / 3.5),
    linearAxis('nines, all counted causes', Math.max(0, Math.min(GOAL, ...points.map(point => point.nines)) - 2), Math.min(CHART_NINES, Math.max(GOAL, ...points.map(point => point.nines)) + 1)), (x, y, frame) => {
      const placed = points.map(({code, nines}) => ({code, x: x(code.overhead), y: y(nines), 
        text: code.label + (nines > CHART_NINES ? ' ↑' : ''), style: code === a.scheme ? 'strong' : ''}));
      return goalLine(y, frame)
        + placed.map(({code, x, y}) => dot(x, y, code.localGroups ? 'violet' : code.k === 1 ? 'warn' : 'accent', code === a.scheme ? .42 : .3)).join('') + labelsBeside(placed, frame);
    });
  return table('Codes', ['code', 'bytes stored per byte', 'reads per repair', 'nines, drives alone', 'nines, all counted', 'losses always survived',
    'spare after AZ loss', 'time to repair'], rows, codes.findIndex(({code}) => code === a.scheme))
    + `<figure>${chart}<figcaption>The dashed line is eleven nines. Above ${MAX_CREDIBLE} nines, causes that are not counted are more likely than those that are.</figcaption></figure>`;
}

function rebuildView(given, width) {
  const a = {...given, repair: null}, code = a.scheme, total = timeToRepair(code, a), loss = independentLoss(code, a);
  const work = a.singleSpare ? `${bytes(a.disk)} / ${bytes(a.singleSpare)}/s`
    : `${bytes(a.disk)} × (1 write + ${counted(code.repairReads, 'read')}) / (${counted(a.peers, 'drive')} × ${bytes(a.bw)}/s)`;
  const nines = (of, disk) => ninesOf(independentLoss(of, {...a, disk}));
  const sizes = [1, 2, 4, 8, 16, 32, 64, 128].map(terabytes => terabytes * 1e12), first = Math.max(1, code.n - code.k - 1);
  const needed = disk => upTo(13).find(m => nines(rs(code.k, m), disk) >= GOAL) ?? 'over 12';
  const curves = [...new Set([code, ...upTo(4).map(more => rs(code.k, first + more))])].slice(0, 4);
  const ends = curves.flatMap(of => [nines(of, sizes[0]), nines(of, sizes.at(-1))]);
  const chart = plot('Nines against the data on a drive, for more and fewer parity shards', width, 18,
    {title: 'data on a drive, TB', from: sizes[0], to: sizes.at(-1), scale: Math.log10, ticks: sizes, format: disk => String(disk / 1e12)},
    linearAxis('nines, drives alone', Math.max(0, Math.min(GOAL, ...ends) - 2), Math.min(80, Math.max(GOAL, ...ends) + 1)), (x, y, frame) =>
      goalLine(y, frame) + curves.map(of => line(logSteps(sizes[0], sizes.at(-1), 15).map(disk => [x(disk), y(nines(of, disk))]), of === code ? 'accent' : 'edge', of === code ? 3 : 1.5)
        + label(frame.right, y(nines(of, 7e13)) - .35 * frame.unit, of.label, 'end', of === code ? 'strong' : '')).join('')
      + (a.disk >= sizes[0] && a.disk <= sizes.at(-1) ? dot(x(a.disk), y(ninesOf(loss)), 'accent', .42) : ''));
  return facts(fact('time to repair', result('time', total, duration), a.singleSpare ? 'onto one spare' : 'declustered'),
    fact('nines', result('independent', loss, ninesText), `${code.label}, drives alone`),
    fact('parity shards for eleven nines', result('parity needed', needed(a.disk), String), `with ${counted(code.k, 'data shard')}`))
    + `<p class="note">Rebuild: ${work} = <b>${duration(rebuildTime(code, a))}</b>. Before it, ${duration(a.detect + a.queue)} pass for detection and queue.</p>`
    + `<figure>${chart}<figcaption>The dashed line is eleven nines.</figcaption></figure>`
    + table('Drive sizes', ['data on a drive', 'time to repair', `nines of ${code.label}`, 'parity shards for eleven nines'],
      sizes.map(disk => [bytes(disk), duration(timeToRepair(code, {...a, disk})), tenths(nines(code, disk)), needed(disk)]), sizes.indexOf(a.disk))
    + (given.repair ? `<p class="quiet">The other views use the time to repair that is set there, ${duration(given.repair)}. Empty that field to use the derived one.</p>` : '');
}

function waterfallChart(steps, width) {
  const unit = rem(), row = 2.45 * unit, top = 1.4 * unit, height = top + row * steps.length + 1.3 * unit;
  const nines = steps.map(step => Math.min(80, ninesOf(step.loss))), most = Math.max(MAX_CREDIBLE + 2, nines[0] + 1);
  const x = value => value / most * (width - 2.2 * unit), bottom = height - 1.2 * unit;
  return svg(width, height, 'Nines after each cause of loss: ' + steps.map((step, i) => `${step.cause} ${step.counted ? tenths(nines[i]) : 'not counted'}`).join(', '),
    box(x(MAX_CREDIBLE), top, width - x(MAX_CREDIBLE), bottom - top, 'warn-soft', .6)
    + linearAxis('', 0, most, width / unit / 3).ticks.map(tick => line([[x(tick), top], [x(tick), bottom]], 'grid') + label(x(tick), height - .2 * unit, tick, 'middle')).join('')
    + line([[x(GOAL), .3 * unit], [x(GOAL), bottom]], 'good', 1.5, '5 4') + label(x(GOAL) - .3 * unit, .9 * unit, 'eleven nines', 'end')
    + label(width, .9 * unit, width - x(GOAL) > 9 * unit ? 'beyond the model' : '', 'end')
    + steps.map((step, i) => {
      const y = top + i * row, before = nines[Math.max(0, i - 1)];
      return label(.2 * unit, y + .9 * unit, step.cause + (step.counted ? '' : ': not counted'), 'start', step.counted ? 'strong' : '')
        + box(0, y + 1.2 * unit, x(nines[i]), .85 * unit, step.counted ? 'accent' : 'edge', step.counted ? 1 : .3) + box(x(nines[i]), y + 1.2 * unit, x(before) - x(nines[i]), .85 * unit, 'bad', .35)
        + (step.counted ? `<text class="strong" x="${x(nines[i]) + .3 * unit}" y="${y + 1.9 * unit}" data-result="${step.cause}" data-value="${step.loss}">${ninesText(step.loss)}</text>` : '');
    }).join(''));
}

function ninesView(a, width) {
  const {waterfall, loss} = claim(a.scheme, a), year = a.firstDay && headline(a);
  return facts(fact(`${a.scheme.label}, all counted causes`, result('nines', loss, ninesText) + ' nines', 'per stripe and year'),
    fact('loss of a stripe', result('loss', loss, scientific), 'per year'),
    year ? fact('first year of an object', result('first year', year.loss, ninesText) + ' nines', `with one day in ${a.firstDay.label}`) : '')
    + `<figure>${waterfallChart(waterfall, width)}</figure>`
    + (year ? `<p class="note">A Ninebark server reports the first year of an object. Uploads are written in ${a.firstDay.label}, which has
      ${ninesText(claim(a.firstDay, a).loss)} nines, and are re-encoded after a day. ${a.indexCopies ? `The index on ${counted(a.indexCopies, 'drive')} counts too.` : ''}
      ${a.azLossRate ? `Without the loss of AZs, the first year has <b>${ninesText(headline({...a, azLossRate: 0}).loss)}</b> nines.`
      : `That gives <b>${ninesText(year.loss)}</b>, the column “nines” of <code>ninebark durability --live</code>. A cluster also shows “nines with AZ loss”,
      <b>${ninesText(year.withAzLoss)}</b>: set the destructions of each AZ to 1e-4 to see why.`}</p>` : '')
    + (ninesOf(loss) > MAX_CREDIBLE ? `<p class="note warn">More than ${MAX_CREDIBLE} nines for ${a.scheme.label}: causes that are not counted are now more likely than those that are.</p>` : '');
}

function badShardsNote(a) {
  const stripes = a.objects * a.stripes / groupsHolding(a.objects * a.stripes, a.groups), shards = a.scheme.k * stripes;
  const bad = shards * strata(a.scheme, a)[0].badWithin(0);
  return bad && a.scheme.tolerance ? `<p class="note">When a group has no redundancy left, its rebuild needs ${number(shards)} shards, or ${bytes(shards * a.shard)}. On average,
    <b>${result('bad shards', bad, number)}</b> of them are already corrupt or cannot be read, so <b>${result('failed rebuilds', -Math.expm1(-bad), percent)}</b> of such rebuilds meet one and lose data.</p>` : '';
}

function fleetView(a, width) {
  const {fleet, loss} = claim(a.scheme, a), now = fleet(a.groups), groups = logSteps(1, Math.max(1e9, a.groups), 46), all = groups.map(fleet);
  const isPair = width > 35.4 * rem(), each = isPair ? (width - 1.4 * rem()) / 2 : width;
  const curve = (title, color, of) => `<figure>${plot(`${title}, against the number of groups`, each, 16, logAxis('placement groups', 1, groups.at(-1), 3),
    logAxis(title, Math.min(...all.map(of)), Math.max(...all.map(of))), (x, y) =>
      line(all.map((one, i) => [x(groups[i]), y(of(one))]), color, 3) + dot(x(a.groups), y(of(now)), color, .42))}</figure>`;
  return facts(fact('how often: once in', result('events', now.events, yearsBetween), 'any data is lost'),
    fact('how much: each time', result('objects per event', now.objectsPerEvent, number) + ' objects', `${percent(now.objectsPerEvent / a.objects)} of all, or more if groups share drives`),
    fact('the mean loss', result('objects per year', now.objectsPerYear, number) + ' objects', 'per year'))
    + badShardsNote(a)
    + `<div class="pair">${curve('How often: years between losses', 'accent', one => 1 / one.events)}${curve('How much: objects per loss', 'violet', one => one.objectsPerEvent)}</div>`
    + `<p class="note">A stripe has <b>${result('nines', loss, ninesText)}</b> nines, and an object of ${counted(a.stripes, 'stripe')} has
      <b>${result('object', now.perObject, ninesText)}</b>. That nothing at all is lost in a year has <b>${result('nothing lost', now.events, ninesText)}</b> nines.</p>`;
}

function availabilityView(a) {
  const {buildingBlocks, chain} = requestPath(a), whole = chain.at(-1)[1], nines = down => tenths(-Math.log10(down));
  const rows = (name, parts) => parts.map(([needs, down], i) => [needs, result(`${name} ${i}`, down, scientific), downtime(down),
    `${nines(down)}<span class="meter"><i style="width:${Math.min(100, Math.max(0, -Math.log10(down)) * 7)}%"></i></span>`]);
  const heads = ['needs', 'share of time down', 'downtime per year', 'nines<span class="meter"></span>'];
  const common = sharing(a.cells, a.cellsPerCustomer), sets = Math.round(choose(a.cells, a.cellsPerCustomer));
  return facts(fact('availability of a read', result('nines', whole, nines) + ' nines', `${+(100 - whole * 100).toFixed(Math.min(13, Math.max(0, Math.floor(-Math.log10(whole)))))}% of the time`), fact('downtime', result('downtime', whole, downtime), 'per year'),
    fact('durability', result('durability', headline(a).loss, ninesText) + ' nines', 'per year'))
    + '<h3>Building blocks</h3>' + table('Building blocks', heads, rows('block', buildingBlocks))
    + '<h3>The chain of a read, with outages of AZs and nodes</h3>' + table('The chain of a read', heads, rows('chain', chain), chain.length - 1)
    + `<h3>Cells and shuffle sharding</h3><p>A <dfn>cell</dfn> is an independent copy of the service. One customer's faulty requests stop that customer's
      ${counted(a.cellsPerCustomer, 'cell')}. With fixed sets of cells, that stops one customer in <b>${Math.floor(a.cells / a.cellsPerCustomer)}</b>.
      With a random set for each customer, it stops one in <b>${result('cell sets', sets, number)}</b>; the others retry in a cell that still works.</p>`
    + table('Cells in common', ['cells in common', ...common.map((_, cells) => cells)], [['pairs of customers', ...common.map((share, cells) => result(`sharing ${cells}`, share, percent))]]);
}

const mistakesView = () => MISTAKES.map(({argument, fault, numbers}) => `<details><summary>“${escaped(argument)}”</summary><p>${escaped(fault)}</p>
  <table>${numbers.map(({name, value}) => `<tr><th scope="row">${escaped(name)}</th><td>${escaped(value)}</td></tr>`).join('')}</table></details>`).join('');
