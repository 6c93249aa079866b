import {endpointOf, isPublic, pathOf, putDocument, requireUnchanged, s3, settingOf} from './api.js';
import {Copyable, Dialog, Form, Loaded, html, useData} from './components.js';

const POLICY = {policy: ''};
const BLOCK = {publicAccessBlock: ''};
const VERSION = '2012-10-17';

export const TO_PUBLISH = [
  's3:GetBucketPolicy', 's3:PutBucketPolicy', 's3:DeleteBucketPolicy', 's3:GetBucketPolicyStatus', 's3:GetBucketPublicAccessBlock', 's3:PutBucketPublicAccessBlock',
];

/** Returns a text for policies, in which wildcards and variables have no effect. */
const literal = text => text.replace(/[*?$]/g, character => `\${${character}}`);

const withPoliciesBlocked = (block, isBlocked) => block?.replace(/(<(?:BlockPublicPolicy|RestrictPublicBuckets)>)\w+/g, `$1${isBlocked}`);
const hasPublicPolicy = async bucket => (await settingOf(bucket, '', {policyStatus: ''}))?.includes('>true<');
const save = (bucket, query, text) => (text ? putDocument(bucket, '', query, text) : s3(bucket, '', {method: 'DELETE', query}));

/** Reads the settings that decide whether a folder is public, and prepares the policies with and without its statement. */
async function read(bucket, prefix) {
  const [text, block, isOpen, allowsEveryone] = await Promise.all([
    settingOf(bucket, '', POLICY), settingOf(bucket, '', BLOCK), isPublic(bucket, `${prefix}x`), hasPublicPolicy(bucket)]);
  const policy = text ? JSON.parse(text) : {Version: VERSION, Statement: []};
  const own = {Effect: 'Allow', Principal: '*', Action: 's3:GetObject', Resource: `arn:aws:s3:::${bucket}/${literal(prefix)}*`};
  const all = [policy.Statement].flat();
  const others = all.filter(one => Object.keys({...one, ...own}).some(field => one[field] !== own[field]));
  const textOf = statements => statements.length > 0 && JSON.stringify({...policy, Statement: statements});
  let obstacle;
  if (isOpen) {
    obstacle = others.length === all.length && "It is public through a folder above it, or through another statement of the bucket's policy. Change it there.";
  } else if (allowsEveryone && others.length > 0 && block?.includes('<RestrictPublicBuckets>true')) {
    obstacle = "The bucket's policy has statements for everyone that are ignored now, and publishing would turn them on too. Review them in the settings first.";
  } else if (policy.Version !== VERSION && literal(prefix) !== prefix) {
    obstacle = `A name with *, ? or $ needs a policy of the version ${VERSION}. Change the bucket's policy in the settings first.`;
  }
  return {text, block, isOpen, allowsEveryone, obstacle, withFolder: textOf([...others, own]), withoutFolder: textOf(others)};
}

/** Publishes a folder, and asks the store whether that has worked. If not, the settings return to what they were. */
async function publish(bucket, prefix, {text, block, withFolder}) {
  if (block) await save(bucket, BLOCK, withPoliciesBlocked(block, false));
  try {
    await save(bucket, POLICY, withFolder);
    if (!await isPublic(bucket, `${prefix}x`)) {
      throw new Error("Nothing was changed, because a policy or the account's public access block denies public reads.");
    }
  } catch (error) {
    try {
      await save(bucket, POLICY, text);
    } finally {
      if (block) await save(bucket, BLOCK, block);
    }
    throw error;
  }
}

async function withdraw(bucket, {block, withoutFolder}) {
  await save(bucket, POLICY, withoutFolder);
  if (block && !await hasPublicPolicy(bucket)) await save(bucket, BLOCK, withPoliciesBlocked(block, true));
}

/** Lets everyone read the objects of a folder, or ends that. The other statements of the bucket's policy stay as they are. */
export function Publish({bucket, chosen: [{key: prefix}], session, onClose, onChange}) {
  const state = useData(() => read(bucket, prefix));
  const change = async () => {
    await requireUnchanged(bucket, POLICY, state.data.text);
    await requireUnchanged(bucket, BLOCK, state.data.block);
    await (state.data.isOpen ? withdraw(bucket, state.data) : publish(bucket, prefix, state.data));
    await state.reload();
    onChange();
  };
  const name = html`<strong>${prefix ? `${bucket}/${prefix}` : `The whole bucket ${bucket}`}</strong>`;
  return html`<${Dialog} title="Public access" onClose=${onClose}><${Loaded} from=${state}>${({isOpen, allowsEveryone, obstacle, block}) => html`
    <${Form} submit=${isOpen ? 'Stop publishing' : 'Publish'} onSubmit=${!obstacle && change}>
      ${isOpen ? html`<p>${name} is public. Anyone can download its objects at this address, followed by their names:</p>
          <${Copyable} label="Public address" text=${endpointOf(session) + (prefix ? pathOf(bucket, prefix) : `/${bucket}/`)} />`
        : html`<p>${name} is not published.${allowsEveryone && " The bucket's policy has statements for everyone, though, which may cover a part of it."}</p>
          <p>If you publish it, anyone who reaches the store can download its objects without a login, including future ones and those in its folders. They cannot list or change them.</p>`}
      ${obstacle ? html`<p class="notice warning">${obstacle}</p>`
        : html`<p class="quiet">Publishing adds one statement to the bucket's policy${block && ', and lifts its block of public policies for as long as something is published'}.</p>`}
    <//>`}<//>
  <//>`;
}
