import {link} from './address.js';
import {admin, may} from './api.js';
import {Loaded, Meter, Source, State, Table, html, useData} from './components.js';
import {ago, bytes, count, millis, number, percent, sentence, span, time} from './format.js';
import {SlowRequests} from './slow-requests.js';

/** The state of the store, and what to do first. It says the same as the command 'ninebark status'. */
export default function Overview({path}) {
  return path[0] === 'slow' ? html`<${SlowRequests} />` : html`<${Now} />`;
}

function Now() {
  const status = useData(() => admin('/status'), [], 5);
  const durability = useData(() => admin('/durability/live'), [], 60);
  const requests = useData(() => admin('/status/requests'), [], 10);
  return html`<${Loaded} from=${status}>${now => html`
    <${Headline} status=${now} />
    <${Requests} periods=${requests.data ?? []} />
    <div class="grid">
      <div class="column">
        <${Durability} status=${now} live=${durability} />
        ${!now.hasLocalDisks && html`<${Azs} status=${now} />`}
        <${Work} status=${now} />
      </div>
      <${Capacity} status=${now} />
    </div>`}<//>`;
}

export function Headline({status}) {
  const [first, ...rest] = status.findings;
  const isFirstAbove = first && status.headline.endsWith(first.what);
  const listed = isFirstAbove ? rest : status.findings;
  return html`<section class=${`notice ${status.health} stack`}>
    <h1>${status.headline}</h1>
    ${isFirstAbove && html`<p><${Remedy} text=${first.remedy} /></p>`}
    ${listed.length > 0 && html`<ul class="findings">${listed.map((finding, index) => html`<li class=${finding.level}>
      <${State} level=${finding.level === 'ok' ? 'none' : finding.level}><span>${sentence(finding.what)} ${finding.remedy !== listed[index + 1]?.remedy && html`<${Remedy} text=${finding.remedy} />`}</span><//>
    </li>`)}</ul>`}
  </section>`;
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
      <span class="quiet">full height: ${count(most, 'request')} per minute</span></div>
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
  const {space, forecast} = status;
  const {usableBytes, usableBytesWhenHealthy} = status.classes.find(one => one.names.includes('STANDARD'));
  const [used, size] = space ? [space.usedBytes, space.sizeBytes] : [status.usedBytes, status.capacityBytes];
  return html`<section class="panel"><h2>Disk space</h2>
    <p class="figure"><${To} page="cluster">${bytes(used)}<//> <small>of ${bytes(size)} used (${percent(used, size).toFixed(1)} %)</small></p>
    <${Meter} label="Used disk space" part=${used} whole=${size} />
    ${space && html`<${SpaceParts} space=${space} />`}
    <p class="quiet">About ${bytes(usableBytes)} are usable for more objects${usableBytesWhenHealthy > usableBytes && `, and ${bytes(usableBytesWhenHealthy)} once all disks work again`}.</p>
    ${forecast && html`<p><${State} level="warning">Full in ${span((new Date(forecast.fullAt) - Date.now()) / 1000)}, if usage keeps growing at the rate measured since ${time(forecast.since)}.<//></p>`}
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
    <p class="quiet">${bytes(space.availableBytes)} are available, of which uploads leave ${bytes(space.keptFreeBytes)} free.${withheld > 0 && ` The file systems withhold ${bytes(withheld)}.`} ${space.notes.join(' ')}</p>`;
}

/** Returns the names of storage classes that are stored alike. */
export const namesOf = ({names}) => (names.length > 3 ? `${names[0]} and ${names.length - 1} more` : names.join(', '));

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
  return html`<section class="panel"><h2>Storage classes</h2>
    <${Table} caption="Storage classes" rows=${local.filter(one => one.names.length > 0)} columns=${[
      {name: 'class', of: namesOf},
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
    <p class="quiet">N nines mean that a stripe is lost within a year with a probability of 1 in 10^N.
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
      <dt>verified</dt><dd>${work.oldestUnverified ? `all data was read within ${ago(work.oldestUnverified).replace(' ago', '')}` : 'not completely yet'}</dd>
      <dt>rebalancing</dt><dd><${To} page="cluster">${work.movingGroups ? `${count(work.movingGroups, 'placement group')} moving` : 'idle'}<//></dd>
      <dt>lifecycle</dt><dd><${To} page="lifecycle">${work.lifecycleOverdueSeconds > 3600 ? 'late' : 'on time'}<//></dd>
      <dt>workers</dt><dd>${workers.length} running; ${failing.length ? count(failing.length, 'is failing', 'are failing') : 'none is failing'}
        ${failing.map(([name, {failure}]) => html`<p><${State} level="warning"><strong>${name}</strong> has failed for ${span(failure.seconds)}, and is retried: ${failure.reason}<//></p>`)}</dd>
    </dl>
    <${Source} command="disk scrub status" metrics=${['repair_queue', 'scrub_oldest_verification_timestamp_seconds']} />
  </section>`;
}
