import {link} from './address.js';
import {admin, command, may} from './api.js';
import {Check, Copyable, Form, Loaded, Meter, Source, State, attempt, html, useData} from './components.js';
import {diskName, isReleased, isSound, meaning, readDisks, serial} from './disks.js';
import {bytes, sentence, shellWord, span} from './format.js';
import {useEffect, useState} from './preact.js';

const REFRESH_SECONDS = 2;
const MAX_XFS_LABEL_LENGTH = 12;
const TITLES = ['Release the old drive', 'Exchange the drives', 'Wait while the store restores the data'];
const [RELEASE, EXCHANGE, RESTORE, DONE] = [0, 1, 2, 3];

/** The faults of a new drive that the server may not write to yet. */
const UNPREPARED = ['unreadable', 'read_only'];

/**
 * The steps of 'ninebark disk replace'. The server does the work, and the current step follows from the state of the disk, so
 * the page can be closed at any time. A disk looks the same before and after its replacement, so the address notes that it has begun.
 */
export default function ReplaceDrive({id, hasBegun}) {
  const [releasedIncarnation, setReleasedIncarnation] = useState();
  const mayManage = useData(() => may(['ninebark:ManageDisks'])).data?.[0];
  const state = useData(async () => {
    const [{status, disks}, refusals] = await Promise.all([readDisks(), admin('/disks/refusals', {disk: id})]);
    return {status, disk: disks.find(one => one.disk === id), refusal: refusals.replace};
  }, [], REFRESH_SECONDS);
  const disk = state.data?.disk;
  // A disk stays online for a moment after its release.
  const isClosing = disk && (disk.faultKind === 'closing' || (disk.state !== 'offline' && disk.incarnation === releasedIncarnation));
  const step = disk && (isClosing ? EXCHANGE : stepOf(disk, hasBegun));
  const noteBeginning = () => location.replace(link('cluster', ['replace', id], {begun: ''}));
  useEffect(() => {
    if (step > RELEASE && !hasBegun) noteBeginning();
  }, [step, hasBegun]);
  const release = async () => {
    await command('/disks/replace', {disk: id});
    setReleasedIncarnation(disk.incarnation);
    noteBeginning();
    await state.reload();
  };
  const keep = () => attempt(async () => {
    await command('/disks/keep', {disk: id});
    location.hash = link('cluster');
  });
  return html`<h1><a class="up" href=${link('cluster')}>Disks</a>Replace a drive</h1>
    <${Loaded} from=${state}>${({status, refusal}) => disk && html`<section class="panel guide">
      <dl class="facts">
        ${!status.hasLocalDisks && html`<dt>machine</dt><dd>${disk.node}</dd>`}
        <dt>folder</dt><dd><code>${disk.drive.folder || 'unknown'}</code></dd>
        <dt>device</dt><dd>${disk.drive.device || 'unknown'}</dd>
        <dt>serial number</dt><dd>${serial(disk.drive) || 'not reported by the device'}</dd>
      </dl>
      <ol class="stages">${TITLES.map((title, index) => html`<li class=${index < step ? 'done' : ''} aria-current=${index === step ? 'step' : undefined}>
        <h2>${title}</h2>
        ${index === step && html`<${[Release, Exchange, Restore][step]} disk=${disk} status=${status} refusal=${refusal} isClosing=${isClosing}
          onRelease=${mayManage && release} onKeep=${mayManage && keep} />`}
      </li>`)}</ol>
      ${step === DONE && html`<p class=${`notice ${status.hasOnlyTenantWarnings ? 'ok' : status.health}`} role="status"><strong>This drive is replaced and rebuilt. </strong>
        ${status.health === 'ok' || status.hasOnlyTenantWarnings ? 'You may replace the next one.' : `Apart from it, the store still has a problem, so wait before you replace another one: ${status.findings[0].what}.`}</p>`}
      <${Source} command=${`disk replace ${shellWord(diskName(disk, status.hasLocalDisks))}`} />
    </section>`}<//>`;
}

function stepOf(disk, hasBegun) {
  if (isReleased(disk) || (hasBegun && disk.state === 'offline' && UNPREPARED.includes(disk.faultKind))) return EXCHANGE;
  if (!isSound(disk)) return RELEASE;
  if (disk.restoration || disk.failed) return RESTORE;
  return hasBegun ? DONE : RELEASE;
}

function Release({disk, status, refusal, onRelease}) {
  const [risk, consequence] = meaning(disk);
  const obstacle = disk.isNodeDown ? `Its machine ${disk.node} is offline, so start that first.`
    : refusal ? sentence(`it cannot be released now: ${refusal}`)
    : onRelease === false && 'Your user lacks the right ninebark:ManageDisks, so ask an administrator to release it.';
  return html`<${Form} submit="Release the drive" onSubmit=${!obstacle && onRelease}>
    ${!isSound(disk) && html`<p><${State} level="critical">${sentence(disk.fault ?? 'it does not work')} If only a cable or a mount is at fault, repair that instead, and the store uses the drive again.<//></p>`}
    <p><${State} level=${risk}>${consequence}<//></p>
    <p>Releasing closes the server's files on this drive, so that you can take it out while clients keep working. The rebuild will take about ${span(status.rebuildSeconds)}.</p>
    ${obstacle ? html`<p class="notice warning">${obstacle}</p>`
      : isSound(disk) && html`<${Check} required label="This drive works, but I want to replace it" />`}
  <//>`;
}

function Exchange({disk: {drive, fault, faultKind}, isClosing, onKeep}) {
  const folder = shellWord(drive.folder || 'FOLDER');
  const label = shellWord(drive.folder.split('/').pop().slice(-MAX_XFS_LABEL_LENGTH));
  const task = (text, ...commands) => html`<li><p>${text}</p>${commands.map(line => html`<${Copyable} label="Command" text=${line} />`)}</li>`;
  const declaredName = drive.serial.match(/^name:([^;]+)/)?.[1];
  return html`
    <p role="status"><${State} level=${faultKind === 'replaced' ? 'none' : 'warning'}>${
      isClosing ? 'Wait: the server is still closing its files. If that takes more than a minute, the drive does not respond, so remove it all the same.'
        : faultKind === 'replaced' ? 'The old drive is released. Do the following on its machine, and the store finds the new drive by itself.'
        : sentence(`the new drive cannot be used yet: ${fault}`)}<//></p>
    <ul class="tasks">
      ${drive.folder && drive.folder === drive.mountPoint ? [
        task(`Unmount the old drive and take it out${serial(drive) && `. Its label has the serial number ${serial(drive)}`}.`, `sudo umount ${folder}`),
        task('Insert the new drive, and find the name of its device.', 'lsblk -o PATH,SIZE,SERIAL,FSTYPE,MOUNTPOINT'),
        task('Create a file system, with that name in place of /dev/NEW. This erases the device. If /etc/fstab has another type or label for the folder, use those.',
          `sudo mkfs.xfs -L ${label} /dev/NEW`),
        task("Mount it through /etc/fstab, as the next boot will. If the folder's line is missing there, or has the old drive's UUID, correct that first.",
          `sudo mount ${folder}`),
        declaredName && task('Declare its name, as you did for the old drive.', `echo ${shellWord(`name ${declaredName}`)} | sudo tee ${folder}/.ninebark-drive`),
      ] : task(html`Exchange the drive, and create <code>${folder}</code> as an empty folder on the new one.`)}
      ${task("Give the folder to the server's user. For an installed service, that is:", `sudo chown ninebark: ${folder}`)}
    </ul>
    ${onKeep && html`<div class="actions choices"><button onClick=${onKeep}>Use the old drive again</button></div>`}`;
}

function Restore({disk: {restoration: {restoredBytes = 0, expectedBytes, secondsLeft} = {}}}) {
  return html`<${Meter} plain label="Restored data" part=${restoredBytes} whole=${expectedBytes} />
    <p>${!expectedBytes ? 'The store has found the new drive.'
      : `${bytes(restoredBytes)} of about ${bytes(expectedBytes)} are restored.${secondsLeft ? ` The rest takes about ${span(secondsLeft)}.` : ''}`}</p>
    <p><strong>Take out no other drive until this step is finished.</strong> It goes on if you close this page.</p>`;
}
