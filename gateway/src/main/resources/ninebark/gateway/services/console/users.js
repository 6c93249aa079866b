import {link} from './address.js';
import {endpointOf, iam, iamList, may, s3Xml, allOf, valueOf} from './api.js';
import {Check, Confirm, Copyable, Dialog, Field, Form, Loaded, State, Table, attempt, html, toast, useData} from './components.js';
import {ago, time} from './format.js';
import {HolderPolicies, removePolicies, toRemovePolicies} from './holder-policies.js';
import {bucketPolicy, pretty} from './policy-text.js';
import {useState} from './preact.js';

/** The limit of IAM for one user. */
const MAX_KEYS = 2;

/** All users, with a form that creates one for an application. */
export function Users({session}) {
  const [filter, setFilter] = useState('');
  const [isCreating, setCreating] = useState(false);
  const users = useData(() => iamList('ListUsers', 'Users'));
  const rights = useData(() => may([['iam:CreateUser', 'iam:PutUserPolicy', 'iam:CreateAccessKey']]));
  return html`<section class="panel">
    <div class="head"><h1>Users</h1><div class="actions">
      <input type="search" aria-label="Find users" placeholder="Find" value=${filter} onInput=${event => setFilter(event.target.value)} />
      ${rights.data?.[0] && html`<button class="primary" onClick=${() => setCreating(true)}>New user</button>`}
    </div></div>
    <${Loaded} from=${users}>${all => html`<${Table} caption="Users"
      rows=${all.map(user => ({key: valueOf(user, 'UserName'), created: valueOf(user, 'CreateDate'), arn: valueOf(user, 'Arn')}))
        .filter(user => user.key.toLowerCase().includes(filter.trim().toLowerCase()))}
      empty=${all.length ? 'No user has such a name.' : 'No users yet. Give each application one of its own, with only the rights that it needs.'}
      columns=${[
        {name: 'name', of: user => html`<a href=${link('access', ['users', user.key])}>${user.key}</a>`},
        {name: 'ARN', wide: true, of: user => html`<code>${user.arn}</code>`},
        {name: 'created', of: user => html`<span title=${time(user.created)}>${ago(user.created)}</span>`},
      ]} />`}<//>
    ${isCreating && html`<${NewUser} session=${session} onClose=${() => { setCreating(false); users.reload(); }} />`}
  </section>`;
}

async function buckets() {
  const listed = await s3Xml('');
  return allOf(listed, 'Buckets/Bucket').map(bucket => valueOf(bucket, 'Name'));
}

/** Creates a user with a policy and an access key, or nothing if one of these is refused. */
async function create(name, policy) {
  await iam('CreateUser', {UserName: name});
  try {
    if (policy) await iam('PutUserPolicy', {UserName: name, PolicyName: 'bucket-access', PolicyDocument: pretty(policy)});
    return await newKey(name);
  } catch (error) {
    if (policy) await iam('DeleteUserPolicy', {UserName: name, PolicyName: 'bucket-access'}).catch(() => {});
    await iam('DeleteUser', {UserName: name}).catch(() => {});
    throw error;
  }
}

async function newKey(name) {
  const key = await iam('CreateAccessKey', {UserName: name});
  return {id: valueOf(key, 'AccessKey/AccessKeyId'), secret: valueOf(key, 'AccessKey/SecretAccessKey')};
}

function NewUser({session, onClose}) {
  const [key, setKey] = useState();
  const [choice, setChoice] = useState({bucket: '', prefix: '', read: true, write: true, remove: false});
  const names = useData(buckets);
  const policy = bucketPolicy(choice);
  const set = field => event => setChoice(old => ({...old, [field]: event.target.type === 'checkbox' ? event.target.checked : event.target.value}));
  if (key) return html`<${KeyOnce} title="The user is ready" value=${key} session=${session} onClose=${onClose} />`;
  return html`<${Dialog} title="New user" onClose=${onClose}>
    <${Form} submit="Create user and key" onCancel=${onClose} onSubmit=${async ({name}) => setKey(await create(name.trim(), policy))}>
      <${Field} label="Name" name="name" required autofocus placeholder="backup-server" spellcheck=${false} />
      <div class="row">
        <${Field} label="May use" as="select" value=${choice.bucket} onChange=${set('bucket')}>
          <option value="">no bucket yet</option>
          <option value="*">all buckets</option>
          ${names.data?.map(name => html`<option value=${name}>${name}</option>`)}
        <//>
        ${choice.bucket && choice.bucket !== '*' && html`<${Field} label="Only keys that begin with" placeholder="all keys" value=${choice.prefix} onInput=${set('prefix')} />`}
      </div>
      ${choice.bucket && html`<fieldset class="checks"><legend>May</legend>
        <${Check} label="list and read" checked=${choice.read} onChange=${set('read')} />
        <${Check} label="write" checked=${choice.write} onChange=${set('write')} />
        <${Check} label="delete" checked=${choice.remove} onChange=${set('remove')} />
      </fieldset>`}
      ${policy && html`<details><summary>Resulting policy</summary><pre tabindex="0" aria-label="Resulting policy">${pretty(policy)}</pre></details>`}
    <//>
  <//>`;
}

/** Shows a new key. The store cannot show its secret again. */
function KeyOnce({title, value, session, onClose}) {
  const settings = `AWS_ACCESS_KEY_ID=${value.id}
AWS_SECRET_ACCESS_KEY=${value.secret}
AWS_ENDPOINT_URL=${endpointOf(session)}
AWS_REGION=${session.region}`;
  return html`<${Dialog} title=${title} onClose=${onClose}>
    <p class="notice warning">Copy the secret key now. It is not shown again.</p>
    <h3>Access key</h3><${Copyable} label="Access key" text=${value.id} />
    <h3>Secret key</h3><${Copyable} label="Secret key" text=${value.secret} />
    <h3>Settings for AWS tools and SDKs</h3><${Copyable} label="Settings" text=${settings} />
    <form method="dialog" onSubmit=${event => { event.preventDefault(); onClose(); }}><footer><button class="primary">Done</button></footer></form>
  <//>`;
}

/** Returns when an access key was last used; undefined if never, or if the user may not know. */
const lastUse = id => iam('GetAccessKeyLastUsed', {AccessKeyId: id}).then(found => valueOf(found, 'AccessKeyLastUsed/LastUsedDate'), () => undefined);

/** One user: keys, policies and groups. */
export function User({name, session}) {
  const [dialog, setDialog] = useState();
  const user = useData(async () => valueOf(await iam('GetUser', {UserName: name}), 'User/Arn'), [name]);
  const rights = useData(() => may(['iam:CreateAccessKey'], ['iam:UpdateAccessKey'], ['iam:DeleteAccessKey'], ['iam:AddUserToGroup'], ['iam:RemoveUserFromGroup'],
    [['iam:DeleteUser', 'iam:ListAccessKeys', 'iam:DeleteAccessKey', 'iam:ListGroupsForUser', 'iam:RemoveUserFromGroup', ...toRemovePolicies('User')]]));
  const [mayCreateKey, mayDisable, mayDeleteKey, mayJoin, mayLeave, mayDelete] = rights.data ?? [];
  const keys = useData(async () => Promise.all((await iamList('ListAccessKeys', 'AccessKeyMetadata', {UserName: name})).map(async key => ({
    key: valueOf(key, 'AccessKeyId'), active: valueOf(key, 'Status') === 'Active', created: valueOf(key, 'CreateDate'), used: await lastUse(valueOf(key, 'AccessKeyId')),
  }))), [name]);
  const groups = useData(() => iamList('ListGroupsForUser', 'Groups', {UserName: name}), [name]);
  const close = () => { setDialog(); keys.reload(); groups.reload(); };
  const remove = async () => {
    for (const {key} of keys.data ?? []) await iam('DeleteAccessKey', {UserName: name, AccessKeyId: key});
    for (const group of groups.data ?? []) await iam('RemoveUserFromGroup', {UserName: name, GroupName: valueOf(group, 'GroupName')});
    await removePolicies('User', name);
    await iam('DeleteUser', {UserName: name});
    toast(`Deleted ${name}`);
    location.hash = link('access', ['users']);
  };
  const setStatus = (id, status) => attempt(async () => {
    await iam('UpdateAccessKey', {UserName: name, AccessKeyId: id, Status: status});
    await keys.reload();
  });
  return html`<${Loaded} from=${user}>${arn => html`
    <div class="head"><div><h1>${name}</h1><code class="quiet">${arn}</code></div><div class="actions">
      ${mayDelete && html`<button onClick=${() => setDialog('delete')}>Delete user</button>`}
    </div></div>
    <div class="grid">
      <section class="panel">
        <div class="head"><h2>Access keys</h2>${mayCreateKey && keys.data?.length < MAX_KEYS && html`<button onClick=${() => attempt(async () => setDialog(await newKey(name)))}>New key</button>`}</div>
        <${Loaded} from=${keys}>${all => html`<${Table} caption="Access keys" empty="Without a key, this user cannot log in."
          rows=${all}
          columns=${[
            {name: 'key', of: key => html`<code>${key.key}</code>`},
            {name: 'state', of: key => html`<${State} level=${key.active ? 'ok' : 'none'}>${key.active ? 'active' : 'disabled'}<//>`},
            {name: 'created', wide: true, of: key => html`<span title=${time(key.created)}>${ago(key.created)}</span>`},
            {name: 'last used', of: key => key.used === undefined ? '' : key.used ? html`<span title=${time(key.used)}>${ago(key.used)}</span>` : 'never'},
            {name: '', of: key => html`<span class="actions tight">
              ${mayDisable && html`<button class="small" aria-label=${`${key.active ? 'Disable' : 'Enable'} ${key.key}`}
                onClick=${() => setStatus(key.key, key.active ? 'Inactive' : 'Active')}>${key.active ? 'Disable' : 'Enable'}</button>`}
              ${mayDeleteKey && html`<button class="small" aria-label=${`Delete ${key.key}`} onClick=${() => setDialog({delete: key.key})}>Delete</button>`}
            </span>`},
          ]} />`}<//>
      </section>
      <section class="panel">
        <h2>Groups</h2>
        <${Loaded} from=${groups}>${all => html`
          <${Chips} label="Groups" of=${all.map(group => valueOf(group, 'GroupName'))} href=${group => link('access', ['groups', group])}
            onRemove=${mayLeave && (group => attempt(async () => { await iam('RemoveUserFromGroup', {UserName: name, GroupName: group}); await groups.reload(); }))} />
          ${mayJoin && html`<${Choose} label="Add to a group" load=${async () => (await iamList('ListGroups', 'Groups')).map(group => valueOf(group, 'GroupName'))}
            without=${all.map(group => valueOf(group, 'GroupName'))} onChoose=${group => attempt(async () => { await iam('AddUserToGroup', {UserName: name, GroupName: group}); await groups.reload(); })} />`}
        `}<//>
      </section>
    </div>
    <${HolderPolicies} kind="User" name=${name} />
    ${dialog === 'delete' && html`<${Confirm} title=${`Delete ${name}?`} action="Delete user" onClose=${close} onConfirm=${remove}>
      <p>Its access keys stop working at once. Its objects stay.</p><//>`}
    ${dialog?.delete && html`<${Confirm} title=${`Delete the key ${dialog.delete}?`} action="Delete key" onClose=${close}
      onConfirm=${async () => { await iam('DeleteAccessKey', {UserName: name, AccessKeyId: dialog.delete}); close(); }}>
      <p>Requests with this key are refused at once. If an application may still use it, disable it first.</p><//>`}
    ${dialog?.secret && html`<${KeyOnce} title="New access key" value=${dialog} session=${session} onClose=${close} />`}
  `}<//>`;
}

/** Names with a button that removes each. */
export function Chips({label, of, href, onRemove}) {
  if (!of.length) return html`<p class="quiet">None.</p>`;
  return html`<ul class="chips" aria-label=${label}>${of.map(one => html`<li key=${one}><a href=${href(one)}>${one}</a>
    ${onRemove && html`<button class="plain" aria-label=${`Remove ${one}`} onClick=${() => onRemove(one)}>✕</button>`}</li>`)}</ul>`;
}

/** A menu whose choice takes effect at once. */
export function Choose({label, load, without = [], onChoose}) {
  const all = useData(load);
  const left = all.data?.filter(one => !without.includes(one)) ?? [];
  return left.length > 0 && html`<select class="choose" aria-label=${label} value="" onChange=${event => {
    const chosen = event.target.value;
    event.target.value = '';
    if (chosen) onChoose(chosen);
  }}><option value="">${label}…</option>${left.map(one => html`<option value=${one}>${one}</option>`)}</select>`;
}
