import {link} from './address.js';
import {iam, iamList, may, valueOf} from './api.js';
import {Confirm, Dialog, Field, Form, Loaded, Table, attempt, html, useData} from './components.js';
import {PolicyEditor} from './policies.js';
import {bucketPolicy, pretty} from './policy-text.js';
import {useState} from './preact.js';
import {Choose} from './users.js';

const attachedTo = (kind, name) => iamList(`ListAttached${kind}Policies`, 'AttachedPolicies', {[`${kind}Name`]: name});
const ownOf = (kind, name) => iamList(`List${kind}Policies`, 'PolicyNames', {[`${kind}Name`]: name});

/** The rights that removePolicies needs. */
export const toRemovePolicies = kind => [`iam:ListAttached${kind}Policies`, `iam:List${kind}Policies`, `iam:Detach${kind}Policy`, `iam:Delete${kind}Policy`];

/** Removes all policies of a user or group, which must have none when it is deleted. */
export async function removePolicies(kind, name) {
  const holder = {[`${kind}Name`]: name};
  for (const policy of await attachedTo(kind, name)) await iam(`Detach${kind}Policy`, {...holder, PolicyArn: valueOf(policy, 'PolicyArn')});
  for (const policy of await ownOf(kind, name)) await iam(`Delete${kind}Policy`, {...holder, PolicyName: policy.textContent});
}

/** The policies of one user or group: managed ones, which others may have too, and its own. kind: User or Group. */
export function HolderPolicies({kind, name}) {
  const [dialog, setDialog] = useState();
  const holder = {[`${kind}Name`]: name};
  const policies = useData(async () => [
    ...(await attachedTo(kind, name)).map(one => ({key: valueOf(one, 'PolicyArn'), name: valueOf(one, 'PolicyName'), isManaged: true})),
    ...(await ownOf(kind, name)).map(one => ({key: one.textContent, name: one.textContent})),
  ], [kind, name]);
  const rights = useData(() => may([`iam:Attach${kind}Policy`], [`iam:Detach${kind}Policy`], [`iam:Put${kind}Policy`], [`iam:Delete${kind}Policy`], [`iam:Get${kind}Policy`]), [kind]);
  const [mayAttach, mayDetach, mayPut, mayDelete, mayRead] = rights.data ?? [];
  const close = () => { setDialog(); policies.reload(); };
  const open = async policy => {
    const found = await iam(`Get${kind}Policy`, {...holder, PolicyName: policy.name});
    setDialog({edit: policy.name, text: decodeURIComponent(valueOf(found, 'PolicyDocument'))});
  };
  return html`<section class="panel">
    <div class="head"><h2>Policies</h2><div class="actions">
      ${mayPut && html`<button onClick=${() => setDialog({edit: '', text: pretty(bucketPolicy({bucket: 'BUCKET', prefix: '', read: true, write: true}))})}>New policy</button>`}
    </div></div>
    <${Loaded} from=${policies}>${all => html`
      <${Table} caption="Policies" rows=${all} empty=${`Without a policy, ${kind === 'User' ? 'this user may do nothing, unless a group or a bucket allows it' : 'the group gives no rights'}.`}
        columns=${[
          {name: 'policy', of: policy => policy.isManaged
            ? html`<a href=${link('access', ['policies', policy.key])}>${policy.name}</a>`
            : !mayRead ? policy.name : html`<button class="link" onClick=${() => attempt(() => open(policy))}>${policy.name}</button>`},
          {name: 'kind', of: policy => policy.isManaged ? 'managed' : `only of this ${kind.toLowerCase()}`},
          {name: '', of: policy => html`<span class="actions tight">${policy.isManaged
            ? mayDetach && html`<button class="small" aria-label=${`Detach ${policy.name}`} onClick=${() => attempt(async () => {
                await iam(`Detach${kind}Policy`, {...holder, PolicyArn: policy.key});
                await policies.reload();
              })}>Detach</button>`
            : mayDelete && html`<button class="small" aria-label=${`Delete ${policy.name}`} onClick=${() => setDialog({delete: policy.name})}>Delete</button>`}</span>`},
        ]} />
      ${mayAttach && html`<${AttachMenu} attached=${all} onChoose=${arn => attempt(async () => {
        await iam(`Attach${kind}Policy`, {...holder, PolicyArn: arn});
        await policies.reload();
      })} />`}
    `}<//>
    ${dialog?.edit !== undefined && html`<${Dialog} wide title=${dialog.edit || 'New policy'} onClose=${close}>
      <${Form} submit="Save" onCancel=${close} onSubmit=${mayPut && (async ({name: chosen}) => {
        await iam(`Put${kind}Policy`, {...holder, PolicyName: dialog.edit || chosen.trim(), PolicyDocument: dialog.text});
        close();
      })}>
        ${!dialog.edit && html`<${Field} label="Name" name="name" required autofocus spellcheck=${false} />`}
        <${PolicyEditor} text=${dialog.text} readonly=${!mayPut} onChange=${text => setDialog(old => ({...old, text}))} />
      <//>
    <//>`}
    ${dialog?.delete && html`<${Confirm} title=${`Delete the policy ${dialog.delete}?`} action="Delete policy" onClose=${close} onConfirm=${async () => {
      await iam(`Delete${kind}Policy`, {...holder, PolicyName: dialog.delete});
      close();
    }}><p>${name} loses the rights that only this policy gives.</p><//>`}
  </section>`;
}

function AttachMenu({attached, onChoose}) {
  const [names] = useState(new Map());
  return html`<${Choose} label="Attach a managed policy" without=${attached.map(one => one.name)} onChoose=${name => onChoose(names.get(name))}
    load=${async () => (await iamList('ListPolicies', 'Policies')).map(policy => {
      names.set(valueOf(policy, 'PolicyName'), valueOf(policy, 'Arn'));
      return valueOf(policy, 'PolicyName');
    })} />`;
}
