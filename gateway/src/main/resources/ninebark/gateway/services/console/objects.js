import {link} from './address.js';
import {download, isPublic, isRowPublic, may, s3Xml, urlOf, valueOf} from './api.js';
import {Check, Failure, Field, Form, State, VirtualList, attempt, html, useData} from './components.js';
import {Delete, Download, NewFolder, Restore, Size} from './folder-actions.js';
import {bytes, count, number, time} from './format.js';
import {isDeletedFolder, useListing} from './listing.js';
import {useEffect, useState} from './preact.js';
import {Publish, TO_PUBLISH} from './publish.js';
import {filesOf, upload, useUploaded} from './uploads.js';

/** The selection of all names in a listing that is too long to be loaded. */
const ALL = new Map();

async function readRights(bucket, prefix) {
  const anyKey = `${prefix}x`;
  const [[mayList, mayListVersions, mayGet, mayPut, mayDelete, mayGetVersions, mayPublish, mayReadVersioning], isOpen] = await Promise.all([
    may(['s3:ListBucket', bucket, prefix], ['s3:ListBucketVersions', bucket, prefix],
      ...['s3:GetObject', 's3:PutObject', 's3:DeleteObject', 's3:GetObjectVersion'].map(action => [action, bucket, anyKey]),
      [TO_PUBLISH, bucket], ['s3:GetBucketVersioning', bucket]),
    isPublic(bucket, anyKey)]);
  const versioning = mayReadVersioning ? valueOf(await s3Xml(bucket, '', {query: {versioning: ''}}), 'Status') : undefined;
  const mayRestore = mayListVersions && mayGetVersions && mayPut && (versioning ?? 'Enabled') === 'Enabled';
  return {mayList, mayListVersions: mayListVersions && versioning !== '', mayGet, mayPut, mayDelete, mayPublish, mayRestore, versioning, isPublic: isOpen};
}

/** The objects of a bucket like the files of a folder. The buttons act on the selection, or else on the whole folder. */
export default function Objects({bucket, prefix, session, withDeleted, setWithDeleted}) {
  const [search, setSearch] = useState('');
  const [order, setOrder] = useState({field: 'key', isDescending: false});
  const [selected, setSelected] = useState(new Map());
  const [dialog, setDialog] = useState();
  const [isOver, setOver] = useState(false);
  const listing = useListing(bucket, prefix + search, withDeleted, order);
  const {entries, reload} = listing;
  useUploaded(bucket, reload);
  useEffect(() => setSelected(new Map()), [search, withDeleted]);

  const isComplete = !listing.hasMore && listing.nameCount === entries.length;
  const hasSelection = selected === ALL || selected.size > 0;
  const hasAll = selected === ALL || (hasSelection && isComplete && entries.every(one => one.isDeleted || selected.has(one.key)));
  const everything = [{key: hasSelection ? prefix + search : prefix, isFolder: true}];
  const chosen = selected.size > 0 ? [...selected.values()] : everything;
  const isOneFolder = chosen.length === 1 && chosen[0].isFolder && selected !== ALL;
  const here = useData(() => readRights(bucket, prefix));
  const subfolder = hasSelection && isOneFolder && chosen[0].key;
  const below = useData(() => subfolder && readRights(bucket, subfolder), [subfolder]);
  const rights = (subfolder ? below : here).data || {};
  const mayPut = here.data?.mayPut;

  const take = async source => attempt(async () => upload(bucket, prefix, await filesOf(source)));
  const choose = event => {
    take({files: [...event.target.files]});
    event.target.value = '';
  };
  const toggle = entry => setSelected(old => {
    const next = new Map(old);
    if (!next.delete(entry.key)) next.set(entry.key, entry);
    return next;
  });
  const toggleAll = () => setSelected(hasAll ? new Map() : isComplete ? new Map(entries.filter(one => !one.isDeleted).map(one => [one.key, one])) : ALL);
  const action = (label, view, subject = chosen) => html`<button class="small" key=${label} onClick=${() => setDialog({view, subject})}>${label}</button>`;
  const title = (field, label, classes = '') => html`<button class=${`plain ${classes}`}
    onClick=${() => setOrder({field, isDescending: order.field === field ? !order.isDescending : field !== 'key'})}>${label}${
      order.field === field && html`<span role="img" aria-label=${order.isDescending ? 'descending' : 'ascending'}>${order.isDescending ? '↓' : '↑'}</span>`}</button>`;
  const row = index => {
    const entry = entries[index];
    const name = entry.key.slice(prefix.length);
    return html`<div class="entry" role="listitem" key=${entry.key}>
      <input type="checkbox" aria-label=${`Select ${name}`} checked=${selected === ALL || selected.has(entry.key)} onChange=${() => toggle(entry)} disabled=${selected === ALL || entry.isDeleted} />
      <${NameAndSize} bucket=${bucket} entry=${entry} name=${name} mayBeDeleted=${withDeleted && here.data?.mayList} />
      <span class="number when">${entry.isFolder ? '' : time(entry.modified)}</span>
    </div>`;
  };
  return html`
    <div class="head">
      <${Crumbs} bucket=${bucket} prefix=${prefix} mayPut=${mayPut} />
      ${here.data?.isPublic && html`<${State} level="warning">public: readable without a login<//>`}
      ${mayPut && html`<div class="actions creating">
        <button onClick=${() => setDialog({view: NewFolder})}>New folder</button>
        <label class="button">Upload folder<input type="file" class="hidden" webkitdirectory onChange=${choose} /></label>
        <label class="button strong">Upload files<input type="file" class="hidden" multiple onChange=${choose} /></label>
      </div>`}
    </div>
    <section class=${isOver ? 'panel over' : 'panel'}
      onDragOver=${event => { if (mayPut) { event.preventDefault(); setOver(true); } }}
      onDragLeave=${event => event.currentTarget.contains(event.relatedTarget) || setOver(false)}
      onDrop=${event => { event.preventDefault(); setOver(false); if (mayPut) take(event.dataTransfer); }}>
      <div class="head">
        <input type="search" class="search" placeholder="Names that begin with…" aria-label="Names that begin with" value=${search}
          onInput=${event => setSearch(event.target.value)} />
        ${here.data?.mayListVersions && html`<${Check} label="Show deleted objects" checked=${withDeleted} onChange=${event => setWithDeleted(event.target.checked)} />`}
        <span class="quiet" role="status">${!listing.isLoaded ? 'Loading…' : entries.length > 0 && progressOf(listing)}</span>
        ${rights.mayList && html`<div class="actions tools">
          <span class="quiet">${selected === ALL ? 'All, also those not shown:' : hasSelection ? `${number(selected.size)} selected:` : prefix ? 'This folder:' : 'This bucket:'}</span>
          ${rights.mayGet && (chosen.length === 1 && !chosen[0].isFolder
            ? html`<button class="small" onClick=${() => attempt(() => download(urlOf(bucket, chosen[0].key), chosen[0].key.slice(prefix.length)))}>Download</button>`
            : action('Download', Download, hasAll ? everything : chosen))}
          ${action('Size', Size)}
          ${isOneFolder && rights.mayRestore && action('Restore', Restore)}
          ${isOneFolder && rights.mayPublish && action(rights.isPublic ? 'Public access' : 'Publish', Publish)}
          ${hasSelection && rights.mayDelete && action('Delete', Delete)}
        </div>`}
      </div>
      ${listing.error?.code === 'AccessDenied'
        ? html`<p>Your user may not list these names. If you may use only a certain folder, open it here.</p>
          <${Form} submit="Open" onSubmit=${({name}) => { location.hash = link('buckets', [bucket], {prefix: name.replace(/\/?$/, '/')}); }}>
            <${Field} label="Folder" name="name" required spellcheck=${false} /><//>`
        : html`<${Failure} error=${listing.error} />`}
      ${entries.length > 0
        ? html`<div>
            <div class="entry titles">
              <input type="checkbox" aria-label="Select all" checked=${hasAll} indeterminate=${hasSelection && !hasAll} onChange=${toggleAll} />
              ${title('key', 'name')}${title('size', 'size', 'number')}${title('modified', 'modified', 'number when')}
            </div>
            <${VirtualList} label="Objects" count=${entries.length} render=${row} onEnd=${listing.more} /></div>`
        : listing.isLoaded && !listing.error && html`<p class="empty">${search ? 'No name begins with this.' : 'Nothing here yet.'}</p>`}
    </section>
    ${dialog && html`<${dialog.view} bucket=${bucket} folder=${prefix} chosen=${dialog.subject} versioning=${here.data.versioning} session=${session}
      onClose=${() => setDialog()} onChange=${() => { setSelected(new Map()); reload(); here.reload(); }} />`}`;
}

/** A row asks for its marks only if it stays in view for this time, so that scrolling sends no requests. */
const MARK_DELAY_MILLIS = 150;

function NameAndSize({bucket, entry, name, mayBeDeleted}) {
  const [marks, setMarks] = useState({});
  useEffect(() => {
    const read = async () => {
      const [isOpen, isDeleted] = await Promise.all([
        isRowPublic(bucket, entry.isFolder ? `${entry.key}x` : entry.key), entry.isFolder && mayBeDeleted && isDeletedFolder(bucket, entry.key)]);
      setMarks({isOpen, isDeleted});
    };
    // The user may not be allowed to list this folder. Its row is still right without marks.
    const timer = setTimeout(() => read().catch(() => setMarks({})), MARK_DELAY_MILLIS);
    return () => clearTimeout(timer);
  }, [entry, mayBeDeleted]);
  const isDeleted = entry.isDeleted || marks.isDeleted;
  return html`<span class=${isDeleted ? 'marked deleted' : 'marked'}>
      <a class=${entry.isFolder ? 'name folder' : 'name'} title=${name}
        href=${link('buckets', [bucket], entry.isFolder ? {prefix: entry.key} : {object: entry.key})}>${name}</a>
      ${marks.isOpen && !isDeleted && html`<span class="tag public">public</span>`}</span>
    <span class="number">${isDeleted ? 'deleted' : entry.isFolder ? '' : bytes(entry.size)}</span>`;
}

function progressOf({entries, nameCount, hasMore, isSorted}) {
  if (hasMore) return isSorted ? `Sorting: ${count(nameCount, 'name')} read so far…` : `${count(nameCount, 'name')} and more`;
  return `${entries.length < nameCount ? `the first ${number(entries.length)} of ` : ''}${count(nameCount, 'name')}`;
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
