import {link} from './address.js';
import {admin, allOf, isRowPublic, may, s3, s3Xml, settingOf, valueOf} from './api.js';
import {Check, Dialog, Field, Form, Loaded, Source, Table, Tabs, VERSIONS_NEED_SPACE, attempt, html, useData} from './components.js';
import {bytes, number, time} from './format.js';
import Settings, {SETTINGS} from './bucket-settings.js';
import Events from './events.js';
import {LifecycleRules} from './lifecycle.js';
import Objects from './objects.js';
import ObjectPage from './object.js';
import {useEffect, useState} from './preact.js';

/** The list of buckets, or one of them: its objects, one object, its rules or its settings. */
export default function Buckets({path: [bucket], query, session}) {
  if (!bucket) return html`<${List} session=${session} />`;
  if (query.object !== undefined) {
    return html`<${ObjectPage} key=${query.object} bucket=${bucket} name=${query.object} versionId=${query.version} session=${session} />`;
  }
  return html`<${Bucket} key=${bucket} bucket=${bucket} query=${query} session=${session} />`;
}

/** The views of a bucket. A user sees those for which they have one of the rights. */
const VIEWS = {
  lifecycle: {name: 'Lifecycle', rights: ['s3:GetLifecycleConfiguration'], component: LifecycleRules},
  events: {name: 'Events', rights: ['s3:GetBucketNotification'], component: Events},
  settings: {name: 'Settings', rights: SETTINGS, component: Settings},
};

function Bucket({bucket, query, session}) {
  const [withDeleted, setWithDeleted] = useState(false);
  const folder = query.prefix?.slice(0, query.prefix.lastIndexOf('/') + 1) ?? '';
  const allowed = useData(async () => {
    const rights = Object.values(VIEWS).flatMap(view => view.rights);
    const answers = await may(...rights.map(right => [right, bucket]));
    return Object.keys(VIEWS).filter(id => VIEWS[id].rights.some(right => answers[rights.indexOf(right)]));
  });
  const tab = (allowed.data ?? Object.keys(VIEWS)).includes(query.tab) ? query.tab : 'objects';
  return html`<div class="head"><h1><a class="up" href=${link('buckets')}>Buckets</a>${bucket}</h1></div>
    <${Tabs} label="Views of the bucket" current=${tab} tabs=${{objects: 'Objects', ...Object.fromEntries((allowed.data ?? []).map(id => [id, VIEWS[id].name]))}}
      href=${id => link('buckets', [bucket], id === 'objects' ? {} : {tab: id})} />
    ${tab === 'objects'
      ? html`<${Objects} key=${folder} bucket=${bucket} prefix=${folder} session=${session} withDeleted=${withDeleted} setWithDeleted=${setWithDeleted} />`
      : html`<${VIEWS[tab].component} bucket=${bucket} session=${session} />`}`;
}

function List() {
  const [isCreating, setCreating] = useState(false);
  const buckets = useData(async () => {
    try {
      return allOf(await s3Xml(), 'Buckets/Bucket');
    } catch (error) {
      // The user may see none, but perhaps use one that allows only uploads.
      if (error.code === 'AccessDenied') return null;
      throw error;
    }
  });
  const rights = useData(() => may(['s3:CreateBucket'], ['ninebark:GetStatus']));
  const [mayCreate, mayReadUse] = rights.data ?? [];
  const use = useData(async () => new Map(
    mayReadUse ? (await admin('/quotas', {buckets: 'all'})).quotas.map(one => [one.name, one]) : []), [mayReadUse]);
  const name = bucket => valueOf(bucket, 'Name');
  const marks = usePublicMarks(buckets.data?.map(name));
  if (buckets.data === null) return html`<${OpenByName} />`;
  return html`<div class="head"><h1>Buckets</h1>
      ${mayCreate && html`<button class="primary" onClick=${() => setCreating(true)}>Create bucket</button>`}</div>
    <section class="panel"><${Loaded} from=${buckets}>${all => html`
      <${Table} caption="Buckets" rows=${all} empty="There is no bucket yet." columns=${[
        {name: 'name', of: bucket => html`<a class="name" href=${link('buckets', [name(bucket)])}>${name(bucket)}</a>${
          marks.has(name(bucket)) && html` <span class="tag public">${marks.get(name(bucket))}</span>`}`},
        ...(mayReadUse ? [
          {name: 'size of all versions', number: true, of: bucket => (use.data?.has(name(bucket)) ? bytes(use.data.get(name(bucket)).bytes) : '')},
          {name: 'versions', number: true, wide: true, of: bucket => (use.data?.has(name(bucket)) ? number(use.data.get(name(bucket)).objects) : '')},
        ] : []),
        {name: 'created', number: true, of: bucket => time(valueOf(bucket, 'CreationDate'))},
      ]} />
      ${mayReadUse && html`<p class="quiet">Sizes include old versions, as quotas do. A restored or copied object counts again, even where it shares the space of its original.</p>
        <${Source} command="bucket quota show" />`}`}<//></section>
    ${isCreating && html`<${Create} onClose=${() => setCreating(false)} />`}`;
}

/** Returns the buckets that anyone may read, or a part of them. They are examined one at a time, while the page is open. */
function usePublicMarks(names) {
  const [marks, setMarks] = useState(new Map());
  useEffect(() => {
    let isOpen = true;
    const markOf = async bucket => {
      const [mayRead] = await may([['s3:GetBucketPolicyStatus', 's3:GetBucketPublicAccessBlock'], bucket]);
      return mayRead && (await settingOf(bucket, '', {policyStatus: ''}))?.includes('>true<')
        && !(await settingOf(bucket, '', {publicAccessBlock: ''}))?.includes('<RestrictPublicBuckets>true') && 'partly public';
    };
    const read = async () => {
      const whole = await Promise.all(names.map(bucket => isRowPublic(bucket, 'x')));
      setMarks(new Map(names.filter((_, index) => whole[index]).map(bucket => [bucket, 'public'])));
      for (const bucket of names.filter((_, index) => !whole[index])) {
        // A bucket may have been deleted meanwhile.
        const mark = isOpen && await markOf(bucket).catch(() => false);
        if (mark) setMarks(old => new Map(old).set(bucket, mark));
      }
    };
    if (names) attempt(read);
    return () => (isOpen = false);
  }, [names?.join()]);
  return marks;
}

/** Opens a bucket for a user who may use it, but not list all of them. */
function OpenByName() {
  return html`<h1>Buckets</h1><section class="panel">
    <p>Your user is not allowed to list the buckets. If you know the name of your bucket, enter it here.</p>
    <${Form} submit="Open" onSubmit=${({name}) => { location.hash = link('buckets', [name.trim()]); }}>
      <${Field} label="Name of the bucket" name="name" required autofocus spellcheck=${false} />
    <//></section>`;
}

function Create({onClose}) {
  const [mayKeep, mayLock] = useData(() => may(['s3:PutBucketVersioning'], [['s3:PutBucketVersioning', 's3:PutBucketObjectLockConfiguration']])).data ?? [];
  const create = async ({name, versioning, lock}) => {
    await s3(name, '', {method: 'PUT', headers: lock ? {'x-amz-bucket-object-lock-enabled': 'true'} : {}});
    if (versioning && !lock) {
      await s3(name, '', {
        method: 'PUT', query: {versioning: ''}, body: '<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>',
      });
    }
    onClose();
    location.hash = link('buckets', [name]);
  };
  return html`<${Dialog} title="Create bucket" onClose=${onClose}>
    <${Form} submit="Create" onSubmit=${create} onCancel=${onClose}>
      <${Field} label="Name" name="name" required autofocus minlength="3" maxlength="63" spellcheck=${false}
        pattern="[a-z0-9][a-z0-9.\\-]+[a-z0-9]" title="3 to 63 lower-case letters, digits, dots and hyphens"
        hint="Lower-case letters, digits, dots and hyphens." />
      ${mayKeep && html`<${Check} name="versioning" label="Keep old versions, so that deleted and overwritten objects can be restored" />
      <small class="below-check">${VERSIONS_NEED_SPACE}</small>`}
      ${mayLock && html`<${Check} name="lock" label="Allow locks (Object Lock) that protect versions against deletion; this needs versioning and cannot be turned off later" />`}
    <//>
  <//>`;
}
