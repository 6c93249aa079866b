import {link} from './address.js';
import {allOf, checksumOf, decodeKey, escapeXml, fitsXml, may, parse, s3, s3Xml, valueOf} from './api.js';
import {Check, Confirm, Failure, VirtualList, attempt, html, toast, useData} from './components.js';
import {bytes, count, number, time} from './format.js';
import {useCallback, useEffect, useRef, useState} from './preact.js';
import {filesOf, upload, useUploaded} from './uploads.js';

const PAGE = 1000;

const fieldOf = (text, name) => text.match(`<${name}>([^<]*)`)?.[1] ?? '';

/**
 * Reads one page of the names below a prefix: folders, objects and, on request, objects that were deleted. Fields are
 * found in the text, because a document of each page would take so long that scrolling jerks. Nothing in them is escaped,
 * because names are URL-encoded.
 */
async function readPage(bucket, prefix, withDeleted, position) {
  const common = {'encoding-type': 'url', delimiter: '/', prefix, 'max-keys': PAGE};
  const response = await s3(bucket, '', {
    query: withDeleted ? {versions: '', ...common, ...position} : {'list-type': 2, ...common, ...position},
  });
  const page = await response.text();
  const entries = [];
  for (const [, kind, text] of page.matchAll(/<(CommonPrefixes|Contents|Version|DeleteMarker)>(.*?)<\/\1>/gs)) {
    const isFolder = kind === 'CommonPrefixes';
    const key = decodeKey(fieldOf(text, isFolder ? 'Prefix' : 'Key'));
    if (key === prefix || fieldOf(text, 'IsLatest') === 'false') continue;
    entries.push(isFolder ? {key, isFolder} : {
      key, size: Number(fieldOf(text, 'Size')), modified: fieldOf(text, 'LastModified'), isDeleted: kind === 'DeleteMarker',
    });
  }
  entries.sort((one, other) => (one.key < other.key ? -1 : 1));
  return {
    entries,
    next: fieldOf(page, 'IsTruncated') !== 'true' ? undefined : withDeleted
      ? {'key-marker': decodeKey(fieldOf(page, 'NextKeyMarker')), 'version-id-marker': fieldOf(page, 'NextVersionIdMarker') || undefined}
      : {'continuation-token': fieldOf(page, 'NextContinuationToken')},
  };
}

/** Loads the pages of a listing one after the other, as the reader needs them. */
function useListing(bucket, prefix, withDeleted) {
  const [state, setState] = useState({entries: []});
  const turn = useRef(0);
  // The only position that may be loaded now. A list that is not yet redrawn still asks for the page that has just arrived.
  const expected = useRef();
  const load = useCallback(async (entries, position) => {
    if (!position || position !== expected.current) return;
    expected.current = undefined;
    const now = turn.current;
    try {
      const page = await readPage(bucket, prefix, withDeleted, position);
      if (now === turn.current) {
        // The array grows in place: copying a million entries for each page would take longer than reading them.
        for (const one of page.entries) entries.push(one);
        expected.current = page.next;
        setState({entries, next: page.next, isLoaded: true});
      }
    } catch (error) {
      if (now === turn.current) setState({entries, error, isLoaded: true});
    }
  }, [bucket, prefix, withDeleted]);
  const reload = useCallback(() => {
    turn.current++;
    expected.current = {};
    return load([], expected.current);
  }, [load]);
  useEffect(() => {
    setState({entries: []});
    reload();
  }, [reload]);
  const more = useCallback(() => load(state.entries, state.next), [load, state]);
  return {...state, more, reload};
}

/** The objects of a bucket like the files of a folder. */
export default function Objects({bucket, prefix}) {
  const [search, setSearch] = useState('');
  const [withDeleted, setWithDeleted] = useState(false);
  const [selected, setSelected] = useState(new Set());
  const [isDeleting, setDeleting] = useState(false);
  const [isOver, setOver] = useState(false);
  const listing = useListing(bucket, prefix + search, withDeleted);
  const {entries, reload} = listing;
  useUploaded(bucket, reload);
  useEffect(() => setSelected(new Set()), [bucket, prefix, search, withDeleted]);
  useEffect(() => setSearch(''), [prefix]);
  const rights = useData(
    () => may(['s3:PutObject', bucket, `${prefix}x`], ['s3:DeleteObject', bucket, `${prefix}x`], ['s3:ListBucketVersions', bucket]),
    [bucket, prefix]);
  const [mayPut, mayDelete, mayListVersions] = rights.data ?? [];
  const take = async source => attempt(async () => upload(bucket, prefix, await filesOf(source)));
  const choose = event => {
    take({files: [...event.target.files]});
    event.target.value = '';
  };
  const toggle = key => setSelected(old => {
    const next = new Set(old);
    if (!next.delete(key)) next.add(key);
    return next;
  });
  const row = index => {
    const entry = entries[index];
    const name = entry.key.slice(prefix.length);
    return html`<div class="entry" role="listitem" key=${entry.key}>
      <input type="checkbox" aria-label=${`Select ${name}`} checked=${selected.has(entry.key)} onChange=${() => toggle(entry.key)} disabled=${entry.isDeleted} />
      <a class=${entry.isFolder ? 'name folder' : 'name'} title=${name}
        href=${link('buckets', [bucket], entry.isFolder ? {prefix: entry.key} : {object: entry.key})}>${name}</a>
      <span class="number">${entry.isFolder ? '' : entry.isDeleted ? 'deleted' : bytes(entry.size)}</span>
      <span class="number when">${entry.isFolder ? '' : time(entry.modified)}</span>
    </div>`;
  };
  return html`
    <div class="head">
      <${Crumbs} bucket=${bucket} prefix=${prefix} mayPut=${mayPut} />
      <div class="actions">
        ${selected.size > 0 && mayDelete && html`<button onClick=${() => setDeleting(true)}>Delete ${number(selected.size)} selected</button>`}
        ${mayPut && html`<label class="button">Upload folder<input type="file" class="hidden" webkitdirectory onChange=${choose} /></label>
          <label class="button strong">Upload files<input type="file" class="hidden" multiple onChange=${choose} /></label>`}
      </div>
    </div>
    <section class=${isOver ? 'panel over' : 'panel'}
      onDragOver=${event => { if (mayPut) { event.preventDefault(); setOver(true); } }}
      onDragLeave=${event => event.currentTarget.contains(event.relatedTarget) || setOver(false)}
      onDrop=${event => { event.preventDefault(); setOver(false); if (mayPut) take(event.dataTransfer); }}>
      <div class="head">
        <input type="search" class="search" placeholder="Names that begin with…" aria-label="Names that begin with" value=${search}
          onInput=${event => setSearch(event.target.value)} />
        ${mayListVersions && html`<${Check} label="Show deleted objects" checked=${withDeleted} onChange=${event => setWithDeleted(event.target.checked)} />`}
        <span class="quiet" role="status">${!listing.isLoaded ? 'Loading…' : entries.length > 0 && `${count(entries.length, 'name')}${listing.next ? ' and more' : ''}`}</span>
      </div>
      <${Failure} error=${listing.error} />
      ${entries.length > 0
        ? html`<${VirtualList} label="Objects" count=${entries.length} render=${row} onEnd=${listing.more} />`
        : listing.isLoaded && !listing.error && html`<div class="empty">
            <p>${search ? 'No name begins with this.' : 'Nothing here yet.'}</p>
          </div>`}
    </section>
    ${isDeleting && html`<${Delete} bucket=${bucket} keys=${[...selected]} onClose=${() => setDeleting(false)}
      onDeleted=${() => { setDeleting(false); setSelected(new Set()); reload(); }} />`}`;
}

function Crumbs({bucket, prefix, mayPut}) {
  const parts = prefix.split('/').slice(0, -1);
  if (!parts.length) return html`<span class="quiet">${mayPut && 'Drop files or folders below to upload them.'}</span>`;
  return html`<nav class="crumbs" aria-label="Folders">
    <a href=${link('buckets', [bucket])}>${bucket}</a>
    ${parts.map((part, index) => html`<span aria-hidden="true">/</span>
      <a href=${link('buckets', [bucket], {prefix: `${parts.slice(0, index + 1).join('/')}/`})}>${part || '(no name)'}</a>`)}
  </nav>`;
}

/** Returns the objects to delete: the keys, and everything in the folders among them. */
async function* keysIn(bucket, keys) {
  yield keys.filter(key => !key.endsWith('/'));
  for (const folder of keys.filter(key => key.endsWith('/'))) {
    let token;
    do {
      const page = await s3Xml(bucket, '', {query: {'list-type': 2, 'encoding-type': 'url', prefix: folder, 'continuation-token': token}});
      yield allOf(page, 'Contents').map(one => decodeKey(valueOf(one, 'Key')));
      token = valueOf(page, 'NextContinuationToken') || undefined;
    } while (token);
  }
}

async function deleteAll(bucket, keys, onProgress) {
  let deleted = 0;
  for await (const all of keysIn(bucket, keys)) {
    for (const key of all.filter(one => !fitsXml(one))) {
      await s3(bucket, key, {method: 'DELETE'});
      onProgress?.(++deleted);
    }
    const some = all.filter(fitsXml);
    for (let start = 0; start < some.length; start += PAGE) {
      const list = some.slice(start, start + PAGE);
      const body = new TextEncoder().encode(
        `<Delete><Quiet>true</Quiet>${list.map(key => `<Object><Key>${escapeXml(key)}</Key></Object>`).join('')}</Delete>`);
      const response = await s3(bucket, '', {method: 'POST', query: {delete: ''}, body, headers: checksumOf(body)});
      const errors = allOf(parse(await response.text()), 'Error');
      deleted += list.length - errors.length;
      onProgress?.(deleted);
      if (errors.length) throw new Error(`${valueOf(errors[0], 'Key')}: ${valueOf(errors[0], 'Message')}`);
    }
  }
  return deleted;
}

function Delete({bucket, keys, onClose, onDeleted}) {
  const [done, setDone] = useState(0);
  const versioning = useData(async () => valueOf(await s3Xml(bucket, '', {query: {versioning: ''}}), 'Status'));
  const folders = keys.filter(key => key.endsWith('/')).length;
  return html`<${Confirm} title="Delete" action="Delete" onClose=${onClose} onConfirm=${async () => {
    toast(`Deleted ${count(await deleteAll(bucket, keys, setDone), 'object')}`);
    onDeleted();
  }}>
    <p>${keys.length === 1 ? html`Delete <strong>${keys[0]}</strong>?` : `Delete ${number(keys.length)} selected items?`}
      ${folders > 0 && ` Everything in ${count(folders, 'folder')} is deleted too.`}</p>
    <p class="quiet">${versioning.data === 'Enabled'
      ? 'This bucket keeps old versions, so you can restore them.'
      : versioning.data !== undefined && 'This bucket keeps no old versions: they cannot be restored.'}</p>
    ${done > 0 && html`<p role="status">${number(done)} deleted</p>`}
  <//>`;
}
