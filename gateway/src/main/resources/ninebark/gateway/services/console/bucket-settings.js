import {link} from './address.js';
import {admin, command, may, parse, putDocument, s3, settingOf, valueOf} from './api.js';
import {Check, Confirm, Failure, Field, Form, Loaded, VERSIONS_NEED_SPACE, html, toast, useData} from './components.js';
import {bytes, count, indented} from './format.js';
import {useState} from './preact.js';
import {BucketTargets} from './replication.js';

const VERSIONING = 's3:GetBucketVersioning';
const PUBLIC_ACCESS = 's3:GetBucketPublicAccessBlock';

/** All settings of a bucket: forms for the simple ones, and the documents themselves for the others. */
export default function Settings({bucket}) {
  const rights = useData(async () => {
    const actions = ['s3:DeleteBucket', 'ninebark:GetStatus', 'ninebark:ManageQuotas', ...SETTINGS, ...SETTINGS.map(changeOf)];
    const allowed = await may(...actions.map(action => [action, action.startsWith('s3:') ? bucket : '']));
    return new Set(actions.filter((_, index) => allowed[index]));
  }, [bucket]);
  return html`<${Loaded} from=${rights}>${allowed => html`
    <div class="grid">
      ${allowed.has(VERSIONING) && html`<${Versioning} bucket=${bucket} mayChange=${allowed.has(changeOf(VERSIONING))} />`}
      ${allowed.has('ninebark:GetStatus') && html`<${Use} bucket=${bucket} mayChange=${allowed.has('ninebark:ManageQuotas')} />`}
      ${allowed.has(PUBLIC_ACCESS) && html`<${PublicAccess} bucket=${bucket} mayChange=${allowed.has(changeOf(PUBLIC_ACCESS))} />`}
    </div>
    ${allowed.has('ninebark:GetStatus') && html`<${BucketTargets} bucket=${bucket} />`}
    ${DOCUMENTS.filter(one => allowed.has(one.right)).map(one =>
      html`<${Document} key=${one.name} bucket=${bucket} of=${one} mayChange=${allowed.has(changeOf(one.right))} />`)}
    ${allowed.has('s3:DeleteBucket') && html`<${Remove} bucket=${bucket} />`}`}<//>`;
}

function Versioning({bucket, mayChange}) {
  const state = useData(async () => valueOf(parse(await settingOf(bucket, '', {versioning: ''})), 'Status'), [bucket]);
  const isRequired = useData(async () => {
    const [mayReadLock, mayReadTargets] = await may(['s3:GetBucketObjectLockConfiguration', bucket], ['s3:GetReplicationConfiguration', bucket]);
    return Boolean((mayReadLock && await settingOf(bucket, '', {'object-lock': ''})) || (mayReadTargets && await settingOf(bucket, '', {replication: ''})));
  }, [bucket]).data;
  const save = async ({status}) => {
    await putDocument(bucket, '', {versioning: ''}, `<VersioningConfiguration><Status>${status}</Status></VersioningConfiguration>`);
    toast('Saved');
    state.reload();
  };
  return html`<section class="panel"><h2>Old versions</h2><${Loaded} from=${state}>${status => html`
    <p>${status === 'Enabled' ? 'Deleted and overwritten objects are kept, and can be restored.'
      : status === 'Suspended' ? 'New changes keep no old versions. Those from before are still there.'
      : 'Deleted and overwritten objects are lost at once.'}</p>
    ${mayChange && status !== 'Enabled' && html`<p class="quiet">You can keep old versions. ${VERSIONS_NEED_SPACE}</p>`}
    ${isRequired && html`<p class="quiet">This cannot be turned off, because the bucket has Object Lock or is replicated.</p>`}
    ${mayChange && isRequired === false && html`<${Form} submit=${status === 'Enabled' ? 'Stop keeping versions' : 'Keep old versions'} onSubmit=${save}>
      <input type="hidden" name="status" value=${status === 'Enabled' ? 'Suspended' : 'Enabled'} /><//>`}`}<//>
  </section>`;
}

const GIB = 2 ** 30;

function Use({bucket, mayChange}) {
  const use = useData(async () => (await admin('/quotas', {bucket})).quotas[0], [bucket]);
  const save = async ({size, objects}) => {
    await command('/quotas/set', {
      bucket, bytes: size ? Math.round(size * GIB) : undefined, objects: objects || undefined,
    });
    toast('Saved');
    use.reload();
  };
  return html`<section class="panel"><h2>Usage and quota</h2><${Loaded} from=${use}>${now => html`
    <p class="figure">${bytes(now.bytes)} <small>in ${count(now.objects, 'version')}</small></p>
    ${mayChange && html`<${Form} submit="Save quota" onSubmit=${save}>
      <div class="row">
        <${Field} label="Maximum size in GiB" name="size" type="number" min="0" step="any" placeholder="no limit"
          defaultValue=${now.quotaBytes === undefined ? '' : now.quotaBytes / GIB} />
        <${Field} label="Maximum number of versions" name="objects" type="number" min="0" placeholder="no limit" defaultValue=${now.quotaObjects ?? ''} />
      </div><//>`}`}<//>
  </section>`;
}

const BLOCKS = {
  BlockPublicAcls: 'Refuse new public ACLs',
  IgnorePublicAcls: 'Ignore public ACLs',
  BlockPublicPolicy: 'Refuse policies that allow everyone',
  RestrictPublicBuckets: 'Ignore policies that allow everyone',
};

function PublicAccess({bucket, mayChange}) {
  const state = useData(async () => (await settingOf(bucket, '', {publicAccessBlock: ''})) ?? '', [bucket]);
  const save = async values => {
    const settings = Object.keys(BLOCKS).map(name => `<${name}>${Boolean(values[name])}</${name}>`).join('');
    await putDocument(bucket, '', {publicAccessBlock: ''}, `<PublicAccessBlockConfiguration>${settings}</PublicAccessBlockConfiguration>`);
    toast('Saved');
    state.reload();
  };
  return html`<section class="panel"><h2>Public access</h2><${Loaded} from=${state}>${text => html`
    <${Form} onSubmit=${mayChange && save}>${Object.entries(BLOCKS).map(([name, label]) => html`
      <${Check} name=${name} label=${label} disabled=${!mayChange} defaultChecked=${text && valueOf(parse(text), name) === 'true'} />`)}<//>`}<//>
  </section>`;
}

const DOCUMENTS = [
  {
    name: 'Policy', query: 'policy', right: 's3:GetBucketPolicy', hint: 'Who may do what in this bucket, as JSON. To make a folder public, open it and choose Publish.',
    example: bucket => JSON.stringify({
      Version: '2012-10-17',
      Statement: [{Effect: 'Deny', Principal: '*', Action: 's3:DeleteObject*', Resource: `arn:aws:s3:::${bucket}/archive/*`}],
    }, undefined, 2),
  },
  {
    name: 'Encryption', query: 'encryption', right: 's3:GetEncryptionConfiguration', hint: 'The key for new objects.',
    example: () => `<ServerSideEncryptionConfiguration>
  <Rule>
    <ApplyServerSideEncryptionByDefault><SSEAlgorithm>AES256</SSEAlgorithm></ApplyServerSideEncryptionByDefault>
  </Rule>
</ServerSideEncryptionConfiguration>`,
  },
  {
    name: 'Browser access (CORS)', query: 'cors', right: 's3:GetBucketCORS', hint: 'The web pages whose scripts may use this bucket.',
    example: () => `<CORSConfiguration>
  <CORSRule>
    <AllowedOrigin>https://app.example</AllowedOrigin>
    <AllowedMethod>GET</AllowedMethod>
    <AllowedMethod>PUT</AllowedMethod>
    <AllowedHeader>*</AllowedHeader>
  </CORSRule>
</CORSConfiguration>`,
  },
];

/** The rights to read settings. */
export const SETTINGS = [VERSIONING, PUBLIC_ACCESS, ...DOCUMENTS.map(one => one.right)];

const changeOf = right => right.replace(':Get', ':Put');

function Document({bucket, of: {name, query, hint, example}, mayChange}) {
  const [draft, setDraft] = useState();
  const saved = useData(async () => {
    const text = await settingOf(bucket, '', {[query]: ''});
    return text ? indented(text) : '';
  }, [bucket, query]);
  const done = () => {
    toast('Saved');
    setDraft(undefined);
    saved.reload();
  };
  const save = async ({text}) => {
    if (text.trim()) await putDocument(bucket, '', {[query]: ''}, text.trim());
    else await s3(bucket, '', {method: 'DELETE', query: {[query]: ''}});
    done();
  };
  return html`<section class="panel"><div class="head"><div><h2>${name}</h2><p class="quiet">${hint}</p></div>
      ${mayChange && saved.data !== undefined && draft === undefined && html`<div class="actions">
        ${!saved.data && html`<button onClick=${() => setDraft(example(bucket))}>Begin with an example</button>`}
        <button onClick=${() => setDraft(saved.data)}>${saved.data ? 'Edit' : 'Write'}</button></div>`}</div>
    ${saved.error ? html`<${Failure} error=${saved.error} />`
      : draft !== undefined
        ? html`<${Form} onSubmit=${save} onCancel=${() => setDraft(undefined)}>
            <${Field} as="textarea" label=${`${name} as text`} hint="An empty text removes it." name="text" defaultValue=${draft} spellcheck=${false} autofocus /><//>`
        : saved.data && html`<pre tabindex="0" aria-label=${name}>${saved.data}</pre>`}
  </section>`;
}

function Remove({bucket}) {
  const [isAsked, setAsked] = useState(false);
  const hasContent = useData(async () => {
    const [mayListVersions, mayList] = await may(['s3:ListBucketVersions', bucket], ['s3:ListBucket', bucket]);
    return (mayListVersions || mayList) && (await settingOf(bucket, '', {versions: mayListVersions ? '' : undefined, 'max-keys': 1, 'encoding-type': 'url'})).includes('<Key>');
  }, [bucket]).data;
  return html`<section class="panel"><div class="head"><div><h2>Delete bucket</h2><p class="quiet">The bucket must be empty, and must not contain old versions either.</p></div>
      ${hasContent === false && html`<button onClick=${() => setAsked(true)}>Delete bucket</button>`}</div>
    ${isAsked && html`<${Confirm} title="Delete bucket" action="Delete" onClose=${() => setAsked(false)} onConfirm=${async () => {
      await s3(bucket, '', {method: 'DELETE'});
      toast('Deleted');
      location.hash = link('buckets');
    }}><p>Delete the bucket <strong>${bucket}</strong>?</p><//>`}
  </section>`;
}
