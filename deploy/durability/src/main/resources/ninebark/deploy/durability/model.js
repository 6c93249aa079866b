// The models of the Java package ninebark.erasure.durability, under the same names. They know nothing of the page.
// LabPageTest compares them with the commands. Times are in years, rates per year.
const HOURS = 8766, SECOND = 1 / 3600 / HOURS, DAY = 24 / HOURS;
/** The loss that is reported for any smaller one, which could be rounded to zero. */
const LEAST_LOSS = 1e-300;
const sum = list => list.reduce((all, one) => all + one, 0);
const upTo = count => Array.from({length: count}, (_, i) => i);
const evenSizes = (total, count) => upTo(count).map(i => Math.floor(total / count) + (i < total % count ? 1 : 0));

function cached(compute) {
  const known = new Map();
  return (...inputs) => {
    const key = inputs.join(' ');
    if (!known.has(key)) known.set(key, compute(...inputs));
    return known.get(key);
  };
}

// ---- Probability ----

function choose(n, r) {
  if (r < 0 || r > n) return 0;
  let ways = 1;
  for (let i = 1; i <= r; i++) ways = ways * (n - r + i) / i;
  return ways;
}
const factorial = n => n < 2 ? 1 : n * factorial(n - 1);
const atLeastOnce = (p, trials) => p >= 1 ? 1 : -Math.expm1(trials * Math.log1p(-p));
const binomial = (n, events, p) => events < 0 || events > n ? 0 : choose(n, events) * p ** events * (events === n ? 1 : Math.exp((n - events) * Math.log1p(-p)));
const withinAYear = rate => -Math.expm1(-rate);
const ninesOf = rate => -Math.log10(withinAYear(rate));

// ---- Codes. Losses are counted per family of equivalent shards. ----

function redundancy({label, k, families, localGroups, globalParities, repairReads}) {
  const n = sum(families), free = family => family < localGroups ? 1 : 0;
  const deficit = lost => Math.max(0, sum(lost.map((count, f) => Math.max(0, count - free(f)))) - globalParities);
  /** Returns, for each number of further losses, how many sets of that size are fatal. */
  const fatalSets = cached(lost => {
    let ways = [[1]]; // by further losses, then by global parities needed
    families.forEach((size, f) => {
      const next = [];
      ways.forEach((row, used) => row.forEach((count, needed) => {
        for (let here = 0; here <= size - lost[f]; here++) {
          const to = next[used + here] ??= [], at = needed + Math.max(0, lost[f] + here - free(f));
          to[at] = (to[at] ?? 0) + count * choose(size - lost[f], here);
        }
      }));
      ways = next;
    });
    return ways.map(row => sum(row.slice(globalParities + 1)));
  });
  const remaining = lost => deficit(lost) ? -deficit(lost) : fatalSets(lost).findIndex(sets => sets > 0) - 1;
  const nothingLost = families.map(() => 0);
  return {label, k, n, families, localGroups, repairReads, nothingLost, fatalSets, remaining, overhead: n / k,
    tolerance: remaining(nothingLost), decodable: lost => deficit(lost) === 0,
    familyOf: families.flatMap((size, f) => upTo(size).map(() => f))};
}

const rs = cached((k, m) => redundancy({label: k === 1 ? `${1 + m}x` : `RS(${k},${m})`, k, families: [k + m],
  localGroups: 0, globalParities: m, repairReads: k}));

const clay = cached((k, m) => ({...rs(k, m), label: `Clay(${k},${m})`, repairReads: (k + m - 1) / m}));

const hitchhiker = cached((k, m) => {
  const halvesToRepairAll = outside => sum(evenSizes(k - outside, m - 1).map(size => size * (k + size))) + outside * (k + outside + m - 2) + m * 2 * k;
  return {...rs(k, m), label: `Hitchhiker(${k},${m})`, repairReads: Math.min(...upTo(k).map(halvesToRepairAll)) / (2 * (k + m))};
});

const lrc = cached((k, l, g, coversGlobal) => {
  const size = k / l + 1 + (coversGlobal ? g / l : 0);
  return redundancy({label: `${coversGlobal ? 'AZ-' : ''}LRC(${k},${l},${g})`, k, localGroups: l, globalParities: g,
    families: [...upTo(l).map(() => size), ...!coversGlobal && g ? [g] : []], repairReads: size - 1});
});

/** Returns the probability that a stripe cannot be decoded, if each shard that is not lost is missing with p. */
function undecodable(code, lost, p) {
  if (!code.decodable(lost) || p >= 1) return 1;
  const alive = code.n - sum(lost);
  return Math.min(1, sum(code.fatalSets(lost).map((sets, more) => sets * p ** more * Math.exp((alive - more) * Math.log1p(-p)))));
}

// ---- The exact chain ----

/** Returns the yearly loss of a stripe: 1 / (mean time from a complete stripe to an undecodable one). */
function exactLoss(code, l, repairTime, isSerial = false) {
  if (l === 0) return 0;
  if (code.families.length > 1) return eliminate(code, l, 1 / repairTime, isSerial);
  let years = 0, last = 0;
  for (let i = 0; i <= code.tolerance; i++) {
    last = (1 + (isSerial ? Math.min(i, 1) : i) / repairTime * last) / ((code.n - i) * l);
    years += last;
  }
  return Math.max(LEAST_LOSS, 1 / years);
}

/** Returns the rates between the states, and from each to the loss. A state is the losses per family, with the local groups sorted. */
function transitions(code, l, repairs, isSerial) {
  const states = [code.nothingLost], index = new Map([[code.nothingLost.join(), 0]]), rate = [], lost = [];
  const indexOf = (state, family, change) => {
    const changed = state.map((count, f) => f === family ? count + change : count);
    const next = [...changed.slice(0, code.localGroups).sort((a, b) => b - a), ...changed.slice(code.localGroups)];
    if (!code.decodable(next)) return -1;
    if (!index.has(next.join())) index.set(next.join(), states.push(next) - 1);
    return index.get(next.join());
  };
  for (let s = 0; s < states.length; s++) {
    const state = states[s], row = rate[s] = [];
    const add = (to, perYear) => to < 0 ? lost[s] += perYear : row[to] = (row[to] ?? 0) + perYear;
    lost[s] = 0;
    code.families.forEach((size, f) => {
      if (state[f] < size) add(indexOf(state, f, 1), (size - state[f]) * l);
      if (state[f] > 0) add(indexOf(state, f, -1), repairs * state[f] / (isSerial ? sum(state) : 1));
    });
  }
  return {states, rate, lost};
}

/** State elimination, which needs no subtraction. */
function eliminate(code, l, repairs, isSerial) {
  const {states, rate, lost} = transitions(code, l, repairs, isSerial);
  const dense = rate.map(row => Float64Array.from(states, (_, t) => row[t] ?? 0)), years = states.map(() => 1);
  for (let s = states.length - 1; s > 0; s--) {
    const out = lost[s] + sum(dense[s].subarray(0, s));
    for (let u = 0; u < s; u++) {
      const share = dense[u][s] / out;
      if (share === 0) continue;
      for (let t = 0; t < s; t++) if (t !== u) dense[u][t] += share * dense[s][t];
      lost[u] += share * lost[s];
      years[u] += share * years[s];
    }
  }
  return lost[0] / years[0];
}

/** Returns the constant rate that loses a complete stripe within a year as probably as the chain does. See FirstYearChain. */
function firstYearLoss(code, l, repairTime, isSerial = false) {
  if (l === 0) return 0;
  const {rate, lost} = transitions(code, l, 1 / repairTime, isSerial), last = lost.length;
  const moves = rate.flatMap((row, from) => [...row.map((perYear, to) => [from, to, perYear]).filter(Boolean), [from, last, lost[from]]]);
  const leaving = [...rate.map((row, s) => sum(row) + lost[s]), 0], jumps = Math.max(...leaving), slices = Math.ceil(jumps / 100), mean = jumps / slices;
  let shares = leaving.map((_, s) => s ? 0 : 1), loss = 0;
  for (let slice = 0; slice < slices && loss < 1000; slice++) {
    const atEnd = leaving.map(() => 0);
    for (let count = 1, weight = Math.exp(-mean); count < mean + 10 * Math.sqrt(mean) + 30 + 2 * (code.tolerance + 1) / slices; weight *= mean / count++) {
      shares.forEach((share, s) => atEnd[s] += weight * share);
      const next = shares.map((share, s) => share * (1 - leaving[s] / jumps));
      for (const [from, to, perYear] of moves) next[to] += shares[from] * perYear / jumps;
      shares = next;
    }
    const alive = sum(atEnd.slice(0, last));
    loss += Math.log1p(atEnd[last] / alive);
    shares = atEnd.map((share, s) => s === last ? 0 : share / alive);
  }
  return Math.max(LEAST_LOSS, loss);
}

const closedForm = (code, l, repairTime) => Math.max(LEAST_LOSS,
  upTo(code.tolerance).reduce(term => term * l * repairTime, (code.tolerance + 1) * code.fatalSets(code.nothingLost)[code.tolerance + 1] * l));

// ---- From one stripe to its group. Failed drives strike all stripes, but bad shards (corrupt or unreadable) single ones. ----

function ofAnyStripe(lossOfOne, occasions, stripes) {
  const chance = Math.min(1, lossOfOne / occasions);
  return lossOfOne * (chance > 0 ? atLeastOnce(chance, stripes) / chance : stripes);
}

/** Returns how often per year a group loses data, from the loss of one of its stripes. */
function groupLoss({n, tolerance: t}, kind, loss, isSerial, stripes) {
  if (loss === 0 || kind.badWithin(0) === 0) return loss;
  const missing = kind.failedWithin(0), lastIsDisk = kind.disks / kind.l, earlierIsDisk = missing / (missing + kind.badWithin(0));
  const lossWith = disks => loss * (lastIsDisk * binomial(t, disks - 1, earlierIsDisk) + (1 - lastIsDisk) * binomial(t, disks, earlierIsDisk));
  const occasions = earlier => n * kind.disks * binomial(n - 1, earlier, missing / (1 + missing)) * (isSerial ? factorial(earlier) : 1);
  return stripes * lossWith(0) + lossWith(t + 1) + sum(upTo(t).map(earlier => ofAnyStripe(lossWith(earlier + 1), occasions(earlier), stripes)));
}

/** A group that has lost several shards at once, and loses data with `fatal` of the `alive` others. */
function weakened(alive, fatal, bad, failedTogether) {
  const failed = upTo(fatal + 1).map(failedTogether), occasions = failed.map((p, disks) => Math.min(1, choose(alive, disks) * p));
  const parts = failed.map((p, disks) => choose(fatal, disks) * bad ** (fatal - disks) * p), lossOfOneSet = sum(parts);
  const lossOfAny = lossOfOne => stripes => lossOfOneSet === 0 ? atLeastOnce(lossOfOne, bad ? stripes : 1)
    : Math.min(1, sum(parts.map((part, disks) => ofAnyStripe(part / lossOfOneSet * lossOfOne, occasions[disks], disks < fatal ? stripes : 1))));
  return {lossOfOneSet, lossOfAny};
}

// ---- AZs. A layout lists the shards per family for each AZ. ----

function evenLayout(code, azCount) {
  const sizes = evenSizes(code.n, azCount);
  if (code.families.length > 1 && code.families.join() === sizes.join()) {
    return sizes.map((size, az) => code.families.map((_, f) => f === az ? size : 0));
  }
  const azs = sizes.map(() => [...code.nothingLost]), dealt = sizes.map(() => 0);
  for (const family of code.familyOf) {
    let best = -1;
    sizes.forEach((size, az) => {
      if (dealt[az] < size && (best < 0 || dealt[az] * sizes[best] < dealt[best] * size)) best = az;
    });
    dealt[best]++;
    azs[best][family]++;
  }
  return azs;
}
const together = (code, azs) => code.families.map((_, f) => sum(azs.map(az => az[f])));
const remainingAfterAz = (code, layout) => Math.min(...layout.map(code.remaining));

/** Returns the probability that so many given drives are missing together before a destroyed AZ is repaired. */
function failedTogether(disks, kind, a) {
  const anyOrder = Math.min(1, kind.failedWithin(a.azRepair)) ** disks;
  if (a.noPriority) return anyOrder;
  let chance = 0, others = 1, sets = 1;
  for (let before = disks; before >= 0; before--) {
    chance += sets * kind.failedWithin(0) ** before * others;
    others *= (disks - before + 1) * kind.disks * (before <= 1 ? a.azRepair : a.urgent / (before - 1));
    sets = sets * before / (disks - before + 1);
  }
  return chance < anyOrder ? chance : anyOrder;
}

/** Returns the probability that a group loses data before a destroyed AZ is repaired, as a function of its stripes. */
function fatalBeforeRepaired(code, lost, kind, a) {
  const anyOrder = undecodable(code, lost, withinAYear(kind.l * (a.azRepair + kind.repairTime))), fatal = code.remaining(lost) + 1;
  if (fatal <= 0) return () => 1;
  const group = weakened(code.n - sum(lost), fatal, Math.min(1, kind.badWithin(a.azRepair)), disks => failedTogether(disks, kind, a));
  return group.lossOfAny(a.noPriority ? anyOrder : Math.min(anyOrder, code.fatalSets(lost)[fatal] * group.lossOfOneSet));
}

function twoAzsPerYear(code, layout, a) {
  const survived = layout.filter(code.decodable);
  const pairs = sum(survived.map((one, i) => survived.filter((other, j) => i !== j && !code.decodable(together(code, [one, other]))).length));
  return pairs * a.azLossRate * withinAYear(a.azLossRate * a.azRepair);
}

/** Returns the probability that exactly j of the n nodes of a group are among the lost ones. */
function hypergeometric(n, j, {nodes, lostNodes}) {
  let p = choose(n, j);
  for (let i = 0; i < j; i++) p *= (lostNodes - i) / (nodes - i);
  for (let i = 0; i < n - j; i++) p *= (nodes - lostNodes - i) / (nodes - j - i);
  return p;
}

/** Returns the probability that a group loses data with many random nodes or before their repair, as a function of its stripes. */
function lostWithNodes(code, kind, a) {
  const failed = Math.min(1, kind.failedWithin(kind.rebuild)), bad = Math.min(1, kind.badWithin(kind.rebuild));
  const byDead = code.fatalSets(code.nothingLost).slice(0, a.lostNodes + 1).map((fatalSets, dead) => {
    const alive = code.n - dead, fatal = Math.max(1, code.tolerance + 1 - dead), atOnce = fatalSets / choose(code.n, dead);
    const p = hypergeometric(code.n, dead, a);
    if (dead === 0 || alive < code.k) return () => p * atOnce;
    const later = weakened(alive, fatal, bad, disks => failed ** disks).lossOfAny(lacking(alive - fatal + 1, alive, failed + bad));
    const bySecondEvent = a.events * kind.rebuild * sum(upTo(Math.min(alive, a.lostNodes) + 1).slice(fatal).map(j => hypergeometric(alive, j, a)));
    return stripes => p * (atOnce + (1 - atOnce) * (later(stripes) + bySecondEvent));
  });
  return stripes => sum(byDead.map(loss => loss(stripes)));
}

// ---- Claims. The assumptions `a` are the options of the command, in camel case. ----

const rebuildTime = (code, a) => SECOND * (a.singleSpare ? a.disk / a.singleSpare : a.disk * (1 + code.repairReads) / (a.peers * a.bw));
const timeToRepair = (code, a) => a.repair ?? a.detect + a.queue + rebuildTime(code, a);
const groupsHolding = (stripes, groups) => stripes === 1 ? 1 : groups * atLeastOnce(1 / groups, stripes);
const unreadable = a => a.readErrors * 8 * a.shard;
/** Returns the model for the nines. With repairs of more than two weeks, a year is too short for the rate of the long run. */
const yearModel = (code, a) => timeToRepair(code, a) > 14 * DAY + SECOND / 2 ? firstYearLoss : exactLoss;
const independentLoss = (code, a) => yearModel(code, a)(code, a.afr, timeToRepair(code, a));

/** Returns the kinds of stripes, each with its share, the loss rate of its shards and their mean time to repair. */
function strata(code, a) {
  const {batch, corruption} = a, rebuild = timeToRepair(code, a);
  const kinds = batch ? [[batch.share, batch.times], [1 - batch.share, (1 - batch.share * batch.times) / (1 - batch.share)]] : [[1, 1]];
  const badWithin = years => corruption * (a.scrub / 2 + a.corruptionRepair + years) + unreadable(a);
  return kinds.map(([share, times]) => {
    const disks = a.afr * times, l = disks + corruption, failedWithin = years => disks * (rebuild + years);
    return {share, disks, l, rebuild, failedWithin, badWithin, repairTime: l && badWithin(0) ? (failedWithin(0) + badWithin(0)) / l : rebuild};
  });
}

function claim(code, a) {
  const isSerial = a.repairOrder === 'serial', layout = evenLayout(code, a.az), all = strata(code, a);
  const by = model => kind => model(code, kind.l, kind.repairTime, isSerial), lossOf = by(yearModel(code, a));
  const over = changed => sum(strata(code, {...a, ...changed}).map(kind => kind.share * lossOf(kind)));
  /** Takes a function of a group's stripes for each kind, and returns their mean. */
  const mean = losses => stripes => sum(all.map((kind, i) => kind.share * losses[i](stripes)));
  const [inTheYear, inTheLongRun] = [lossOf, by(exactLoss)].map(model => mean(all.map(model).map((loss, i) => stripes => groupLoss(code, all[i], loss, isSerial, stripes))));
  const fatal = layout.map(lost => mean(all.map(kind => fatalBeforeRepaired(code, lost, kind, a))));
  const withNodes = a.lostNodes ? mean(all.map(kind => lostWithNodes(code, kind, a))) : () => 0;
  const oneAz = (groups, each) => a.azLossRate * sum(fatal.map(p => atLeastOnce(p(each), groups)));
  const mass = (groups, each) => a.events * atLeastOnce(withNodes(each), groups);
  const devices = over({}), twoAzs = twoAzsPerYear(code, layout, a);
  const lossOfAny = (stripes, allGroups, ofGroup = inTheLongRun) => {
    const groups = groupsHolding(stripes, allGroups), each = stripes / groups;
    return groups * (ofGroup(each) + a.floor) + oneAz(groups, each) + twoAzs + mass(groups, each);
  };
  let loss = devices;
  const waterfall = [
    ['independent failures', true, independentLoss(code, a)],
    ['one repair at a time', isSerial, over({batch: null, corruption: 0, readErrors: 0})],
    ['bad batches', !!a.batch, over({corruption: 0, readErrors: 0})],
    ['silent corruption', a.corruption > 0, over({readErrors: 0})],
    ['read errors', a.readErrors > 0, devices],
    ['one AZ destroyed', a.azLossRate > 0, loss += oneAz(1, 1)],
    ['two AZs destroyed', a.azLossRate > 0, loss += twoAzs],
    ['many nodes lost at once', !!a.lostNodes, loss += mass(1, 1)],
    ['software and operators', a.floor > 0, loss += a.floor],
  ].map(([cause, counted, loss]) => ({cause, counted, loss}));
  const fleet = groups => {
    const perObject = lossOfAny(a.stripes, groups, inTheYear), events = lossOfAny(a.objects * a.stripes, groups);
    return {perObject, events, objectsPerEvent: events && a.objects * lossOfAny(a.stripes, groups) / events, objectsPerYear: a.objects * withinAYear(perObject)};
  };
  return {layout, waterfall, loss, fleet};
}

/** Returns the loss in an object's first year: a day in the code of uploads, the rest in the scheme, and the index. */
function firstYear(a) {
  const snapshotInterval = 600 * SECOND;
  const index = a.indexCopies && exactLoss(rs(1, a.indexCopies - 1), a.afr, timeToRepair(a.firstDay, a)) * snapshotInterval;
  return DAY * claim(a.firstDay, a).loss + (1 - DAY) * claim(a.scheme, a).loss + index;
}

// ---- Availability, as shares of the time down. ----

const inSeries = (one, other) => Math.min(1, one + (1 - one) * other);
const lacking = (needed, count, down) => undecodable(rs(needed, count - needed), [0], down);
const majority = count => Math.floor(count / 2) + 1;

function requestPath(a) {
  const code = a.scheme, azs = a.az, shared = a.shared * a.azUp, alone = shared === 1 ? 1 : (a.azUp - shared) / (1 - shared);
  const gateways = rs(1, a.gateways - 1), index = rs(majority(a.replicas), a.replicas - majority(a.replicas));
  const allOf = parts => {
    const layouts = parts.map(part => evenLayout(part, azs));
    return inSeries(shared, Math.min(1, sum(upTo(1 << azs).map(stopped => {
      const isStopped = (_, az) => stopped >> az & 1, count = upTo(azs).filter(isStopped).length;
      const down = parts.map((part, i) => undecodable(part, together(part, layouts[i].filter(isStopped)), a.nodeUp));
      return alone ** count * (1 - alone) ** (azs - count) * down.reduce(inSeries);
    }))));
  };
  return {
    buildingBlocks: [
      ['one AZ', a.azUp],
      [`all of ${azs} AZs (series)`, lacking(azs, azs, a.azUp)],
      [`any of ${azs} AZs (parallel)`, lacking(1, azs, a.azUp)],
      [`any of ${azs} AZs, shared cause`, inSeries(shared, lacking(1, azs, alone))],
      [`majority of ${azs} AZs`, lacking(majority(azs), azs, a.azUp)],
      [`majority of ${azs} AZs, shared cause`, inSeries(shared, lacking(majority(azs), azs, alone))],
      [`${code.k} of ${code.n} shards, nodes alone`, undecodable(code, code.nothingLost, a.nodeUp)]],
    chain: [
      ['network', a.networkUp],
      [`1 of ${a.gateways} gateways`, allOf([gateways])],
      [`${index.k} of ${a.replicas} index replicas`, allOf([index])],
      [`${code.k} of ${code.n} shards`, allOf([code])],
      ['whole read', inSeries(a.networkUp, allOf([gateways, index, code]))]],
  };
}

/** Returns the probabilities that two customers have 0, 1, ... cells in common. */
const sharing = (cells, each) => upTo(each + 1).map(common => choose(each, common) * choose(cells - each, each - common) / choose(cells, each));

// ---- Figures, as the commands print them. ----

const scientific = value => value === 0 ? '0' : value.toExponential(2).replace(/\.?0+e/, 'e').replace('e+', 'e');
function number(value) {
  if (value === 0 || value >= 1e6 || value < 1e-3) return scientific(value);
  if (value >= 100) return Math.round(value).toLocaleString('en');
  const text = value.toFixed(Math.max(0, 2 - Math.floor(Math.log10(value))));
  return text.includes('.') ? text.replace(/\.?0+$/, '') : text;
}
/** Rounded down, so that a claim never promises more than was computed. */
const tenths = nines => Number.isFinite(nines) ? (Math.floor(Math.max(nines, 0) * 10 + 1e-9) / 10).toFixed(1) : 'unlimited';
const ninesText = rate => tenths(ninesOf(rate));
const percent = share => number(share * 100) + '%';
function duration(years) {
  const hours = +(years * HOURS).toPrecision(12);
  return hours < 1 / 60 ? number(hours * 3600) + ' s' : hours < 1 ? number(hours * 60) + ' min' : hours < 72 ? number(hours) + ' h'
    : hours < HOURS ? number(hours / 24) + ' d' : number(years) + ' y';
}
const downtime = down => down < SECOND / 1000 ? 'under 1 ms' : duration(down);
const yearsBetween = rate => rate > 1 ? duration(1 / rate) : number(1 / rate) + ' years';
function bytes(count) {
  const unit = Math.min(6, Math.max(0, Math.floor(Math.log10(count / .9995) / 3)));
  return number(count / 1000 ** unit) + ' ' + ['B', 'kB', 'MB', 'GB', 'TB', 'PB', 'EB'][unit];
}
