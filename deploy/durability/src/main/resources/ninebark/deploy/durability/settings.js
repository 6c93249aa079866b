// The settings of the page. They have the names, the notation and the defaults of the commands' options, so an address
// and a command line say the same.
const MAX_SHARDS = 1000, MAX_LRC_SHARDS = 64;

/** A kind of value: `read` returns undefined for a text that is not `expected`. Capitals and spaces do not matter. */
const kind = (expected, read) => ({expected, read: text => read(withoutSpaces(text).toLowerCase())});
const withoutSpaces = text => text.replace(/\s/g, '');
const decimal = text => /^(\d+\.?\d*|\.\d+)(e[+-]?\d+)?$/.test(text) ? +text : NaN;
const between = (value, least, most) => value >= least && value <= most ? value : undefined;
const real = (least, most) => kind(`a number from ${number(least)} to ${number(most)}`, text => between(decimal(text), least, most));
const whole = (least, most) => kind(`a whole number from ${least} to ${most}`, text => between(/^\d+$/.test(text) ? +text : NaN, least, most));
const percentage = (least, most, convert = value => value / 100) => kind(`a percentage from ${least} to ${most}`, text => {
  const value = between(decimal(text.replace(/%$/, '')), least, most);
  return value === undefined ? undefined : convert(value);
});
const uptime = percentage(0, 100, value => (100 - value) / 100);
const SECONDS_PER_UNIT = new Map(Object.entries({'s second seconds': 1, 'm min minute minutes': 60, 'h hour hours': 3600, 'd day days': 86400, 'week weeks': 7 * 86400})
  .flatMap(([units, seconds]) => units.split(' ').map(unit => [unit, seconds])));
const time = leastSeconds => kind(`a time such as 15 min, 6 hours or 7 days, from ${leastSeconds} s to 3650 days`, text => {
  const [, count, unit] = text.match(/^(\d{1,12}(?:\.\d{1,6})?)([a-z]+)$/) ?? [];
  return between(count * SECONDS_PER_UNIT.get(unit) * SECOND, leastSeconds * SECOND, 3650 * 86400 * SECOND);
});
const size = (least, most) => kind(`a size such as 20MB or 16TB, from ${bytes(least)} to ${bytes(most)}`, text => {
  const [, count, letter, binary] = text.match(/^(\d{1,15}(?:\.\d{1,3})?)(?:([kmgt])(i?)b)?$/) ?? [];
  return between(count * (binary ? 1024 : 1000) ** (letter ? 'kmgt'.indexOf(letter) + 1 : 0), least, most);
});
const oneOf = (...words) => kind(words.join(' or '), text => words.includes(text) ? text : undefined);
const batch = kind('a share and a factor such as 10%:5, whose product is at most 1', text => {
  const [, share, times] = text.match(/^(\d+\.?\d*)%:(\d+\.?\d*)$/) ?? [];
  return share > 0 && times > 1 && share / 100 * times <= 1 ? {share: share / 100, times: +times} : undefined;
});
const scheme = kind(`a code such as 3x, RS(6,2), Clay(10,4), Hitchhiker(10,4) or LRC(12,2,2), with at most 13 copies or ${MAX_SHARDS} shards (LRC: ${MAX_LRC_SHARDS}, with 4 local and 6 global parities)`, typed => {
  // Addresses write RS(6,2) as rs:6,2, because parentheses end a link in many programs.
  const text = typed.replace('az-', 'az').replace(/\((.*)\)$/, ':$1');
  const [k, m, g] = (text.match(/\d+/g) ?? []).map(Number), coversGlobal = text.startsWith('az');
  if (/^\d+x$/.test(text)) return between(k, 1, 13) && rs(1, k - 1);
  if (/^(rs:\d+,\d+|\d+\+\d+)$/.test(text)) return k >= 1 && k + m <= MAX_SHARDS ? rs(k, m) : undefined;
  if (/^(clay|hitchhiker):\d+,\d+$/.test(text)) return k >= 2 && m >= 2 && k + m <= MAX_SHARDS ? (text.startsWith('clay') ? clay : hitchhiker)(k, m) : undefined;
  const fits = k >= 1 && m >= 1 && m <= 4 && g <= 6 && k + m + g <= MAX_LRC_SHARDS && k % m === 0 && !(coversGlobal && g % m);
  return /^(az)?lrc:\d+,\d+,\d+$/.test(text) && fits ? lrc(k, m, g, coversGlobal) : undefined;
});

const SCHEMES = ['2x', '3x', 'rs:3,1', 'rs:4,2', 'rs:6,2', 'rs:6,3', 'rs:5,4', 'rs:10,4', 'rs:11,7', '17+3', 'lrc:12,2,2', 'azlrc:12,3,6', 'hitchhiker:10,4', 'clay:10,4'];
const UPTIMES = '90 99 99.5 99.9 99.95 99.99 99.999 100';

/** By name: label, kind, default, the steps of the slider or menu, and what the empty value means. "-" is the empty step. */
const SETTINGS = Object.fromEntries(Object.entries({
  'scheme': ['Code', scheme, 'rs:6,2', SCHEMES.join(' ')],
  'first-day': ['Code of the first day', scheme, '', '- ' + SCHEMES.join(' '), 'no other code'],
  'index-copies': ['Drives with the index (0: not counted)', whole(0, 15), '3', '0 1 2 3 5'],
  'az': ['AZs', whole(1, 10), '4', '1 2 3 4 5 6 8'],
  'afr': ['Drive failures per year, % (AFR)', percentage(.0001, 10000), '1.6', '0.41 0.8 1 1.6 2 3.2 5 10 20 40 100'],
  'repair': ['Time to repair', time(1), '', '- 15m 1h 3h 6h 12h 1d 2d 156h 15d 30d 60d', 'derived'],
  'detect': ['Time to detect a failure', time(0), '15m', '0s 1m 15m 1h 6h 1d 7d'],
  'queue': ['Time in the queue', time(0), '0s', '0s 15m 1h 6h 1d'],
  'disk': ['Data on a drive', size(1e6, 1e15), '16TB', '1TB 2TB 4TB 8TB 16TB 32TB 64TB 128TB'],
  'peers': ['Drives that repair together', whole(1, 1000000), '299', '8 15 30 50 100 299 1000'],
  'bw': ['Repair rate of each, per second', size(1e5, 1e11), '20MB', '5MB 10MB 20MB 50MB 100MB 200MB'],
  'single-spare': ['Write rate of one spare, per second', size(1e5, 1e11), '', '- 50MB 100MB 200MB 500MB', 'no spare'],
  'repair-order': ['Repairs of one stripe', oneOf('parallel', 'serial'), 'parallel', 'parallel serial'],
  'batch': ['Bad batch: share of stripes, factor', batch, '', '- 10%:2 10%:3 10%:5 10%:8', 'not counted'],
  'corruption': ['Silent corruptions per shard-year', real(0, 1000), '0', '0 1e-6 1e-5 1e-4 1e-3 1e-2'],
  'scrub': ['A full scrub takes', time(1), '14d', '1d 7d 14d 30d 90d 365d 1825d'],
  'corruption-repair': ['Time to repair a corrupt shard', time(0), '0s', '0s 1m 1h 1d'],
  'read-errors': ['Read errors per bit (data sheet)', real(0, 1e-3), '0', '0 1e-17 1e-16 1e-15 1e-14 1e-13'],
  'shard': ['Size of a shard', size(1, 1e12), '4MB', '4kB 64kB 512kB 1MB 4MB 16MB'],
  'az-loss-rate': ['Destructions of each AZ per year', real(0, 1), '0', '0 1e-6 1e-5 1e-4 1e-3 1e-2'],
  'az-repair': ['Time to repair an AZ', time(1), '7d', '1d 3d 7d 14d 30d'],
  'urgent': ['Time for an urgent repair', time(1), '1h', '1m 15m 1h 6h 1d'],
  'no-priority': ['Repair in any order, not the weakest stripes first', oneOf('yes'), '', ''],
  'nodes': ['Nodes', whole(1, 1000000), '300', '30 100 300 1000 3000'],
  'lost-nodes': ['Nodes lost at once', whole(1, 1000000), '', '- 3 4 5 6 9 15 30', 'not counted'],
  'events': ['Such events per year', real(0, 1000), '0.01', '0.001 0.01 0.1 1'],
  'floor': ['Loss through software and operators, per year', real(0, 1), '0', '0 1e-13 1e-12 1e-11 1e-10 1e-9 1e-8 1e-6'],
  'groups': ['Placement groups', real(1, 1e15), '300', '1 10 100 300 1000 1e4 1e5 1e6 1e7 1e9'],
  'objects': ['Objects', real(1, 1e15), '1e9', '1 1000 1e6 1e9 1e12'],
  'stripes': ['Stripes per object', real(1, 1e9), '1', '1 10 100 1000 1e4 1e6'],
  'az-up': ['An AZ is up, % of the time', uptime, '99.9', UPTIMES],
  'shared': ['Shared by all AZs, % of that downtime', percentage(0, 100), '5', '0 0.1 1 5 10 50 100'],
  'node-up': ['A node is up, % of the time', uptime, '99.9', UPTIMES],
  'network-up': ['The network is up, % of the time', uptime, '99.999', UPTIMES],
  'gateways': ['Gateways', whole(1, 15), '2', '1 2 3 4 6'],
  'replicas': ['Index replicas', whole(1, 15), '3', '1 2 3 4 5 7'],
  'cells': ['Cells', whole(1, 1000), '8', '2 4 8 16 32 100'],
  'cells-per-customer': ['Cells of each customer', whole(1, 20), '2', '1 2 3 4 5'],
  // The page alone has these.
  'az-drives': ['Drives per AZ, at least', whole(1, 64), '', '- 2 4 6 8 12 16', 'automatic'],
  // The default gives a typical run, because a class sees that run first. LabGuideTest checks it.
  'seed': ['Seed of the random numbers', whole(0, 999999999), '7', '1 2 3 4 5 6 7 8 9 10'],
  'parity': ['Parity drives', whole(1, 4), '2', '1 2 3 4'],
  'replacement': ['A failed drive is replaced within one', oneOf('week', 'day', 'hour'), 'week', 'week day hour'],
  'view': ['', oneOf(...[...document.querySelectorAll('section')].map(section => section.id.slice('view-'.length))), 'break', ''],
  'exercise': ['', whole(1, document.getElementById('exercises').content.children.length), '', ''],
  'step': ['', whole(1, 99), '1', ''],
  'plan': ['', oneOf('45', '90', 'home'), '', ''],
  'theme': ['', oneOf('light', 'dark'), '', ''],
  'projector': ['', oneOf('yes'), '', ''],
}).map(([name, [label, kind, byDefault, steps, empty]]) =>
  [name, {label, kind, byDefault, empty, steps: steps.split(' ').map(step => step.replace(/^-$/, ''))}]));

/** The cases of the menu, which open without an exercise. */
const CASES = {
  'Ninebark on 16 drives': 'scheme=rs:10,4&first-day=rs:6,2&repair=6h&corruption=1e-4&scrub=7d&corruption-repair=1m&az-drives=4',
  'Backblaze in 2018': 'view=nines&scheme=17+3&afr=0.41&repair=156h',
};

/** Returns the assumptions for the texts of the settings, or throws an error for the reader. */
function assumptions(texts) {
  const a = {};
  for (const [name, {kind, byDefault}] of Object.entries(SETTINGS)) {
    const text = texts[name] ?? byDefault, value = text === '' && byDefault === '' ? null : kind.read(text);
    if (value === undefined) throw new RangeError(`${name}: found '${text}', expected ${kind.expected}.`);
    a[name.replace(/-(.)/g, (_, letter) => letter.toUpperCase())] = value;
  }
  if (a.lostNodes && a.nodes < Math.max(a.lostNodes, a.scheme.n, a.firstDay?.n ?? 0)) {
    throw new RangeError(`nodes: found ${a.nodes}, expected at least as many as lost nodes and as shards.`);
  }
  if (unreadable(a) > .01) throw new RangeError(`read-errors: found ${number(a.readErrors)} with shards of ${bytes(a.shard)}, expected that at most 1% of the shards are unreadable.`);
  if (a.cellsPerCustomer > a.cells) throw new RangeError(`cells: found ${a.cells}, expected at least ${a.cellsPerCustomer}, the cells of each customer.`);
  return a;
}

/** Returns the valid settings of an address, and an error for each other one. A plus sign is kept, for 17+3. */
function readAddress(address) {
  const errors = [], texts = {};
  for (const [name, text] of new URLSearchParams(address.replaceAll('+', '%2B'))) {
    if (!Object.hasOwn(SETTINGS, name)) errors.push(`${name}: unknown setting.`);
    else if (SETTINGS[name].kind.read(text) !== undefined) texts[name] = text;
    else errors.push(`${name}: found '${text}', expected ${SETTINGS[name].kind.expected}.`);
  }
  try {
    assumptions(texts);
    return {texts, errors};
  } catch (conflict) {
    return {texts: {}, errors: [...errors, conflict.message]};
  }
}

const isChanged = (texts, name) => (texts[name] ?? SETTINGS[name].byDefault) !== SETTINGS[name].byDefault;

/** Returns the address of the settings. It always names the view, because an empty address opens the first exercise. */
const addressOf = texts => [`view=${texts.view ?? SETTINGS.view.byDefault}`, ...Object.keys(SETTINGS)
  .filter(name => name !== 'view' && isChanged(texts, name)).map(name => `${name}=${encodeURI(withoutSpaces(texts[name]))}`)].join('&');

/** Returns the usual spelling of a code as a word of a shell. */
const codeWord = text => scheme.read(text).label.replace(/.*\)$/, label => `'${label}'`);

/** Returns a command line with the named settings. It leaves out defaults, and options that the command would refuse together. */
function commandLine(command, texts, names) {
  const unused = texts.repair ? ['detect', 'queue', 'disk', 'peers', 'bw', 'single-spare'] : texts['single-spare'] ? ['peers', 'bw'] : [];
  const isNeeded = name => name === 'scheme' || name === 'az' || isChanged(texts, name) && !unused.includes(name);
  const value = name => withoutSpaces(texts[name] ?? SETTINGS[name].byDefault);
  return ['ninebark', command, ...names.filter(isNeeded).map(name => name === 'no-priority' ? `--${name}`
    : `--${name === 'az' ? 'azs' : name} ${SETTINGS[name].kind === scheme ? codeWord(value(name)) : value(name)}`)].join(' ');
}
