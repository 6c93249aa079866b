import {link} from './address.js';
import {allOf, iam, iamList, may, valueOf} from './api.js';
import {Confirm, Dialog, Field, Form, Loaded, Table, attempt, html, toast, useData} from './components.js';
import {ago, time} from './format.js';
import {HolderPolicies, removePolicies, toRemovePolicies} from './holder-policies.js';
import {useState} from './preact.js';
import {Chips, Choose} from './users.js';

/** All groups of users. */
export function Groups() {
  const [isCreating, setCreating] = useState(false);
  const groups = useData(() => iamList('ListGroups', 'Groups'));
  const rights = useData(() => may(['iam:CreateGroup']));
  return html`<section class="panel">
    <div class="head"><h1>Groups</h1>${rights.data?.[0] && html`<button class="primary" onClick=${() => setCreating(true)}>New group</button>`}</div>
    <${Loaded} from=${groups}>${all => html`<${Table} caption="Groups" empty="No groups yet. The policies of a group apply to all of its users."
      rows=${all.map(group => ({key: valueOf(group, 'GroupName'), created: valueOf(group, 'CreateDate')}))}
      columns=${[
        {name: 'name', of: group => html`<a href=${link('access', ['groups', group.key])}>${group.key}</a>`},
        {name: 'created', of: group => html`<span title=${time(group.created)}>${ago(group.created)}</span>`},
      ]} />`}<//>
    ${isCreating && html`<${Dialog} title="New group" onClose=${() => setCreating(false)}>
      <${Form} submit="Create group" onCancel=${() => setCreating(false)} onSubmit=${async ({name}) => {
        await iam('CreateGroup', {GroupName: name.trim()});
        location.hash = link('access', ['groups', name.trim()]);
      }}><${Field} label="Name" name="name" required autofocus spellcheck=${false} /><//>
    <//>`}
  </section>`;
}

/** One group: its users and policies. */
export function Group({name}) {
  const [isDeleting, setDeleting] = useState(false);
  const users = useData(async () => allOf(await iam('GetGroup', {GroupName: name, MaxItems: 1000}), 'Users/member').map(user => valueOf(user, 'UserName')), [name]);
  const rights = useData(() => may([['iam:DeleteGroup', 'iam:RemoveUserFromGroup', ...toRemovePolicies('Group')]], ['iam:AddUserToGroup'], ['iam:RemoveUserFromGroup']));
  const [mayDelete, mayAdd, mayRemove] = rights.data ?? [];
  const change = (action, user) => attempt(async () => {
    await iam(action, {GroupName: name, UserName: user});
    await users.reload();
  });
  return html`<${Loaded} from=${users}>${members => html`
    <div class="head"><h1>${name}</h1>${mayDelete && html`<button onClick=${() => setDeleting(true)}>Delete group</button>`}</div>
    <section class="panel"><h2>Users</h2>
      <${Chips} label="Users" of=${members} href=${user => link('access', ['users', user])} onRemove=${mayRemove && (user => change('RemoveUserFromGroup', user))} />
      ${mayAdd && html`<${Choose} label="Add a user" without=${members} onChoose=${user => change('AddUserToGroup', user)}
        load=${async () => (await iamList('ListUsers', 'Users')).map(user => valueOf(user, 'UserName'))} />`}
    </section>
    <${HolderPolicies} kind="Group" name=${name} />
    ${isDeleting && html`<${Confirm} title=${`Delete the group ${name}?`} action="Delete group" onClose=${() => setDeleting(false)} onConfirm=${async () => {
      for (const user of members) await iam('RemoveUserFromGroup', {GroupName: name, UserName: user});
      await removePolicies('Group', name);
      await iam('DeleteGroup', {GroupName: name});
      toast(`Deleted ${name}`);
      location.hash = link('access', ['groups']);
    }}><p>Its users stay, but lose the rights that they have from this group.</p><//>`}
  `}<//>`;
}
