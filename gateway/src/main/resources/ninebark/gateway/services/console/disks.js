// The states of disks, as all pages describe them.

import {link} from './address.js';
import {admin, command} from './api.js';
import {State, attempt, html, useData} from './components.js';
import {count, percent, sentence, span} from './format.js';
import {useEffect, useRef} from './preact.js';

const REFRESH_SECONDS = 5;
const MAX_NAMED_DISKS = 3;

/** An older verdict on the drives is renewed when a person looks, or shown with its age. */
const FRESH_SECONDS = 60;

/** One collator for all comparisons, because a cluster has thousands of disks. */
export const naturalOrder = new Intl.Collator('en', {numeric: true}).compare;

/** Returns the status, the list of disks, and each disk with what both say of it. */
export async function readDisks() {
  const [status, list] = await Promise.all([admin('/status'), admin('/disks')]);
  const listed = new Map(list.disks.map(disk => [disk.disk, disk]));
  const down = new Set(status.nodes.filter(node => node.error).map(node => node.node));
  const away = new Set(status.nodes.filter(node => node.error && node.maintenanceEnd).map(node => node.node));
  const disks = status.disks.map(disk => ({...listed.get(disk.disk), ...disk, isNodeDown: down.has(disk.node), isInMaintenance: away.has(disk.node)}));
  return {status, list, disks: disks.sort((one, other) => naturalOrder(one.drive.folder, other.drive.folder))};
}

export const isReleased = disk => ['closing', 'replaced', 'occupied'].includes(disk.faultKind);
export const isSound = disk => !['offline', 'suspect'].includes(disk.state);

/** Returns true if a new drive would help. It would not while the shard index is rebuilt, or in a shortage, which has no kind. */
export const needsDrive = disk => !disk.isNodeDown && !disk.draining && !isSound(disk) && disk.faultKind !== 'rebuilding' && !(disk.fault && !disk.faultKind);

export const isEmpty = disk => !disk.groups && !disk.departingGroups && !disk.heldBytes;

/** Returns how much the state of a disk matters, the state in a few words and, if those have a figure, the words without it. */
export function stateOf(disk) {
  // Nothing is known to be wrong with the drives of an offline node.
  if (disk.isNodeDown) return ['none', disk.failed ? 'marked as failed' : disk.isInMaintenance ? 'in maintenance' : 'unreachable'];
  if (isReleased(disk)) return ['warning', 'being replaced'];
  if (disk.failed) return ['critical', 'failed'];
  if (disk.state === 'offline') return ['critical', 'offline'];
  if (disk.state === 'suspect') return ['critical', 'no writes'];
  if (disk.state === 'full') return ['warning', 'full'];
  if (disk.restoration) return ['warning', `restoring, ${Math.floor(percent(disk.restoration.restoredBytes, disk.restoration.expectedBytes))} %`, 'restoring'];
  if (disk.draining) return ['none', isEmpty(disk) ? 'drained' : 'draining'];
  if (disk.errors?.trend === 'failing') return ['warning', 'keeps failing'];
  if (disk.errors?.trend === 'rising') return ['warning', 'has errors'];
  return ['ok', 'online'];
}

/** Returns the counts of a disk's errors in words. */
export function errorsOf({errors}) {
  if (!errors) return 'unknown';
  const counts = [[errors.readCount, 'read error'], [errors.writeCount, 'write error'], [errors.checksumCount, 'checksum error'], [errors.outageCount, 'outage']];
  return counts.filter(([amount]) => amount > 0).map(([amount, name]) => count(amount, name)).join(', ') || 'none';
}

/** Returns the name by which people know a disk: its folder, in a cluster after its machine. */
export const diskName = (disk, isLocal) => (disk.drive?.folder ? `${isLocal ? '' : `${disk.node}:`}${disk.drive.folder}` : disk.disk.slice(0, 8));

/** Returns the serial numbers among the names of a drive's hardware. */
export const serial = drive => drive.serial.split(';')[0].split(' + ').filter(name => !name.includes(':')).join(' + ');

/** Says what the loss of a disk means, or would mean. */
export function meaning({state, failed, disksOnDrive, remainingRedundancy: left}) {
  const isLost = state === 'offline' || failed;
  if (left === undefined) return ['ok', 'It holds no data.'];
  if (left < 0) return ['critical', isLost ? 'Some objects cannot be read until this disk is back.' : 'If this disk fails now, some objects become unreadable.'];
  if (left === 0) return ['warning', `${isLost ? 'All objects can be read without it' : 'If it fails now, all objects can still be read'}, but no other disk may fail then.`];
  if (disksOnDrive > 1) return ['warning', `All objects can be read without it, but ${count(disksOnDrive, 'disk')} share its physical drive, and fail together with that drive.`];
  return ['ok', `${isLost ? 'All objects can be read without it' : 'If it fails now, nothing is lost'}, and ${left} more ${left === 1 ? 'disk' : 'disks'} may fail after it.`];
}

/** The link to the steps that replace a drive. */
export function ReplaceLink({disk}) {
  return html`<a class="button" href=${link('cluster', ['replace', disk.disk])}>${
    isReleased(disk) ? 'Continue the replacement' : disk.restoration ? 'Show the progress' : 'Replace drive'}</a>`;
}

/**
 * The mark above every page while a drive has failed, or the store has another problem.
 *
 * @param hasHeadline true if the page itself shows all findings
 * @param except the id of a disk that is the subject of the page
 */
export function Trouble({hasHeadline, except}) {
  const {data, error, reload} = useData(readDisks, [], REFRESH_SECONDS);
  const verdict = data?.status.verdict;
  const isOld = verdict?.ageSeconds > FRESH_SECONDS;
  const probe = () => attempt(async () => { await command('/disks/probe'); await reload(); });
  // Only once for each visit, because an open console must not keep the store awake.
  const hasLooked = useRef(false);
  useEffect(() => {
    if (data && !hasLooked.current && verdict && !verdict.disksMaySleep) probe();
    hasLooked.current ||= Boolean(data);
  }, [data]);
  const line = (level, text, action) => html`<div class=${`trouble ${level}`}><${State} level=${level}>${text}<//>${action}</div>`;
  const lines = () => {
    if (!data) return error && !hasHeadline && line('warning', `The state of the store is unknown. ${error.message}`);
    const {health, headline, hasLocalDisks} = data.status;
    const marked = data.disks.filter(disk => needsDrive(disk) || disk.restoration);
    const drive = disk => html`Drive <code>${diskName(disk, hasLocalDisks)}</code>`;
    const news = disk => (isReleased(disk) ? 'is being replaced.' : isSound(disk) ? 'is being restored.'
      : `${disk.failed ? 'has failed' : 'does not work'}${disk.fault ? `: ${disk.fault}` : ''}.`);
    return [
      isOld && line('none', `The drives ${verdict.disksMaySleep ? 'may be asleep' : 'are idle'}, and were last known to work ${span(verdict.ageSeconds)} ago.`,
        html`<button onClick=${probe}>Test the drives now</button>`),
      !hasHeadline && (health === 'critical' || (health === 'warning' && marked.length === 0))
        && line(health, sentence(headline), html`<a class="button" href=${link('overview')}>Show what to do</a>`),
      marked.length > MAX_NAMED_DISKS
        ? line('critical', `${count(marked.length, 'drive')} do not work or lack data.`, html`<a class="button" href=${link('cluster')}>Show the drives</a>`)
        : marked.filter(disk => disk.disk !== except).map(disk =>
          line(isReleased(disk) || isSound(disk) ? 'warning' : 'critical', html`${drive(disk)} ${news(disk)}`, html`<${ReplaceLink} disk=${disk} />`)),
    ];
  };
  return html`<aside aria-label="Problems of the store" aria-live="polite">${lines()}</aside>`;
}
