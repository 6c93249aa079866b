import {link} from './address.js';
import {admin, may} from './api.js';
import {Loaded, Meter, Source, State, Table, html, useData} from './components.js';
import {diskName, errorsOf, naturalOrder, readDisks, serial, stateOf} from './disks.js';
import {ago, bytes, count, millis, number, percent, sentence, span, time} from './format.js';
import {SlowRequests} from './slow-requests.js';

/** Larger stores have their other disks on the page Disks. */
const MAX_LISTED_DISKS = 24;
const MAX_ALIKE_FINDINGS = 5;
const MAX_LISTED_ALERTS = 5;

/** The answers to an owner's questions, and below them the figures for engineers. It says the same as 'ninebark status'. */
export default function Overview({path}) {
  return path[0] === 'slow' ? html`<${SlowRequests} />` : html`<${Now} />`;
}

function Now() {
  const state = useData(readDisks, [], 5);
  const backup = useData(() => admin('/backup'), [], 10);
  const alerts = useData(() => admin('/alerts'), [], 10);
  const durability = useData(() => admin('/durability/live'), [], 60);
  const requests = useData(() => admin('/status/requests'), [], 10);
  return html`<${Loaded} from=${state}>${({status: now, disks}) => html`
    <${Headline} status=${{...now, findings: now.findings.filter(one => one.level !== 'ok')}} />
    <div class="answers">
      <${Safety} status=${now} />
      <${Room} status=${now} />
      <${Outlook} status=${now} />
      <${DriveInNeed} disks=${disks} isLocal=${now.hasLocalDisks} />
      <${BackupState} from=${backup} />
    </div>
    <${Drives} disks=${disks} isLocal=${now.hasLocalDisks} />
    <div class="grid two">
      <section class="panel"><div class="head"><h2>Recent alerts</h2><a href=${link('alerts')}>All alerts</a></div>
        <${Loaded} from=${alerts}>${({receivers, recent}) => html`<${RecentAlerts} receivers=${receivers} recent=${recent.slice(0, MAX_LISTED_ALERTS)} />`}<//></section>
      ${now.findings.some(one => one.level === 'ok') && html`<section class="panel"><h2>Good to know</h2>
        <${Findings} listed=${now.findings.filter(one => one.level === 'ok')} /></section>`}
    </div>
    <h2 class="below">Details</h2>
    <div class="grid">
      <div class="column">
        <${Durability} status=${now} live=${durability} />
        ${!now.hasLocalDisks && html`<${Azs} status=${now} />`}
        <${Work} status=${now} />
      </div>
      <${Capacity} status=${now} />
    </div>
    <${Requests} periods=${requests.data ?? []} />`}<//>`;
}

/** One of the owner's questions, with a short answer and its basis. */
function Answer({question, level, answer, meter, children}) {
  return html`<section class=${`panel ${level ?? ''}`}><h2>${question}</h2>
    <p class="figure">${level ? html`<${State} level=${level}>${answer}<//>` : answer}</p>${meter}<small>${children}</small></section>`;
}

const standardOf = status => status.classes.find(one => one.names.includes('STANDARD'));

function Safety({status}) {
  const {tolerance, disks, refusal} = standardOf(status);
  const {remainingRedundancy: now, usualRedundancy: usual} = tolerance ?? {};
  const {lostStripes, oldestUnverified} = status.work;
  const left = `${now > 0 ? count(now, 'more drive') : 'No further drive'} may fail now`;
  const [level, answer, basis] = lostStripes > 0 ? ['critical', 'No, some is lost', 'Too many drives have failed for some objects.']
    : status.index.error || !tolerance ? ['critical', 'Not known', sentence(refusal ?? 'the index does not respond')]
    : now < 0 ? ['critical', 'Some may be unreadable', 'Too many drives are missing.']
    : status.health === 'critical' ? ['critical', 'Act now', `See the problem above. ${left}.`]
    : usual === 0 ? ['warning', 'No drive may fail', 'Damaged blocks are repaired, but a failed drive loses data.']
    : now < usual ? ['warning', now > 0 ? 'Yes, for now' : 'At risk', `${left}, instead of ${usual}.`]
    : ['ok', 'Yes', `Any ${usual} of the ${disks} drives may fail.${
      oldestUnverified ? ` All data was written or scrubbed in the last ${span(Math.max(1, (new Date(status.at) - new Date(oldestUnverified)) / 1000))}.` : ''}`];
  return html`<${Answer} question="Is my data safe?" level=${level} answer=${answer}>${basis}<//>`;
}

function Room({status}) {
  const {usableBytes, usableBytesWhenHealthy} = standardOf(status);
  const stored = status.space?.parts.filter(part => ['objects', 'old versions'].includes(part.name)).reduce((sum, part) => sum + part.bytes, 0);
  return html`<${Answer} question="How much more fits?" answer=${`About ${bytes(usableBytes)}`}
      meter=${stored !== undefined && html`<${Meter} label="Share of the usable space that is used" part=${stored} whole=${stored + usableBytes} />`}>
    ${stored !== undefined && `You have stored ${bytes(stored)}. `}Parity is already deducted.${
      usableBytesWhenHealthy > usableBytes && ` ${bytes(usableBytesWhenHealthy)} fit once all drives work again.`}<//>`;
}

const SOON_MILLIS = 30 * 86400e3;

function Outlook({status: {outlook, forecast, at}}) {
  const isSoon = outlook.isFull || (forecast && new Date(forecast.fullAt) - new Date(at) < SOON_MILLIS);
  return html`<${Answer} question="When will it be full?" level=${isSoon ? 'warning' : undefined} answer=${sentence(outlook.when).slice(0, -1)}>${outlook.basis}.<//>`;
}

const URGENCY = ['critical', 'warning', 'none', 'ok'];
const byUrgency = disks => disks.toSorted((one, other) => URGENCY.indexOf(stateOf(one)[0]) - URGENCY.indexOf(stateOf(other)[0]));

function DriveInNeed({disks, isLocal}) {
  const [first, ...others] = byUrgency(disks).filter(disk => (disk.isNodeDown && !disk.isInMaintenance) || ['critical', 'warning'].includes(stateOf(disk)[0]));
  if (!first) return html`<${Answer} question="Which drive needs me?" level="ok" answer="None">No drive has failed or keeps having errors.<//>`;
  const [level, words] = stateOf(first);
  return html`<${Answer} question="Which drive needs me?" level=${first.isNodeDown ? 'warning' : level} answer=${first.isNodeDown ? `Machine ${first.node}` : diskName(first, isLocal)}>
    ${sentence(words)} ${others.length > 0 && `${count(others.length, 'other disk is', 'other disks are')} affected too. `}<a href=${link('cluster')}>Show the drives</a><//>`;
}

function BackupState({from: {data, error}}) {
  const backup = data?.backup;
  const until = backup?.completeUntil && `It has all changes until ${ago(backup.completeUntil)}`;
  const [level, answer, basis] = !data ? ['none', error ? 'Not known' : '…', error?.message]
    : !backup ? ['warning', 'There is none', 'Parity does not help against fire or theft.']
    : backup.problems.length > 0 ? ['warning', 'No', `It ${backup.problems[0].what}.`]
    : !until ? ['warning', 'Not yet', 'Its first copy is being made.']
    : ['ok', 'Yes', `${until}, and ${backup.checked ? `passed its check ${ago(backup.checked)}` : 'has not been checked yet'}.`];
  return html`<${Answer} question="Is my backup current?" level=${level} answer=${answer}>${basis} ${
    data && level !== 'ok' && html`<a href=${link('backup')}>${backup ? 'Show the backup' : 'Set one up'}</a>`}<//>`;
}

function Drives({disks, isLocal}) {
  const byMachine = isLocal ? disks : disks.toSorted((one, other) => naturalOrder(one.node, other.node));
  const listed = disks.length > MAX_LISTED_DISKS ? byUrgency(byMachine).slice(0, MAX_LISTED_DISKS) : byMachine;
  const errors = (name, field) => ({name, number: true, wide: true, of: disk => (disk.errors?.[field] ? html`<strong>${number(disk.errors[field])}</strong>` : disk.errors ? '0' : '–')});
  return html`<section class="panel drives"><div class="head"><h2>Drives</h2>
      <a href=${link('cluster')}>${listed.length < disks.length ? `All ${number(disks.length)} disks` : 'Manage the drives'}</a></div>
    <${Table} caption="Drives" rows=${listed.map(disk => ({...disk, key: disk.disk}))} columns=${[
      {name: 'disk', of: disk => html`<code>${diskName(disk, isLocal)}</code>`},
      {name: 'state', of: disk => html`<${State} level=${stateOf(disk)[0]}>${stateOf(disk)[1]}<//>`},
      {name: 'device', wide: true, of: ({drive}) => [drive.device, serial(drive)].filter(Boolean).join(', ')},
      {name: 'used', number: true, wide: true, of: disk => (disk.state === 'offline' ? '–' : `${bytes(disk.usedBytes)} of ${bytes(disk.capacityBytes)}`)},
      errors('read errors', 'readCount'), errors('write errors', 'writeCount'), errors('checksum errors', 'checksumCount'),
      {name: 'errors', narrow: true, of: errorsOf},
    ]} /></section>`;
}

/** The last messages that the store has sent to its owner. */
export function RecentAlerts({receivers, recent}) {
  if (recent.length === 0) {
    return html`<p class="quiet">${receivers.length > 0 ? 'The store has not had to send any.' : 'The store has sent none, because alerts have no receiver yet.'}</p>`;
  }
  return html`<ul class="findings sent">${recent.map(one => html`<li>
    <${State} level=${one.level}><span class="quiet">${time(one.time)}</span> ${one.title.replace(/^Ninebark on .*?, /, '')}<//></li>`)}</ul>`;
}

export function Headline({status}) {
  const [first, ...rest] = status.findings;
  // The headline names the first finding, unless all is well.
  const isFirstAbove = first && status.health !== 'ok';
  const listed = isFirstAbove ? rest : status.findings;
  return html`<section class=${`notice ${status.health} stack`}>
    <h1>${status.headline}</h1>
    ${isFirstAbove && html`<p><${Remedy} text=${first.remedy} /></p>`}
    ${listed.length > 0 && html`<${Findings} listed=${listed} />`}
  </section>`;
}

/** Shows only the first few findings of a kind, because each of a thousand full disks has one. */
function Findings({listed: all}) {
  const listed = [...Map.groupBy(all, finding => finding.kind).values()].flatMap(alike => (alike.length <= MAX_ALIKE_FINDINGS ? alike
    : [...alike.slice(0, MAX_ALIKE_FINDINGS), {level: alike[0].level, what: `and ${number(alike.length - MAX_ALIKE_FINDINGS)} more of this kind`, remedy: 'ninebark status --details'}]));
  return html`<ul class="findings">${listed.map((finding, index) => html`<li class=${finding.level}>
    <${State} level=${finding.level === 'ok' ? 'none' : finding.level}><span>${sentence(finding.what)} ${finding.remedy !== listed[index + 1]?.remedy && html`<${Remedy} text=${finding.remedy} />`}</span><//>
  </li>`)}</ul>`;
}

/** The next step, which is a command or a sentence. */
function Remedy({text}) {
  return text.startsWith('ninebark ') ? html`<code>${text}</code>` : text && html`<strong>${sentence(text)}</strong>`;
}

/** A number that links to the page with its parts. */
const To = ({page, path, children}) => html`<a class="number-link" href=${link(page, path)}>${children}</a>`;

const MINUTES = 60;

/** The requests of this gateway in the last hour, minute by minute. */
function Requests({periods}) {
  const mayExplain = useData(() => may(['ninebark:ExplainAccess'])).data?.[0];
  const latency = value => (mayExplain ? html`<${To} page="overview" path=${['slow']}>${millis(value)}<//>` : millis(value));
  const thisMinute = Math.floor(Date.now() / 60000);
  const minutes = new Map(periods.map(one => [Math.floor(new Date(one.start) / 60000), one]));
  const most = Math.max(10, ...periods.map(one => one.requests));
  // The current minute is not over: its numbers would look like a fall.
  const last = minutes.get(thisMinute - 1);
  const failures = periods.reduce((sum, one) => sum + one.failures, 0);
  const bars = Array.from({length: MINUTES}, (_, index) => {
    const one = minutes.get(thisMinute - MINUTES + 1 + index);
    if (!one) return null;
    const height = (60 * one.requests) / most;
    const failed = (60 * one.failures) / most;
    return html`<g><title>${`${time(one.start)}: ${count(one.requests, 'request')}, ${number(one.failures)} failed`}</title>
      <rect class="served" x=${index * 10 + 1} y=${60 - height} width="8" height=${height} />
      ${failed > 0 && html`<rect class="failed" x=${index * 10 + 1} y=${60 - Math.max(2, failed)} width="8" height=${Math.max(2, failed)} />`}</g>`;
  });
  return html`<section class="panel"><div class="head"><h2>Requests to this gateway in the last hour</h2>
      <span class="quiet">Each bar is a minute, and the chart's top is ${count(most, 'request')}.</span></div>
    <div class="figures">
      <p><span class="figure">${last ? rate(last.requests / 60) : '0'}</span> per second</p>
      ${last && html`<p><span class="figure">${latency(last.medianMillis)}</span> to the first byte, median</p>
      <p><span class="figure">${latency(last.slowMillis)}</span> 99th percentile</p>`}
      <p><span class="figure">${number(failures)}</span> failed by server errors</p>
      <p><span class="figure">${bytes(last ? last.receivedBytes / 60 : 0)}/s</span> in</p>
      <p><span class="figure">${bytes(last ? last.sentBytes / 60 : 0)}/s</span> out</p>
    </div>
    <svg class="bars" viewBox="0 0 600 60" preserveAspectRatio="none" role="img"
      aria-label=${`${count(periods.reduce((sum, one) => sum + one.requests, 0), 'request')} in the last hour`}>${bars}</svg>
    <${Source} command="explain request" metrics=${['s3_first_byte_seconds', 'bucket_errors_total', 's3_received_bytes_total', 's3_sent_bytes_total']} />
  </section>`;
}

const rate = value => (value >= 10 ? number(Math.round(value)) : value.toFixed(1));

function Capacity({status}) {
  const {space} = status;
  const [used, size] = space ? [space.usedBytes, space.sizeBytes] : [status.usedBytes, status.capacityBytes];
  return html`<section class="panel"><h2>Raw space of the drives, with parity</h2>
    <p class="figure"><${To} page="cluster">${bytes(used)}<//> <small>of ${bytes(size)} used (${percent(used, size).toFixed(1)} %)</small></p>
    <${Meter} label="Used disk space" part=${used} whole=${size} />
    ${space && html`<${SpaceParts} space=${space} />`}
    <${Source} command="status" metrics=${['disk_used_bytes', 'disk_garbage_bytes']} />
  </section>`;
}

/** What takes the space that 'df' shows as used. */
function SpaceParts({space}) {
  const withheld = space.sizeBytes - space.usedBytes - space.availableBytes;
  return html`<${Table} caption="Parts of the used space" rows=${space.parts.filter((part, index) => part.bytes !== 0 || index === 0)} columns=${[
      {name: 'used by', of: part => html`${part.name} <small class="quiet">${part.note}</small>`},
      {name: 'size', number: true, of: part => (part.bytes < 0 ? '-' : '') + bytes(Math.abs(part.bytes))},
    ]} />
    <p class="quiet">${bytes(space.availableBytes)} of raw space are free. The store keeps ${bytes(space.keptFreeBytes)} of that for repairs and deletions, and the rest takes new objects with their parity.${withheld > 0 && ` The file systems withhold ${bytes(withheld)}.`} ${space.notes.join(' ')}</p>`;
}

/** Returns the names of storage classes that are stored alike, for one of so many rows of a table. */
export const namesOf = ({names}, rowCount) => (rowCount === 1 && names.length > 1 ? 'all data' : names.length > 3 ? `${names[0]}, and ${names.length - 1} classes that are stored like it` : names.join(', '));

/** Returns how much it matters that fewer drives may fail than usually. */
export const levelOf = ({remainingRedundancy, usualRedundancy, completeGroups, groups}) =>
  remainingRedundancy < Math.min(1, usualRedundancy) ? 'critical' : remainingRedundancy < usualRedundancy || completeGroups < groups ? 'warning' : 'ok';

const mayFail = ({remainingRedundancy: now, usualRedundancy: usual}) => `${now > 0 ? `any ${now}` : 'none'}${now < usual ? `, usually ${usual}` : ''}`;

const tenths = nines => nines === undefined ? '–' : (Math.floor(nines * 10) / 10).toFixed(1);

function Durability({status, live}) {
  const nines = new Map(live.data?.classes.map(one => [one.name, one]));
  const local = status.classes.map(one => ({...one, names: one.names.filter(name => !live.data?.remoteClasses.includes(name))}));
  const standard = nines.get('STANDARD');
  const settings = standard?.labSettings;
  // A rebuild moves the data of a drive: the lab calculates with the largest one, full.
  const megabytes = Math.ceil(Math.max(1, ...status.disks.map(disk => disk.capacityBytes)) / 1e6);
  const lab = settings && `lab#${settings}&disk=${megabytes}MB`;
  return html`<section class="panel"><h2>Durability</h2>
    <${Table} caption="Storage classes" rows=${local.filter(one => one.names.length > 0)} columns=${[
      {name: 'storage class', of: one => namesOf(one, status.classes.length)},
      {name: 'drives that may fail now', number: true, of: one => one.tolerance
        ? html`<${State} level=${levelOf(one.tolerance)}>
            <${To} page="cluster">${mayFail(one.tolerance)}<//><//>`
        : one.refusal},
      {name: 'nines', number: true, of: one => tenths(nines.get(one.names[0])?.nines)},
      {name: 'when healthy and full', number: true, of: one => tenths(nines.get(one.names[0])?.ninesWhenFull)},
    ]} />
    ${standard?.ninesWithAzLoss !== undefined && html`<p>These nines count failing drives. If availability zones can be destroyed too, STANDARD has <strong>${tenths(standard.ninesWithAzLoss)}</strong>. ${standard.adviceForAzLoss && sentence(standard.adviceForAzLoss)}</p>`}
    ${live.data?.remoteClasses.map(name => html`<p>${name} is a remote tier. It keeps one copy at its provider, so Ninebark calculates no nines for it.</p>`)}
    ${status.durability?.drives && html`<p class="quiet">${status.durability.drives.split('\n').map(sentence).join(' ')}</p>`}
    <p class="quiet">N nines mean that a given piece of data is lost within a year with a probability of 1 in 10^N.
      ${lab && html` <a href=${lab} target="_blank">Open these numbers in the durability lab</a>`}</p>
    <${Source} command="durability --live --explain" metrics=${['durability_nines', 'status_remaining_redundancy']} />
  </section>`;
}

function Azs({status}) {
  const disks = az => status.disks.filter(disk => disk.az === az);
  return html`<section class="panel"><h2>If an availability zone fails now</h2>
    <${Table} caption="Availability zones" rows=${status.azs} columns=${[
      {name: 'zone', of: one => one.az},
      {name: 'disks online', number: true, of: one => html`<${To} page="cluster">${disks(one.az).filter(disk => disk.state !== 'offline').length} of ${disks(one.az).length}<//>`},
      {name: 'reads', of: one => html`<${Consequence} text=${one.reads} />`},
      {name: 'writes', of: one => html`<${Consequence} text=${one.writes} />`},
    ]} />
    <${Source} command="status" metrics=${['status_az_may_fail', 'status_disk_state']} />
  </section>`;
}

function Consequence({text}) {
  return html`<${State} level=${text === 'continue' ? 'ok' : 'warning'}>${text}<//>`;
}

function Work({status: {work, disks}}) {
  const [begins] = disks.filter(disk => disk.givenUp).map(disk => disk.givenUp).sort();
  const waiting = Object.values(work.repairsByRemainingRedundancy).reduce((sum, one) => sum + one, 0);
  const workers = Object.entries(work.workers);
  const failing = workers.filter(([, {failure}]) => failure);
  return html`<section class="panel"><h2>Background work</h2>
    <dl class="facts">
      <dt>repair</dt><dd><${To} page="cluster">${waiting ? `${count(waiting, 'stripe')} waiting, the oldest was queued ${ago(work.oldestRepair)}` : begins ? `begins ${ago(begins)}, if an offline disk does not return` : disks.some(disk => disk.state === 'offline') ? 'none is running, and a disk is offline' : 'nothing to repair'}<//></dd>
      <dt>scrubbing</dt><dd>${work.oldestUnverified ? `all data was read within ${ago(work.oldestUnverified).replace(' ago', '')}` : 'not completely yet'}</dd>
      <dt>rebalancing</dt><dd><${To} page="cluster">${work.movingGroups ? `${count(work.movingGroups, 'part')} of the data moving` : 'idle'}<//></dd>
      <dt>lifecycle</dt><dd><${To} page="lifecycle">${work.lifecycleOverdueSeconds > 3600 ? 'late' : 'on time'}<//></dd>
      <dt>workers</dt><dd>${workers.length} running; ${failing.length ? count(failing.length, 'is failing', 'are failing') : 'none is failing'}
        ${failing.map(([name, {failure}]) => html`<p><${State} level="warning"><strong>${name}</strong> has failed for ${span(failure.seconds)}, and is retried: ${failure.reason}<//></p>`)}</dd>
    </dl>
    <${Source} command="disk scrub status" metrics=${['repair_queue', 'scrub_oldest_verification_timestamp_seconds']} />
  </section>`;
}
