// The dialogs of the file browser. Each gets the open folder, and the chosen entries of its listing. Closing one stops its work.

import {link} from './address.js';
import {allOf, decodeKey, download, escapeXml, fitsXml, parse, putDocument, queryOf, s3, tag, textTag, valueOf} from './api.js';
import {Confirm, Dialog, Failure, Field, Form, Loaded, Source, attempt, html, toast, useData} from './components.js';
import {bytes, count, number, shellWord, time} from './format.js';
import {objectsIn, pagesOf} from './listing.js';
import {useEffect, useState} from './preact.js';

const MAX_DELETED_AT_ONCE = 1000;

/** Servers and proxies limit the length of an address, of which the ticket takes about 1,000 characters. */
const MAX_URL_LENGTH = 6000;

/** Returns a signal that is raised when the component disappears. */
function useClosing() {
  const [controller] = useState(() => new AbortController());
  useEffect(() => () => controller.abort(), []);
  return controller.signal;
}

function Subject({bucket, chosen}) {
  const [{key, isFolder}] = chosen;
  if (chosen.length > 1) return `${number(chosen.length)} selected names${chosen.some(one => one.isFolder) ? ', with everything in their folders' : ''}`;
  return html`${isFolder && (/(^|\/)$/.test(key) ? 'everything in ' : 'everything that begins with ')}<strong>${bucket}/${key}</strong>`;
}

/** Counts the chosen objects while it is shown. */
function Total({bucket, chosen}) {
  const [sum, setSum] = useState({objectCount: 0, size: 0});
  const signal = useClosing();
  const counted = useData(async () => {
    for await (const page of objectsIn(bucket, chosen, signal)) {
      setSum(old => ({objectCount: old.objectCount + page.length, size: page.reduce((size, one) => size + one.size, old.size)}));
    }
    return true;
  });
  return counted.error ? html`<${Failure} error=${counted.error} />`
    : html`<p class="figure" aria-busy=${!counted.data}>${bytes(sum.size)} <small>in ${count(sum.objectCount, 'object')}${counted.data ? '' : ' so far, still counting…'}</small></p>`;
}

export function Size({bucket, chosen, onClose}) {
  return html`<${Dialog} title="Size" onClose=${onClose}>
    <p>The size of <${Subject} bucket=${bucket} chosen=${chosen} /></p>
    <${Total} bucket=${bucket} chosen=${chosen} />
    <p class="quiet">Old versions, unfinished uploads and parity take further space.</p>
  <//>`;
}

export function NewFolder({bucket, folder, onClose}) {
  const create = async ({name}) => {
    const parts = name.trim().replace(/\/$/, '').split('/');
    if (parts.some(part => ['', '.', '..'].includes(part))) throw new Error("The name of a folder cannot be empty, '.' or '..'.");
    // S3 has no folders. An empty object whose key ends with a slash makes one appear.
    const prefix = `${folder}${parts.join('/')}/`;
    await s3(bucket, prefix, {method: 'PUT', headers: {'if-none-match': '*'}}).catch(error => {
      if (error.code !== 'PreconditionFailed') throw error;
    });
    location.hash = link('buckets', [bucket], {prefix});
  };
  return html`<${Dialog} title="New folder" onClose=${onClose}><${Form} submit="Create" onCancel=${onClose} onSubmit=${create}>
    <${Field} label="Name" name="name" required autofocus spellcheck=${false} />
  <//><//>`;
}

/** The server sends the archive, and the browser writes it straight to a file. */
export function Download({bucket, folder, chosen, onClose}) {
  const top = chosen.length === 1 && chosen[0].key.endsWith('/') ? chosen[0].key : folder;
  const name = top.split('/').findLast(Boolean) ?? bucket;
  const url = `console/download${queryOf({bucket, folder: top})}${
    chosen.map(one => `&${one.isFolder ? 'prefix' : 'key'}=${encodeURIComponent(one.key.slice(top.length))}`).join('')}`;
  return html`<${Dialog} title="Download" onClose=${onClose}>
    <p>You get one tar archive of <${Subject} bucket=${bucket} chosen=${chosen} /></p>
    <${Total} bucket=${bucket} chosen=${chosen} />
    <p class="quiet">If some objects cannot be read, the file ${name}-MISSING.txt in the archive says so. An interrupted download must start again, so prefer <code>aws s3 sync</code> for very large folders.</p>
    ${url.length > MAX_URL_LENGTH ? html`<p class="notice warning">These are too many single names for one download. Select fewer, or all.</p>`
      : html`<div class="actions choices"><button class="strong" onClick=${() => attempt(() => download(url, `${name}.tar`).then(onClose))}>Download</button></div>`}
  <//>`;
}

async function deleteAll(bucket, chosen, signal, onProgress) {
  let deleted = 0;
  for await (const page of objectsIn(bucket, chosen, signal)) {
    const keys = page.map(one => one.key);
    for (const key of keys.filter(one => !fitsXml(one))) {
      await s3(bucket, key, {method: 'DELETE', signal});
      onProgress(++deleted);
    }
    for (const rest = keys.filter(fitsXml); rest.length > 0;) {
      signal.throwIfAborted();
      const list = rest.splice(0, MAX_DELETED_AT_ONCE);
      const request = `<Delete><Quiet>true</Quiet>${list.map(key => `<Object><Key>${escapeXml(key)}</Key></Object>`).join('')}</Delete>`;
      const errors = allOf(parse(await (await putDocument(bucket, '', {delete: ''}, request, {method: 'POST'})).text()), 'Error');
      onProgress(deleted += list.length - errors.length);
      if (errors.length) throw new Error(`${valueOf(errors[0], 'Key')}: ${valueOf(errors[0], 'Message')}`);
    }
  }
  return deleted;
}

export function Delete({bucket, chosen, versioning, onClose, onChange}) {
  const [done, setDone] = useState();
  const signal = useClosing();
  return html`<${Confirm} title="Delete" action="Delete" onClose=${onClose} onConfirm=${async () => {
    setDone(0);
    toast(`Deleted ${count(await deleteAll(bucket, chosen, signal, setDone).finally(onChange), 'object')}`);
    onClose();
  }}>
    <p>Delete <${Subject} bucket=${bucket} chosen=${chosen} />?</p>
    ${done === undefined ? html`<${Total} bucket=${bucket} chosen=${chosen} />` : html`<p role="status">${number(done)} deleted</p>`}
    <p class="quiet">${versioning === 'Enabled' ? 'This bucket keeps old versions, so you can restore them.'
      : versioning === undefined ? 'They can be restored only if this bucket keeps old versions.' : 'This bucket keeps no old versions: they cannot be restored.'}</p>
  <//>`;
}

// Restoring a folder

const SEARCHED_PAGES = 20;
const OFFERED_DELETIONS = 10;
const LISTED_OBJECTS = 5;

/** Objects whose deletions follow each other within this time were probably deleted together. */
const PAUSE_MILLIS = 5000;

/** Returns the times at which the latest deletions in a folder began. In a large folder, it examines only the first names. */
async function findDeletions(bucket, prefix, signal) {
  const times = [];
  let pageCount = 0;
  for await (const {entries} of pagesOf(bucket, prefix, {withDeleted: true, signal})) {
    times.push(...entries.filter(one => one.isDeleted).map(one => one.modified));
    if (++pageCount === SEARCHED_PAGES) break;
  }
  times.sort((one, other) => other - one);
  return times.filter((at, index) => index === times.length - 1 || at - times[index + 1] > PAUSE_MILLIS).slice(0, OFFERED_DELETIONS);
}

/** Does what 'ninebark bucket rewind' does, and reports its sums after each request. */
async function rewind({bucket, prefix, moment, isDryRun, signal}, onProgress) {
  const sum = {objectCount: 0, size: 0, names: [], failedCount: 0};
  for (let position = ''; !sum.isFinished;) {
    signal.throwIfAborted();
    const request = tag('RestoreVersions', textTag('Moment', moment) + textTag('DryRun', isDryRun) + textTag('MaxListed', LISTED_OBJECTS) + position);
    const page = parse(await (await putDocument(bucket, '', {'restore-versions': '', prefix}, request, {method: 'POST'})).text());
    // A slow request reports its failure after the status 200.
    if (page.localName !== 'RestoreVersionsResult') throw new Error(valueOf(page, 'Message') || 'The response is incomplete.');
    const keyOf = element => decodeKey(valueOf(element, 'Key'));
    const errors = allOf(page, 'Error');
    sum.objectCount += Number(valueOf(page, 'Restored'));
    sum.size += Number(valueOf(page, 'RestoredBytes'));
    sum.names = [...sum.names, ...allOf(page, 'Object').filter(one => valueOf(one, 'Size')).map(keyOf)].slice(0, LISTED_OBJECTS);
    sum.failedCount += errors.length;
    sum.failure ??= errors[0] && `${keyOf(errors[0])}: ${valueOf(errors[0], 'Message')}`;
    position = textTag('KeyMarker', valueOf(page, 'NextKeyMarker')) + textTag('VersionIdMarker', valueOf(page, 'NextVersionIdMarker'));
    sum.isFinished = !position;
    onProgress({...sum});
  }
  return sum;
}

export function Restore({bucket, chosen: [{key: prefix}], onClose, onChange}) {
  const signal = useClosing();
  const deletions = useData(() => findDeletions(bucket, prefix, signal));
  const [choice, setChoice] = useState();
  const [typed, setTyped] = useState('');
  const deletion = choice ?? deletions.data?.[0] ?? '';
  const moment = new Date(deletion ? deletion - 1 : typed).toJSON();
  return html`<${Dialog} title="Restore" onClose=${onClose}>
    <p>All objects in <strong>${bucket}/${prefix}</strong> that were deleted <strong>or overwritten</strong> after this time get their content of that time back. Nothing is lost: newer objects stay, and newer contents become old versions.</p>
    <${Loaded} from=${deletions}>${times => html`
      ${times.length > 0 && html`<${Field} as="select" label="Return to just before" value=${deletion} onChange=${event => setChoice(event.target.value)}>
        ${times.map(at => html`<option value=${at}>the deletion of ${time(at, true)}</option>`)}<option value="">another time</option><//>`}
      ${!deletion && html`<${Field} label="Date and time" type="datetime-local" step="1" onChange=${event => setTyped(event.target.value)} />`}
      ${moment && html`<${Rewind} key=${moment} bucket=${bucket} prefix=${prefix} moment=${moment} onClose=${onClose} onChange=${onChange} />`}`}<//>
  <//>`;
}

/** Shows what the return to a moment would change, and then makes that change. */
function Rewind({bucket, prefix, moment, onClose, onChange}) {
  const signal = useClosing();
  const [planned, setPlanned] = useState();
  const [done, setDone] = useState();
  const preview = useData(() => rewind({bucket, prefix, moment, isDryRun: true, signal}, setPlanned));
  const restore = async () => {
    const {objectCount, failedCount, failure} = await rewind({bucket, prefix, moment, isDryRun: false, signal}, setDone).finally(onChange);
    if (failure) throw new Error(`${count(failedCount, 'object')} could not be restored, for example ${failure}`);
    toast(`Restored ${count(objectCount, 'object')}`);
    onClose();
  };
  return html`<${Form} submit="Restore" onCancel=${onClose} onSubmit=${preview.data?.objectCount > 0 && restore}>
    <${Failure} error=${preview.error} />
    ${planned && html`<p class="figure">${count(planned.objectCount, 'object')} <small>with ${bytes(planned.size)} to restore${planned.isFinished ? '' : ' so far, still counting…'}</small></p>
      <ul class="steps">${planned.names.map(name => html`<li>${name}</li>`)}${planned.objectCount > planned.names.length && html`<li>…</li>`}</ul>`}
    ${done && html`<p role="status">${number(done.objectCount)} restored</p>`}
    <${Source} command=${`bucket rewind ${shellWord(`s3://${bucket}/${prefix}`)} --at ${moment}`} />
  <//>`;
}
