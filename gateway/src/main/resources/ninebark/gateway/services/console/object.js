import {link} from './address.js';
import {admin, allOf, decodeKey, download, endpointOf, escapeXml, makeLink, may, putDocument, s3, s3Xml, settingOf, parse, tagsOf, urlOf, valueOf, withTicket} from './api.js';
import {Check, Confirm, Copyable, Dialog, Failure, Field, Form, Loaded, Source, State, Table, attempt, html, toast, useData} from './components.js';
import {bytes, count, shellWord, time} from './format.js';
import {useState} from './preact.js';

const PREVIEW_BYTES = 64 << 10;
const MAX_IMAGE_BYTES = 20 << 20;
const IMAGES = ['image/png', 'image/jpeg', 'image/gif', 'image/webp', 'image/avif', 'image/bmp'];

/** One object: what is in it, who may get it, its versions, and where its shards are. */
export default function ObjectPage({bucket, name, versionId, session}) {
  const [dialog, setDialog] = useState();
  const head = useData(() => s3(bucket, name, {method: 'HEAD', query: {versionId}}), [bucket, name, versionId]);
  const rights = useData(
    () => may([['s3:PutObject', 's3:GetObjectVersion'], bucket, name], ['s3:DeleteObject', bucket, name], ['s3:ListBucketVersions', bucket, name],
      ['s3:DeleteObjectVersion', bucket, name], ['ninebark:InspectObjects'], [`s3:PutObject${versionId ? 'Version' : ''}Tagging`, bucket, name],
      [`s3:GetObject${versionId ? 'Version' : ''}Tagging`, bucket, name], ['s3:GetBucketObjectLockConfiguration', bucket],
      ['s3:GetObjectVersion', bucket, name], ['s3:PutObjectLegalHold', bucket, name]),
    [bucket, name, versionId]);
  const [mayRestore, mayDelete, mayListVersions, mayDeleteVersion, mayInspect, mayTag, mayReadTags, mayReadLocks, mayReadVersions, mayHold] = rights.data ?? [];
  // Only the store knows which storage classes must be restored before a download.
  const isArchived = useData(async () => head.data?.headers.has('x-amz-storage-class')
    && s3(bucket, name, {query: {versionId}, headers: {range: 'bytes=0-0'}}).then(() => false, error => error.code === 'InvalidObjectState'), [head.data]).data;
  const folder = name.slice(0, name.lastIndexOf('/') + 1);
  const close = () => setDialog(undefined);
  const isGone = head.error?.status === 404 || head.error?.status === 405;
  return html`
    <div class="head">
      <h1><a class="up" href=${link('buckets', [bucket], folder ? {prefix: folder} : {})}>${bucket}${folder && `/${folder.slice(0, -1)}`}</a>
        ${name.slice(folder.length)}</h1>
      ${head.data && html`<div class="actions">
        ${isArchived === false && html`<button onClick=${() => attempt(() => download(urlOf(bucket, name, versionId), name.slice(folder.length)))}>Download</button>
          <button onClick=${() => setDialog('share')}>Share</button>`}
        ${mayDelete && !versionId && html`<button onClick=${() => setDialog('delete')}>Delete</button>`}
      </div>`}
    </div>
    ${versionId && html`<p class="notice">This is the version ${versionId}. <a href=${link('buckets', [bucket], {object: name})}>Show the current one</a></p>`}
    ${isGone
      ? html`<p class="notice warning">This object was deleted.${mayListVersions && ' Restore it from one of its versions below.'}</p>`
      : head.error?.status === 403 ? html`<p class="notice">Your user may not read this object.</p>`
      : html`<${Loaded} from=${head}>${response => html`
          <div class="grid">
            <${Preview} bucket=${bucket} name=${name} versionId=${versionId} headers=${response.headers} />
            <${Facts} headers=${response.headers} />
            ${mayReadTags && html`<${Tags} bucket=${bucket} name=${name} versionId=${versionId} mayTag=${mayTag} />`}
            ${mayReadLocks && html`<${Locks} mayHold=${mayHold} bucket=${bucket} name=${name} versionId=${versionId} />`}
          </div>`}<//>`}
    ${mayListVersions && html`<${Versions} bucket=${bucket} name=${name} mayRead=${mayReadVersions} mayRestore=${mayRestore} mayDelete=${mayDeleteVersion} onChange=${head.reload} />`}
    ${mayInspect && head.data && html`<${Placement} key=${head.data.headers.get('x-amz-version-id') ?? head.data.headers.get('etag')} bucket=${bucket} name=${name} versionId=${versionId} />`}
    ${dialog === 'share' && html`<${Share} bucket=${bucket} name=${name} versionId=${versionId} session=${session} onClose=${close} />`}
    ${dialog === 'delete' && html`<${Confirm} title="Delete object" action="Delete" onClose=${close} onConfirm=${async () => {
      await s3(bucket, name, {method: 'DELETE'});
      toast('Deleted');
      location.hash = link('buckets', [bucket], folder ? {prefix: folder} : {});
    }}><p>Delete <strong>${name}</strong>?</p><//>`}`;
}

function Preview({bucket, name, versionId, headers}) {
  const type = headers.get('content-type')?.split(';')[0] ?? '';
  const size = Number(headers.get('content-length'));
  const isImage = IMAGES.includes(type) && size <= MAX_IMAGE_BYTES;
  const text = useData(async () => {
    if (isImage || !size) return '';
    const response = await s3(bucket, name, {query: {versionId}, headers: {range: `bytes=0-${PREVIEW_BYTES - 1}`}});
    const found = new TextDecoder().decode(await response.arrayBuffer());
    // Bytes that are no text.
    return /[\0-\x08\x0e-\x1a]/.test(found) ? undefined : found;
  }, [bucket, name, versionId, headers.get('etag')]);
  const image = useData(async () => isImage && withTicket(urlOf(bucket, name, versionId)), [bucket, name, versionId, headers.get('etag')]);
  return html`<section class="panel preview"><h2>Content</h2>
    ${isImage ? html`<${Loaded} from=${image}>${url => html`<img src=${url} alt=${`Content of ${name}`} />`}<//>`
      : !size ? html`<p class="quiet">The object is empty.</p>`
      : text.error ? html`<${Failure} error=${text.error} />`
      : text.data === undefined ? html`<p class="quiet">There is no preview for this type.</p>`
      : html`<pre tabindex="0" aria-label="Beginning of the content">${text.data}</pre>
          ${size > PREVIEW_BYTES && html`<p class="quiet">The first ${bytes(PREVIEW_BYTES)} of ${bytes(size)}.</p>`}`}
  </section>`;
}

function Facts({headers}) {
  const facts = [
    ['size', bytes(headers.get('content-length'))],
    ['type', headers.get('content-type')],
    ['modified', time(headers.get('last-modified'))],
    ['storage class', headers.get('x-amz-storage-class') ?? 'STANDARD'],
    ['ETag', headers.get('etag')?.replaceAll('"', '')],
    ['version', headers.get('x-amz-version-id')],
    ['encryption', headers.get('x-amz-server-side-encryption')],
    ['website redirect', headers.get('x-amz-website-redirect-location')],
    ['restore status', headers.get('x-amz-restore')],
    ...[...headers].filter(([name]) => name.startsWith('x-amz-meta-')).map(([name, value]) => [name.slice(11), value]),
  ];
  return html`<section class="panel"><h2>Properties</h2><dl class="facts">
    ${facts.filter(([, value]) => value).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}</dl></section>`;
}

function Tags({bucket, name, versionId, mayTag}) {
  const [isEditing, setEditing] = useState(false);
  const tags = useData(async () => {
    const text = await settingOf(bucket, name, {tagging: '', versionId});
    return text ? allOf(parse(text), 'TagSet/Tag').map(tag => [valueOf(tag, 'Key'), valueOf(tag, 'Value')]) : [];
  }, [bucket, name, versionId]);
  const save = async ({text}) => {
    const list = tagsOf(text).map(({key, value}) => `<Tag><Key>${escapeXml(key)}</Key><Value>${escapeXml(value)}</Value></Tag>`);
    await putDocument(bucket, name, {tagging: '', versionId}, `<Tagging><TagSet>${list.join('')}</TagSet></Tagging>`);
    setEditing(false);
    tags.reload();
  };
  return html`<section class="panel"><div class="head"><h2>Tags</h2>
      ${mayTag && tags.data && html`<button class="plain" onClick=${() => setEditing(true)}>Edit</button>`}</div>
    <${Loaded} from=${tags}>${all => all.length
      ? html`<dl class="facts">${all.map(([key, value]) => html`<dt>${key}</dt><dd>${value}</dd>`)}</dl>`
      : html`<p class="quiet">No tags.</p>`}<//>
    ${isEditing && html`<${Dialog} title="Edit tags" onClose=${() => setEditing(false)}>
      <${Form} onSubmit=${save} onCancel=${() => setEditing(false)}>
        <${Field} as="textarea" label="One tag per line" hint="For example: project=apollo" name="text" class="short" autofocus
          defaultValue=${tags.data.map(([key, value]) => `${key}=${value}`).join('\n')} />
      <//><//>`}
  </section>`;
}

/** Retention and legal hold, if the bucket allows locks. */
function Locks({bucket, name, versionId, mayHold}) {
  const locks = useData(async () => {
    if (!await settingOf(bucket, '', {'object-lock': ''})) return {};
    const [retention, hold] = await Promise.all([
      settingOf(bucket, name, {retention: '', versionId}), settingOf(bucket, name, {'legal-hold': '', versionId})]);
    return {
      isPossible: true,
      mode: retention && valueOf(parse(retention), 'Mode'),
      until: retention && valueOf(parse(retention), 'RetainUntilDate'),
      hold: hold ? valueOf(parse(hold), 'Status') : 'OFF',
    };
  }, [bucket, name, versionId]);
  if (!locks.data?.isPossible) return null;
  const {mode, until, hold} = locks.data;
  const setHold = event => attempt(async () => {
    await putDocument(bucket, name, {'legal-hold': '', versionId}, `<LegalHold><Status>${event.target.checked ? 'ON' : 'OFF'}</Status></LegalHold>`);
    locks.reload();
  });
  return html`<section class="panel"><h2>Lock</h2>
    <p>${mode
      ? html`This version cannot be deleted until <strong>${time(until)}</strong>, ${mode === 'COMPLIANCE' ? 'by anyone' : 'except by users with the right to bypass governance'}.`
      : 'No retention.'}</p>
    <${Check} label="Legal hold: keep this version until the hold is removed" disabled=${!mayHold} checked=${hold === 'ON'} onChange=${setHold} />
  </section>`;
}

function Versions({bucket, name, mayRead, mayRestore, mayDelete, onChange}) {
  const [removed, setRemoved] = useState();
  const versions = useData(async () => {
    const page = await s3Xml(bucket, '', {query: {versions: '', prefix: name, 'encoding-type': 'url'}});
    // Newest first, in the order of the listing. Longer keys that begin with this one follow.
    return [...page.children]
      .filter(one => ['Version', 'DeleteMarker'].includes(one.localName) && decodeKey(valueOf(one, 'Key')) === name)
      .map(one => ({
        id: valueOf(one, 'VersionId'),
        isCurrent: valueOf(one, 'IsLatest') === 'true',
        isMarker: one.localName === 'DeleteMarker',
        modified: valueOf(one, 'LastModified'),
        size: valueOf(one, 'Size'),
      }));
  }, [bucket, name]);
  const reload = () => {
    versions.reload();
    onChange();
  };
  const askToRemove = version => attempt(async () => {
    const headers = mayRead ? await s3(bucket, name, {method: 'HEAD', query: {versionId: version.id}}).then(found => found.headers, () => undefined) : undefined;
    const isLocked = headers?.get('x-amz-object-lock-legal-hold') === 'ON' || new Date(headers?.get('x-amz-object-lock-retain-until-date')) > Date.now();
    setRemoved({...version, isLocked});
  });
  const removeNow = version => attempt(async () => {
    await s3(bucket, name, {method: 'DELETE', query: {versionId: version.id}});
    reload();
  });
  const restore = version => attempt(async () => {
    const source = `/${bucket}/${encodeURIComponent(name)}?versionId=${encodeURIComponent(version.id)}`;
    await s3(bucket, name, {method: 'PUT', headers: {'x-amz-copy-source': source}});
    toast('Restored');
    reload();
  });
  return html`<section class="panel"><h2>Versions</h2><${Loaded} from=${versions}>${all => html`
    <${Table} caption="Versions" rows=${all} empty="There is no version." columns=${[
      {name: 'written', of: one => html`${time(one.modified, true)}${one.isCurrent && html` <span class="tag">current</span>`}`},
      {name: 'size', number: true, of: one => (one.isMarker ? 'deleted' : bytes(one.size))},
      {name: '', number: true, of: one => html`<span class="actions end">
        ${!one.isMarker && mayRead && html`<a class="button plain" href=${link('buckets', [bucket], {object: name, version: one.id})}>Show</a>`}
        ${!one.isMarker && !one.isCurrent && mayRestore && html`<button class="plain" onClick=${() => restore(one)}>Restore</button>`}
        ${one.isMarker && one.isCurrent && mayDelete && html`<button class="plain" onClick=${() => removeNow(one)}>Undo the deletion</button>`}
        ${!one.isMarker && mayDelete && html`<button class="plain" onClick=${() => askToRemove(one)}>Delete permanently</button>`}</span>`},
    ]} />`}<//>
    ${removed?.isLocked ? html`<${Dialog} title="This version is locked" onClose=${() => setRemoved(undefined)}><p>It cannot be deleted until its retention and its legal hold have ended.</p><//>`
      : removed && html`<${Confirm} title="Delete version" action="Delete permanently" onClose=${() => setRemoved(undefined)} onConfirm=${async () => {
      await s3(bucket, name, {method: 'DELETE', query: {versionId: removed.id}});
      setRemoved(undefined);
      reload();
    }}><p>Delete the version of ${time(removed.modified, true)}? It cannot be restored.</p><//>`}
  </section>`;
}

/** The page of a large object examines only so many stripes, because each costs a read on all its disks. */
const EXAMINED_STRIPES = 64;

/** Where the shards are, and which failures would lose the object. */
function Placement({bucket, name, versionId}) {
  const found = useData(() => admin('/explain/object', {bucket, key: name, version: versionId, stripes: EXAMINED_STRIPES}), [bucket, name, versionId]);
  return html`<section class="panel"><h2>Where it is stored</h2><${Loaded} from=${found}>${object => html`
    <p>${object.nextAction
      ? html`Next <a href=${link('buckets', [bucket], {tab: 'lifecycle'})}>lifecycle action</a>: <strong>${object.nextAction.action}</strong> at ${time(object.nextAction.at)}, by the rule ${object.nextAction.rule}.`
      : html`No <a href=${link('buckets', [bucket], {tab: 'lifecycle'})}>lifecycle rule</a> will change it.`}</p>
    ${object.examinedBytes > 0 && html`<p>The object is large, so the following describes only its first ${bytes(object.examinedBytes)}.</p>`}
    ${Object.entries(object.bytesByTier).map(([tier, size]) => html`<p>${bytes(size)} are in the remote tier ${tier}, which keeps one copy at its provider.</p>`)}
    ${object.stripeCount === 0
      ? Object.keys(object.bytesByTier).length === 0 && html`<p>The object is small: its ${bytes(object.inlineBytes)} are stored in the index, on all its replicas.</p>`
      : html`<${Redundancy} object=${object} /><${Shards} stripe=${object.stripes[0]} stripes=${object.stripeCount} isLocal=${object.hasLocalDisks} />`}
    <${Source} command=${`explain object ${shellWord(`s3://${bucket}/${name}`)}`} />`}<//>
  </section>`;
}

function Redundancy({object}) {
  const diskCount = Math.min(...object.stripes.map(stripe => stripe.remainingRedundancy));
  // Disks on one physical drive fail together, so the drives decide.
  const driveCount = object.remainingDrives ?? diskCount;
  const {nodes, azs} = object.lostWith;
  return html`<p>${diskCount < 0 ? html`<${State} level="critical">It cannot be read until offline disks are back.<//>`
      : driveCount <= 0 ? html`<${State} level="warning">No drive may fail now: the failure of one can lose this object.<//>`
      : html`<${State} level="ok">Its shards survive the failure of any ${count(driveCount, 'drive')} now.<//>`}</p>
    ${diskCount > 0 && driveCount < diskCount && html`<p class="quiet">It would survive the loss of ${count(diskCount, 'disk')}, but several of its disks share a physical drive.</p>`}
    ${diskCount >= 0 && !object.hasLocalDisks && html`<p class="quiet">It survives the failure of any ${count(nodes.count - 1, 'node')} or ${
      count(azs.count - 1, 'availability zone')}. It would not survive the loss of ${azs.sets[0].join(' and ')}.</p>`}`;
}

const SHARDS = {
  stored: ['ok', ''],
  implicit: ['ok', ', all zero'],
  offline: ['warning', ', offline'],
  missing: ['critical', ', missing'],
  damaged: ['critical', ', damaged'],
};

function Shards({stripe, stripes, isLocal}) {
  const azs = isLocal ? ['disks'] : [...new Set(stripe.shards.map(shard => shard.az))].sort();
  return html`<div class="azs">${azs.map(az => html`<div><h3>${az}</h3><ul>
      ${stripe.shards.filter(shard => isLocal || shard.az === az).map(shard => html`<li>
        <${State} level=${SHARDS[shard.state][0]}>shard ${shard.shard} <span class="quiet">${
          `${isLocal ? '' : `${shard.node}:`}${shard.folder ?? shard.disk.slice(0, 8)}${SHARDS[shard.state][1]}`}</span><//></li>`)}</ul></div>`)}</div>
    <p class="quiet">${stripe.scheme}${stripes > 1 ? `; the first of ${count(stripes, 'examined stripe')}` : ''}</p>`;
}

const TIMES = {3600: '1 hour', 86400: '1 day', 604800: '7 days'};

function Share({bucket, name, versionId, session, onClose}) {
  const [made, setMade] = useState();
  const make = async ({seconds, endpoint}) => {
    const address = endpoint.replace(/\/+$/, '');
    localStorage.setItem('endpoint', address);
    setMade(await makeLink({endpoint: address, bucket, key: name, version: versionId ?? '', seconds: Number(seconds)}));
  };
  return html`<${Dialog} title="Share" onClose=${onClose}>
    <p>Anyone with this link can download the object without logging in. It gives no other access.</p>
    <${Form} submit="Make link" onSubmit=${make}>
      <${Field} as="select" label="It works for" name="seconds">${Object.entries(TIMES).map(([seconds, label]) =>
        html`<option value=${seconds} selected=${seconds === '86400'}>${label}</option>`)}<//>
      <${Field} label="Address of the store, as the receivers reach it" name="endpoint" type="url" required defaultValue=${endpointOf(session)} />
    <//>
    ${made && html`<${Copyable} label="Link" text=${made.url} /><p class="quiet">Until ${time(made.expires)}, or until your access key is removed.</p>`}
  <//>`;
}
