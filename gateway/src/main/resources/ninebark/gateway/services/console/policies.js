import {link} from './address.js';
import {allOf, iam, iamList, may, valueOf} from './api.js';
import {Confirm, Dialog, Field, Form, Loaded, State, Table, html, toast, useData} from './components.js';
import {ago, time} from './format.js';
import {bucketPolicy, culprit, placeOf, pretty} from './policy-text.js';
import {useEffect, useRef, useState} from './preact.js';

const CHECK_DELAY_MILLIS = 250;
const MAX_VERSIONS = 5;
const BUILT_IN = 'arn:aws:iam::aws:policy/';

/**
 * A text field for a policy that the store checks while it is typed. Errors are shown with their place.
 */
export function PolicyEditor({text, onChange, readonly = false}) {
  const field = useRef();
  const [result, setResult] = useState({});
  useEffect(() => {
    if (readonly) return undefined;
    let isCurrent = true;
    const timer = setTimeout(async () => {
      const found = await check(text);
      if (isCurrent) setResult(found);
    }, CHECK_DELAY_MILLIS);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [text]);
  const show = () => {
    field.current.focus();
    field.current.setSelectionRange(...result.range);
  };
  const place = result.range && placeOf(text, result.range[0]);
  return html`<div class="field">
    <textarea ref=${field} aria-label="Policy" spellcheck=${false} readonly=${readonly} value=${text}
      aria-invalid=${result.error ? 'true' : undefined} onInput=${event => onChange(event.target.value)}></textarea>
    ${!readonly && html`<p class="checked" role="status">
      ${result.error ? html`<${State} level="critical">${result.error.replace(/:? line \d+, column \d+$/, '')}<//>` : result.isValid && html`<${State} level="ok">valid<//>`}
      ${place && html` <button type="button" class="link" onClick=${show}>line ${place.line}, column ${place.column}</button>`}
    </p>`}
  </div>`;
}

async function check(text) {
  try {
    await iam('SimulateCustomPolicy', {'PolicyInputList.member.1': text, 'ActionNames.member.1': 's3:GetObject'});
    return {isValid: true};
  } catch (error) {
    // Without the right to simulate, the store checks the policy when it is saved.
    return error.code === 'MalformedPolicyDocument' ? {error: error.message, range: culprit(text, error.message)} : {};
  }
}

/** All managed policies. */
export function Policies() {
  const [isCreating, setCreating] = useState(false);
  const [text, setText] = useState(() => pretty(bucketPolicy({bucket: 'BUCKET', prefix: '', read: true, write: true})));
  const policies = useData(() => iamList('ListPolicies', 'Policies'));
  const rights = useData(() => may(['iam:CreatePolicy']));
  return html`<section class="panel">
    <div class="head"><h1>Policies</h1>${rights.data?.[0] && html`<button class="primary" onClick=${() => setCreating(true)}>New policy</button>`}</div>
    <${Loaded} from=${policies}>${all => html`<${Table} caption="Policies"
      rows=${all.map(policy => ({key: valueOf(policy, 'Arn'), name: valueOf(policy, 'PolicyName'), updated: valueOf(policy, 'UpdateDate')}))
        .sort((one, other) => one.key.startsWith(BUILT_IN) - other.key.startsWith(BUILT_IN))}
      columns=${[
        {name: 'name', of: policy => html`<a href=${link('access', ['policies', policy.key])}>${policy.name}</a>`},
        {name: 'kind', wide: true, of: policy => policy.key.startsWith(BUILT_IN) ? 'built in' : 'your own'},
        {name: 'changed', of: policy => policy.key.startsWith(BUILT_IN) ? '–' : html`<span title=${time(policy.updated)}>${ago(policy.updated)}</span>`},
      ]} />`}<//>
    ${isCreating && html`<${Dialog} wide title="New policy" onClose=${() => setCreating(false)}>
      <${Form} submit="Create policy" onCancel=${() => setCreating(false)} onSubmit=${async ({name}) => {
        const created = await iam('CreatePolicy', {PolicyName: name.trim(), PolicyDocument: text});
        location.hash = link('access', ['policies', valueOf(created, 'Policy/Arn')]);
      }}>
        <${Field} label="Name" name="name" required autofocus spellcheck=${false} />
        <${PolicyEditor} text=${text} onChange=${setText} />
      <//>
    <//>`}
  </section>`;
}

/** One managed policy: its text, and who has it. Built-in policies cannot be changed. */
export function Policy({name: arn}) {
  const [text, setText] = useState();
  const [isDeleting, setDeleting] = useState(false);
  const isBuiltIn = arn.startsWith(BUILT_IN);
  const policy = useData(async () => {
    const version = valueOf(await iam('GetPolicy', {PolicyArn: arn}), 'Policy/DefaultVersionId');
    const found = await iam('GetPolicyVersion', {PolicyArn: arn, VersionId: version});
    const document = decodeURIComponent(valueOf(found, 'PolicyVersion/Document'));
    return {version, document: isBuiltIn ? pretty(JSON.parse(document)) : document};
  }, [arn]);
  const holders = useData(async () => {
    const found = await iam('ListEntitiesForPolicy', {PolicyArn: arn});
    return ['User', 'Group', 'Role'].flatMap(kind => allOf(found, `Policy${kind}s/member`).map(one => ({kind, key: valueOf(one, `${kind}Name`)})));
  }, [arn]);
  const rights = useData(() => may(...['iam:CreatePolicyVersion', 'iam:DeletePolicy'].map(action => [[action, 'iam:ListPolicyVersions', 'iam:DeletePolicyVersion']])));
  const [mayChange, mayDelete] = isBuiltIn ? [] : rights.data ?? [];
  const save = async () => {
    const versions = await iamList('ListPolicyVersions', 'Versions', {PolicyArn: arn});
    if (versions.length >= MAX_VERSIONS) {
      const oldest = versions.find(one => valueOf(one, 'IsDefaultVersion') !== 'true');
      await iam('DeletePolicyVersion', {PolicyArn: arn, VersionId: valueOf(oldest, 'VersionId')});
    }
    await iam('CreatePolicyVersion', {PolicyArn: arn, PolicyDocument: text ?? policy.data.document, SetAsDefault: true});
    toast('Saved. The policy applies to all requests from now on.');
    setText();
    await policy.reload();
  };
  const remove = async () => {
    for (const version of await iamList('ListPolicyVersions', 'Versions', {PolicyArn: arn})) {
      if (valueOf(version, 'IsDefaultVersion') !== 'true') await iam('DeletePolicyVersion', {PolicyArn: arn, VersionId: valueOf(version, 'VersionId')});
    }
    await iam('DeletePolicy', {PolicyArn: arn});
    location.hash = link('access', ['policies']);
  };
  return html`<${Loaded} from=${policy}>${({version, document}) => html`
    <div class="head"><div><h1>${arn.split('/').at(-1)}</h1><code class="quiet">${arn}</code></div>
      ${mayDelete && holders.data?.length === 0 && html`<button onClick=${() => setDeleting(true)}>Delete policy</button>`}</div>
    <section class="panel"><h2>${isBuiltIn ? 'Text' : `Text (version ${version.slice(1)})`}</h2>
      ${mayChange
        ? html`<${Form} submit="Save" onSubmit=${save}><${PolicyEditor} text=${text ?? document} onChange=${setText} /><//>`
        : html`<${PolicyEditor} text=${document} readonly />`}
    </section>
    <section class="panel"><h2>Who has it</h2>
      <${Loaded} from=${holders}>${all => html`<${Table} caption="Who has this policy" rows=${all} empty="It is attached to no user, group or role." columns=${[
        {name: 'name', of: one => one.kind === 'Role' ? one.key : html`<a href=${link('access', [`${one.kind.toLowerCase()}s`, one.key])}>${one.key}</a>`},
        {name: 'kind', of: one => one.kind.toLowerCase()},
      ]} />`}<//>
    </section>
    ${isDeleting && html`<${Confirm} title="Delete this policy?" action="Delete policy" onClose=${() => setDeleting(false)} onConfirm=${remove}>
      <p>No user, group or role has it.</p><//>`}
  `}<//>`;
}
