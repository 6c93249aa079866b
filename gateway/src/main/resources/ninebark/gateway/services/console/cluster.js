import {admin, command, may} from './api.js';
import {Check, Confirm, Dialog, Field, Form, Loaded, Meter, Source, State, Table, attempt, html, toast, useData} from './components.js';
import {ReplaceLink, diskName, errorsOf, isEmpty, isReleased, meaning, naturalOrder, readDisks, serial, stateOf} from './disks.js';
import {ago, bytes, count, number, percent, span, time} from './format.js';
import {Headline, levelOf, namesOf} from './overview.js';
import {useRef, useState} from './preact.js';
import ReplaceDrive from './replace-drive.js';

const REFRESH_SECONDS = 2;
const MIN_OBSERVED_MILLIS = 10_000;

/** A cluster with more disks shows a line for each machine, and tiles only for a few disks that need attention. */
const MAX_TILES = 48;
const MAX_TILES_OF_MACHINE = 4;

/** The folder of a disk that a server without named drives has created itself. */
const OWN_FOLDER = /\/disks\/[^/]+\/disk-\d+$/;
const hasDrives = disks => disks.some(disk => disk.drive.folder && !OWN_FOLDER.test(disk.drive.folder));

/** The disks, in a cluster by zone and node, with their state, what their loss would mean, and the work that goes on. */
export default function Cluster({path: [view, id], query}) {
  return view === 'replace' ? html`<${ReplaceDrive} key=${id} id=${id} hasBegun=${'begun' in query} />` : html`<${AllDisks} />`;
}

function AllDisks() {
  const [dialog, setDialog] = useState();
  const rights = useData(() => may(['ninebark:ManageDisks'], ['ninebark:ManageBackgroundWork']));
  const [mayManage, mayWork] = rights.data ?? [];
  const state = useData(async () => {
    const [disks, scrub] = await Promise.all([readDisks(), admin('/scrub')]);
    return {...disks, scrub};
  }, [], REFRESH_SECONDS);
  const close = () => { setDialog(); state.reload(); };
  return html`<${Loaded} from=${state}>${({status, list, scrub, disks}) => html`
    <${Headline} status=${status} />
    <section class="stack">
      <div class="head"><h2>${status.hasLocalDisks ? 'Disks' : 'Disks by availability zone'}</h2>
        ${mayManage && html`<button onClick=${() => setDialog({add: true})}>${!status.hasLocalDisks ? 'Add disks' : hasDrives(disks) ? 'How to add a drive' : 'Add a disk'}</button>`}</div>
      ${status.hasLocalDisks
        ? html`<section class="panel" aria-label="Disks"><div class="disks">${disks.map(disk => html`<${Tile} key=${disk.disk} disk=${disk} onOpen=${setDialog} />`)}</div></section>`
        : html`<div class="zones">${status.azs.map(zone => html`<${Zone} key=${zone.az} zone=${zone} nodes=${status.nodes.filter(node => node.az === zone.az).sort((one, other) => naturalOrder(one.node, other.node))}
          disks=${disks} onOpen=${setDialog} />`)}</div>`}
      <${Source} command="disk list" metrics=${['disk_used_bytes', 'disk_capacity_bytes']} />
    </section>
    <div class="grid two">
      <${MayFail} classes=${status.classes} />
      <${Repair} repair=${scrub.repair} disks=${disks} />
      <${Scrub} scrub=${scrub} mayWork=${mayWork} onChange=${state.reload} />
      <${Rebalancing} list=${list} mayWork=${mayWork} onChange=${state.reload} />
      ${status.index.replicas.length > 0 && html`<${Replicas} replicas=${status.index.replicas} />`}
      ${status.links.length > 0 && html`<${Links} links=${status.links} />`}
      ${status.index.partitions.length > 0 && html`<${Partitions} partitions=${status.index.partitions} />`}
    </div>
    ${dialog?.add && html`<${Add} status=${status} hasDrives=${hasDrives(disks)} onClose=${close} />`}
    ${dialog?.disk && html`<${Disk} disk=${disks.find(disk => disk.disk === dialog.disk)} isLocal=${status.hasLocalDisks} mayManage=${mayManage} onChange=${state.reload} onClose=${close} />`}
    ${dialog?.node && html`<${Node} name=${dialog.node} onOpen=${setDialog} disks=${disks.filter(disk => disk.node === dialog.node)} mayManage=${mayManage} onChange=${state.reload} onClose=${close} />`}
  `}<//>`;
}

// The map

function Zone({zone, nodes, disks, onOpen}) {
  const goesOn = zone.reads === 'continue' && zone.writes === 'continue';
  const isDown = nodes.length > 0 && nodes.every(node => node.error);
  const isAway = isDown && nodes.every(node => node.maintenanceEnd);
  const byNode = Map.groupBy(disks, disk => disk.node);
  return html`<section class="panel zone" aria-label=${zone.az}>
    <h3>${zone.az}</h3>
    <p>${isAway ? html`<${State} level="none">the whole zone is offline for maintenance<//>`
      : isDown ? html`<${State} level="critical"><span>the whole zone is offline: ${nodes[0].error}</span><//>`
      : goesOn ? html`<${State} level="ok">if it fails now, reads and writes continue<//>`
      : html`<${State} level="warning"><span>if it fails now, reads ${zone.reads}, writes ${zone.writes}</span><//>`}</p>
    ${nodes.map(node => html`<${Machine} key=${node.node} node=${node} disks=${byNode.get(node.node) ?? []}
      isSummary=${disks.length > MAX_TILES} isZoneDown=${isDown} onOpen=${onOpen} />`)}
  </section>`;
}

function Machine({node, disks, isSummary, isZoneDown, onOpen}) {
  const isMissed = node.error && !node.maintenanceEnd && !isZoneDown;
  const conspicuous = disks.filter(disk => !disk.isNodeDown && stateOf(disk)[0] !== 'ok');
  const tiles = !isSummary ? disks : conspicuous.length > MAX_TILES_OF_MACHINE ? [] : conspicuous;
  const states = [...Map.groupBy(disks, disk => stateOf(disk).at(-1))].map(([words, alike]) => `${alike.length} ${words}`).join(', ');
  const level = ['critical', 'warning', 'none'].find(one => disks.some(disk => stateOf(disk)[0] === one)) ?? 'ok';
  const sum = field => disks.reduce((total, disk) => total + disk[field], 0);
  return html`<div class=${isSummary ? 'node summary' : 'node'}>
    <div class="head"><span><button class="link" onClick=${() => onOpen({node: node.node})}>${node.node}</button>${node.rack && html` <small>${node.rack}</small>`}</span>
      ${isMissed ? html`<${State} level="critical">offline<//>` : isSummary && html`<${State} level=${level}>${states}<//>`}</div>
    ${isMissed && html`<small>${node.error}</small>`}
    ${node.maintenanceEnd && html`<small>maintenance until ${time(node.maintenanceEnd)}</small>`}
    ${isSummary && !node.error && html`<${Meter} label=${`Used space of ${node.node}`} part=${sum('usedBytes')} whole=${sum('capacityBytes')} />`}
    ${tiles.length > 0 && html`<div class="disks">${tiles.map(disk => html`<${Tile} key=${disk.disk} disk=${disk} onOpen=${onOpen} />`)}</div>`}
  </div>`;
}

/** Returns the used share of a disk, such as '12 % of 7.3 TiB'. */
function fill({usedBytes, capacityBytes}) {
  if (!capacityBytes) return 'size unknown';
  const used = percent(usedBytes, capacityBytes);
  return `${used > 0 && used < 1 ? '< 1' : Math.round(used)} % of ${bytes(capacityBytes)}`;
}

/** A tile stands below the name of its machine, so it shows only the folder. */
function Tile({disk, onOpen}) {
  const [level, words] = stateOf(disk);
  return html`<button class=${`disk ${level}`} onClick=${() => onOpen({disk: disk.disk})}>
    <code>${diskName(disk, true)}</code>
    <${State} level=${level}>${words}<//>
    <${Meter} label="Used space" part=${disk.usedBytes} whole=${disk.capacityBytes} />
    <small>${fill(disk)}</small>
  </button>`;
}

// One disk

/** Returns the reasons for which the store would refuse commands for a disk or a node now; undefined until they are known. */
const useRefusals = select => useData(() => admin('/disks/refusals', select), [], REFRESH_SECONDS).data;

function Disk({disk, isLocal, mayManage, onChange, onClose}) {
  const [asked, ask] = useState();
  const select = {disk: disk?.disk};
  const refusals = useRefusals(select);
  if (!disk) return html`<${Dialog} title="Disk" onClose=${onClose}><p>This disk was removed.</p><//>`;
  const {drive, fault} = disk;
  const [level, words] = stateOf(disk);
  const [risk, sentence] = meaning(disk);
  const done = () => { ask(); onChange(); };
  const run = path => attempt(async () => { await command(path, select); await onChange(); });
  if (asked) return html`<${asked} select=${select} refusals=${refusals} name=${`disk ${diskName(disk, isLocal)}`} onClose=${done} />`;
  return html`<${Dialog} title=${`Disk ${diskName(disk, isLocal)}`} onClose=${onClose}>
    <p><${State} level=${level}><span>${words}${fault && disk.faultKind !== 'replaced' && `: ${fault}`}</span><//></p>
    <p class=${`notice ${risk}`}>${sentence}</p>
    ${disk.isNodeDown && !disk.isInMaintenance && html`<p>Its node ${disk.node} is offline, so there is no need to replace this drive. Start the node, or mark the whole node as failed.</p>`}
    ${disk.givenUp && html`<p>Unless this disk returns, the store begins to restore its data on other disks at ${time(disk.givenUp)}.</p>`}
    ${disk.draining && !isEmpty(disk) && html`<p>${disk.heldBytes ? `${bytes(disk.heldBytes)} still to move, until about ${time(disk.drained)}.` : 'Its data has moved. The last placement groups are being changed.'}</p>`}
    <dl class="facts">
      ${!isLocal && html`<dt>place</dt><dd>${disk.node}, ${disk.az}</dd>`}
      <dt>folder</dt><dd><code>${drive.folder || '–'}</code></dd>
      ${disk.disksOnDrive > 1 && html`<dt>shared drive</dt><dd>If its physical drive fails, ${disk.disksOnDrive} disks fail together.</dd>`}
      <dt>device</dt><dd>${drive.device || '–'}${serial(drive) && `, serial ${serial(drive)}`}, ${disk.deviceClass}</dd>
      <dt>used</dt><dd>${disk.capacityBytes ? `${bytes(disk.usedBytes)} of ${bytes(disk.capacityBytes)}` : 'unknown'}</dd>
      <dt>errors</dt><dd>${errorsOf(disk)}</dd>
    </dl>
    ${mayManage && refusals && !disk.isNodeDown && html`<div class="actions choices">
      ${(!disk.draining || isReleased(disk)) && html`<${ReplaceLink} disk=${disk} />`}
      ${(isLocal ? disk.givenUp : disk.state === 'offline' && !disk.failed) && html`<button onClick=${() => ask(() => Fail)}>Mark as failed</button>`}
      ${disk.draining ? html`<button onClick=${() => run('/disks/cancel')}>Keep this disk</button>` : html`<button onClick=${() => ask(() => Drain)}>Preview a drain</button>`}
      ${disk.errors && errorsOf(disk) !== 'none' && html`<button onClick=${() => run('/disks/clear')}>Clear the error counts</button>`}
      ${!refusals.remove && html`<button onClick=${() => ask(() => Remove)}>Remove</button>`}
    </div>`}
  <//>`;
}

/** The actions on all disks of a storage node. */
function Node({name, disks, mayManage, onOpen, onChange, onClose}) {
  const [asked, ask] = useState();
  const select = {node: name};
  const refusals = useRefusals(select);
  const isOffline = disks.length > 0 && disks.every(disk => disk.state === 'offline');
  const isDraining = disks.some(disk => disk.draining);
  if (asked) return html`<${asked} select=${select} refusals=${refusals} name=${`node ${name}`} onClose=${() => { ask(); onChange(); }} />`;
  return html`<${Dialog} title=${`Node ${name}`} onClose=${onClose}>
    <${Table} caption="Disks" rows=${disks.map(disk => ({...disk, key: disk.disk}))} empty="It was removed." columns=${[
      {name: 'disk', of: disk => html`<button class="link" onClick=${() => onOpen({disk: disk.disk})}><code>${diskName(disk, true)}</code></button>`},
      {name: 'state', of: disk => html`<${State} level=${stateOf(disk)[0]}>${stateOf(disk)[1]}<//>`},
      {name: 'used', number: true, of: disk => bytes(disk.usedBytes)},
    ]} />
    ${mayManage && refusals && disks.length > 0 && html`<div class="actions choices">
      ${isOffline && !disks.every(disk => disk.failed) && html`<button onClick=${() => ask(() => Fail)}>Mark as failed</button>`}
      ${isDraining ? html`<button onClick=${() => attempt(async () => { await command('/disks/cancel', select); await onChange(); })}>Keep this node</button>`
        : html`<button onClick=${() => ask(() => Drain)}>Preview a drain</button>`}
      ${!refusals.remove && html`<button onClick=${() => ask(() => Remove)}>Remove</button>`}
    </div>`}
  <//>`;
}

function Drain({select, name, onClose}) {
  const forecast = useData(() => admin('/disks/forecast', select));
  const isPossible = forecast.data && !forecast.data.preview?.lostProtection;
  return html`<${Confirm} title=${`Drain ${name}?`} action="Drain" onClose=${onClose}
    onConfirm=${isPossible && (async () => { await command('/disks/drain', select); toast('Data is moving'); onClose(); })}>
    <${Loaded} from=${forecast}>${it => html`<p>This moves ${bytes(it.bytes)} to other disks and takes about ${span(it.seconds)}
      ${' '}at ${bytes(it.bytesPerSecond)}/s (${it.measured ? 'measured' : 'assumed'}), until ${time(it.finished)}. ${it.preview?.lostProtection ? '' : 'No object has less redundancy meanwhile.'}</p>
      ${it.preview?.lostProtection && html`<p>Warning: ${it.preview.lostProtection}. Only the command line can start such a drain.</p>`}
      ${it.offline.length > 0 && html`<p>${count(it.offline.length, 'disk')} of it ${it.offline.length === 1 ? 'is' : 'are'} offline: the data is restored from other disks.</p>`}`}<//>
  <//>`;
}

function Remove({select, name, onClose}) {
  return html`<${Confirm} title=${`Remove ${name}?`} action="Remove" onClose=${onClose}
    onConfirm=${async () => { await command('/disks/remove', select); toast(`Removed ${name}`); onClose(); }}>
    <p>It will no longer be part of the store. It holds no data that the store needs.</p>
  <//>`;
}

function Fail({select, refusals, name, onClose}) {
  return html`<${Confirm} title=${`Mark ${name} as failed?`} action="Mark as failed" onClose=${onClose}
    onConfirm=${async ({force}) => { await command('/disks/fail', {...select, force: force ? 'yes' : undefined}); toast('Data is being restored on other disks'); onClose(); }}>
    <p>Its data is restored on other disks now, instead of after the grace period.</p>
    ${refusals?.fail && html`<${Check} name="force" required label="Continue, although some objects may be readable only with it" />`}
  <//>`;
}

function Add({status, hasDrives, onClose}) {
  const add = async ({where, address}) => {
    await command('/disks/add', {where: where?.trim(), address: address?.trim() || undefined});
    toast('Added. The data is now rebalanced automatically.');
    onClose();
  };
  if (status.hasLocalDisks && hasDrives) return html`<${Dialog} title="How to add a drive" onClose=${onClose}>
    <p>Mount the new drive with an empty file system, add its folder to <code>disks</code> in the configuration or to the server's command line, and restart the server.
      ${' '}To put it in the place of a failed drive instead, open that disk and choose <b>Replace drive</b>.</p>
  <//>`;
  if (status.hasLocalDisks) return html`<${Dialog} title="Add a disk" onClose=${onClose}>
    <${Form} submit="Add disk" onCancel=${onClose} onSubmit=${add}>
      <p class="quiet">This creates one more disk as a folder next to the existing ones. To use another drive, add its folder to <code>disks</code> in the configuration, and restart the server.</p>
    <//>
  <//>`;
  return html`<${Dialog} title="Add disks" onClose=${onClose}>
    <${Form} submit="Add disks" onCancel=${onClose} onSubmit=${add}>
      <${Field} label="Storage node" name="where" required autofocus placeholder="node-9" list="nodes" spellcheck=${false}
        hint="All new disks of this node are added, and data is then moved onto them automatically." />
      <datalist id="nodes">${status.nodes.map(node => html`<option value=${node.node} />`)}</datalist>
      <${Field} label="Address" name="address" placeholder="10.0.0.19:9100" spellcheck=${false} hint="Needed only if the node is new to the cluster." />
    <//>
  <//>`;
}

// Work

/** Estimates when work will be finished, from how fast it has become less while the page was open. */
function useFinish(left) {
  const first = useRef();
  const now = Date.now();
  if (!left || !first.current || left > first.current.left) first.current = {at: now, left};
  const {at, left: before} = first.current;
  const done = before - left;
  return done > 0 && now - at >= MIN_OBSERVED_MILLIS ? now + ((now - at) * left) / done : undefined;
}

function MayFail({classes}) {
  return html`<section class="panel"><h2>What may fail now</h2>
    <${Table} caption="What may fail now" rows=${classes.map((one, key) => ({...one, key}))} columns=${[
      {name: 'storage classes', of: one => namesOf(one, classes.length)},
      {name: 'drives', of: one => one.tolerance ? html`<${State} level=${levelOf(one.tolerance)}>
        ${one.tolerance.remainingRedundancy < 0 ? 'some objects are unreadable' : one.tolerance.remainingRedundancy === 0 ? 'none' : `any ${one.tolerance.remainingRedundancy}`}<//>` : one.refusal},
      {name: 'when all disks are healthy', of: one => one.tolerance?.survives.replace('survives ', '') ?? ''},
    ]} />
    <${Source} command="status" metrics=${['status_remaining_redundancy']} />
  </section>`;
}

function Repair({repair, disks}) {
  const waiting = Object.entries(repair.waitingByRemainingRedundancy);
  const left = waiting.reduce((sum, [, one]) => sum + one, 0);
  const finish = useFinish(left);
  const restoring = disks.filter(disk => disk.restoration);
  const offline = disks.filter(disk => disk.givenUp);
  const last = Math.max(0, ...restoring.map(disk => disk.restoration.secondsLeft ?? 0));
  return html`<section class="panel"><h2>Repair</h2><dl class="facts">
    <dt>now</dt><dd>${left ? `${count(left, 'stripe waits', 'stripes wait')} for repair; a stripe is a piece of data with its parity` : offline.length ? 'not begun yet' : disks.some(disk => disk.state === 'offline' && disk.groups) ? 'waiting for an offline disk to return or to be replaced' : 'nothing needs repair'}</dd>
    ${waiting.map(([redundancy, one]) => html`<dt></dt><dd><${State} level=${redundancy < 1 ? 'critical' : 'warning'}>${count(one, 'stripe')} can lose ${redundancy < 0 ? 'nothing: unreadable now' : `${count(redundancy, 'more shard')}`}<//></dd>`)}
    ${left > 0 && html`<dt>expected end</dt><dd>${finish ? ago(finish) : repair.running ? 'being estimated' : 'waits'}</dd>`}
    ${offline.length > 0 && html`<dt>begins</dt><dd>${ago(Math.min(...offline.map(disk => new Date(disk.givenUp))))}, unless ${offline.length === 1 ? 'the offline disk returns' : 'the offline disks return'} before</dd>`}
    ${restoring.length > 0 && html`<dt>disks</dt><dd>${count(restoring.length, 'disk')} being restored${last > 0 && `, ready in ${span(last)}`}</dd>`}
    ${repair.networkEvent && html`<dt>suspended</dt><dd>So many disks went offline at once that the network is the likely cause.</dd>`}
    <dt>repaired</dt><dd>${count(repair.repairedShards, 'shard')} since the server started</dd>
  </dl><${Source} command="disk scrub status" metrics=${['repair_queue', 'repair_shards_total']} /></section>`;
}

function WorkButton({path, children, onChange}) {
  return html`<button onClick=${() => attempt(async () => { await command(path); await onChange(); })}>${children}</button>`;
}

function Scrub({scrub, mayWork, onChange}) {
  const sum = field => scrub.disks.reduce((total, disk) => total + disk[field], 0);
  const open = scrub.disks.filter(disk => !disk.done && disk.state !== 'offline');
  const finish = Math.max(...open.map(disk => new Date(disk.finish)));
  const oldest = Math.min(...scrub.disks.map(disk => new Date(disk.oldestUnverified)));
  return html`<section class="panel">
    <div class="head"><h2>Scrubbing</h2>${mayWork && html`<div class="actions">
      ${scrub.pausedUntil ? html`<${WorkButton} path="/scrub/resume" onChange=${onChange}>Resume<//>` : html`<${WorkButton} path="/scrub/pause" onChange=${onChange}>Pause<//>`}
      <${WorkButton} path="/scrub/start" onChange=${onChange}>Start now<//></div>`}</div>
    ${open.length > 0 && html`<${Meter} plain label="Checked in this pass" part=${sum('checkedBytes')} whole=${sum('heldBytes')} />`}
    <dl class="facts">
      <dt>now</dt><dd>${scrub.pausedUntil ? `paused until ${time(scrub.pausedUntil)}` : open.length
        ? `${bytes(sum('checkedBytes'))} of ${bytes(sum('heldBytes'))} are read and verified` : 'everything was read and verified; the next pass begins by itself'}</dd>
      ${open.length > 0 && !scrub.pausedUntil && html`<dt>expected end</dt><dd>${ago(finish)}, at the latest</dd>`}
      <dt>damage</dt><dd>${sum('damaged') ? `${count(sum('damaged'), 'shard')}, repaired from the others` : 'none found'}</dd>
      ${Number.isFinite(oldest) && html`<dt>all data verified</dt><dd>since ${time(oldest)}</dd>`}
    </dl><${Source} command="disk scrub status" metrics=${['scrub_bytes_total', 'scrub_damaged_total']} /></section>`;
}

function Rebalancing({list, mayWork, onChange}) {
  const finish = useFinish(list.movingGroups);
  const drains = list.disks.filter(disk => disk.drained && disk.heldBytes).map(disk => new Date(disk.drained));
  const end = drains.length ? Math.max(...drains) : finish;
  return html`<section class="panel">
    <div class="head"><h2>Rebalancing</h2>${mayWork && (list.rebalancing
      ? html`<${WorkButton} path="/rebalance/stop" onChange=${onChange}>Stop<//>` : html`<${WorkButton} path="/rebalance/start" onChange=${onChange}>Start now<//>`)}</div>
    <dl class="facts">
      <dt>now</dt><dd>${list.movingGroups ? `${count(list.movingGroups, 'part')} of the data moving to other disks` : list.rebalancing ? 'evening out the use of the disks' : 'no data is moving'}</dd>
      ${list.movingGroups > 0 && html`<dt>expected end</dt><dd>${end ? ago(end) : 'being estimated'}</dd>`}
      ${Object.entries(list.waiting).map(([reason, groups]) => html`<dt>waiting</dt><dd>${count(groups, 'move')} of data, because ${reason}</dd>`)}
      <dt>moved</dt><dd>${bytes(list.movedBytes)} since the server started</dd>
    </dl><${Source} command="disk rebalance status" metrics=${['rebalance_groups', 'rebalance_bytes_total']} /></section>`;
}

function Replicas({replicas}) {
  return html`<section class="panel"><h2>Index replicas</h2>
    <${Table} caption="Index replicas" rows=${replicas.map(one => ({...one, key: one.replica}))} columns=${[
      {name: 'replica', of: one => one.replica},
      {name: 'zone', of: one => one.az},
      {name: 'state', of: one => html`<${State} level=${one.online ? 'ok' : 'critical'}>${one.online ? (one.leader ? 'leader' : 'online') : `no response for ${span(one.silentMillis / 1000)}`}<//>`},
      {name: 'behind', number: true, of: one => count(one.lagEntries, 'entry', 'entries')},
    ]} /><${Source} command="index list" metrics=${['index_applied_entry']} /></section>`;
}

function Links({links}) {
  const ends = end => [...new Set(links.map(link => link[end]))].sort();
  const delay = link => !link ? '–' : link.roundTripMicros === undefined
    ? html`<${State} level="critical">no connection<//>` : `${(link.roundTripMicros / 1000).toFixed(1)} ms`;
  return html`<section class=${ends('to').length > 3 ? 'panel across' : 'panel'}><h2>Delay between machines</h2>
    <${Table} caption="Delay between machines" rows=${ends('from').map(key => ({key}))} columns=${[
      {name: 'round trip from', of: row => row.key},
      ...ends('to').map(to => ({name: `to ${to}`, number: true, of: row => delay(links.find(link => link.from === row.key && link.to === to))})),
    ]} /><${Source} command="status" metrics=${['nodes_up']} /></section>`;
}

function Partitions({partitions}) {
  return html`<section class="panel across"><h2>Index partitions</h2>
    <${Table} caption="Index partitions" rows=${partitions.map(one => ({...one, key: one.number}))} columns=${[
      {name: 'partition', of: one => one.number},
      {name: 'leader', of: one => one.leader},
      {name: 'replicas', of: one => one.replicas},
      {name: 'objects', number: true, of: one => number(one.objects)},
      {name: 'size', number: true, of: one => bytes(one.bytes)},
      {name: 'requests', number: true, of: one => `${number(one.requestsPerSecond)}/s`},
      {name: 'state', of: one => html`<${State} level=${one.problem ? 'warning' : 'ok'}>${one.problem ?? 'needs no split'}<//>`},
    ]} /><${Source} command="index partitions" metrics=${['index_partition_bytes', 'index_partition_load']} /></section>`;
}
