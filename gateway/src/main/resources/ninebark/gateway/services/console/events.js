import {admin, allOf, may, parseWhole, putDocument, requireUnchanged, settingOf, tag, textTag, valueOf, xmlOfElement} from './api.js';
import {Check, Confirm, Dialog, Field, Form, Loaded, Source, State, Table, html, toast, useData} from './components.js';
import {Destinations} from './destinations.js';
import {number, span} from './format.js';
import {useState} from './preact.js';

const QUERY = {notification: ''};
const REFRESH_SECONDS = 5;
const LATE_SECONDS = 10;

/** The groups of events. A rule can also name single events, which the form then offers too. */
const EVENTS = {
  's3:ObjectCreated:*': 'an object is created',
  's3:ObjectRemoved:*': 'an object is deleted',
  's3:LifecycleExpiration:*': 'a lifecycle rule deletes it',
  's3:LifecycleTransition': 'a lifecycle rule moves it',
  's3:ObjectTagging:*': 'its tags change',
  's3:ObjectAnnotation:*': 'its annotations change',
  's3:ObjectAcl:Put': 'its ACL changes',
  's3:ObjectRetention:Put': 'its retention changes',
  's3:IntelligentTiering': 'it is archived for lack of use',
  's3:ObjectRestore:*': 'it is restored from the archive',
  's3:Replication:*': 'its replication fails',
};

const NEW_RULE = {id: '', destination: '', events: ['s3:ObjectCreated:*'], prefix: '', suffix: ''};

function ruleOf(element) {
  const filters = allOf(element, 'Filter/S3Key/FilterRule');
  const filter = name => filters.filter(one => valueOf(one, 'Name').toLowerCase() === name).map(one => valueOf(one, 'Value'))[0] ?? '';
  return {
    xml: xmlOfElement(element),
    id: valueOf(element, 'Id'),
    destination: valueOf(element, 'Queue'),
    events: allOf(element, 'Event').map(one => one.textContent),
    prefix: filter('prefix'),
    suffix: filter('suffix'),
  };
}

function xmlOf(rule) {
  const filters = ['prefix', 'suffix'].filter(name => rule[name]).map(name => tag('FilterRule', textTag('Name', name) + textTag('Value', rule[name])));
  return tag('QueueConfiguration', [
    textTag('Id', rule.id),
    textTag('Queue', rule.destination),
    ...rule.events.map(name => textTag('Event', name)),
    filters.length ? tag('Filter', tag('S3Key', filters.join(''))) : '',
  ].join(''));
}

function subject({prefix, suffix}) {
  const parts = [prefix && `begin with ${prefix}`, suffix && `end with ${suffix}`].filter(Boolean);
  return parts.length ? `keys that ${parts.join(' and ')}` : 'all objects';
}

/** The rules by which a bucket notifies destinations of its changes. A change leaves all other rules as they were. */
export default function Events({bucket}) {
  const [edited, setEdited] = useState();
  const [removed, setRemoved] = useState();
  const saved = useData(async () => {
    const [text, [mayChange, mayRead]] = await Promise.all([
      settingOf(bucket, '', QUERY), may(['s3:PutBucketNotification', bucket], ['ninebark:GetStatus'])]);
    const destinations = mayRead ? (await admin('/events', {bucket})).destinations : undefined;
    return {text, rules: [...parseWhole(text).children].map(ruleOf), destinations, mayChange};
  }, [bucket]);
  return html`<${Loaded} from=${saved}>${({text, rules, destinations, mayChange}) => {
    const replace = async (index, ...by) => {
      await requireUnchanged(bucket, QUERY, text);
      await putDocument(bucket, '', QUERY, tag('NotificationConfiguration', rules.map(rule => rule.xml).toSpliced(index, 1, ...by).join('')));
      await saved.reload();
      setEdited();
      setRemoved();
      toast('Saved');
    };
    const hasNone = destinations?.length === 0;
    return html`
      <div class="head"><p class="quiet">Rules notify web servers and queues when objects change.</p>
        ${mayChange && !hasNone && html`<button class="primary" onClick=${() => setEdited({index: rules.length, rule: NEW_RULE})}>New rule</button>`}</div>
      ${rules.length === 0 && html`<section class="panel"><p class="quiet">No rules: no events are sent.</p>
        ${hasNone && html`<p>A rule needs a destination, and this store has none yet.</p>`}</section>`}
      ${rules.length > 0 && html`<div class="rules">${rules.map((rule, index) => html`<section class="panel" key=${index}>
        <h2>${rule.id}</h2>
        <p class="quiet">${subject(rule)}</p>
        <p><code>${rule.destination}</code><br />is notified when</p>
        <ul class="steps">${rule.events.map(name => html`<li>${EVENTS[name] ?? html`<code>${name}</code>`}</li>`)}</ul>
        ${mayChange && html`<div class="actions">
          <button class="small" onClick=${() => setEdited({index, rule})}>Edit</button>
          <button class="small" onClick=${() => setRemoved({index, rule})}>Delete</button></div>`}
      </section>`)}</div>`}
      ${destinations && rules.length > 0 && html`<${Deliveries} key=${text} bucket=${bucket} />`}
      ${destinations && html`<${Destinations} key=${`destinations ${text}`} onChange=${saved.reload} />`}
      ${edited && html`<${Rule} start=${edited.rule} destinations=${destinations} onClose=${() => setEdited()} onDone=${rule => replace(edited.index, xmlOf(rule))} />`}
      ${removed && html`<${Confirm} title="Delete rule" action="Delete" onClose=${() => setRemoved()} onConfirm=${() => replace(removed.index)}>
        <p>Delete the rule <strong>${removed.rule.id}</strong>? Its events are no longer sent.</p><//>`}`;
  }}<//>`;
}

/** The destinations that the bucket notifies, with their delays and failures. */
function Deliveries({bucket}) {
  const states = useData(async () => (await admin('/events', {bucket})).rows.map(({state}) => ({...state, key: state.consumer})), [bucket], REFRESH_SECONDS);
  return html`<section class="panel"><h2>Delivery</h2><${Loaded} from=${states}>${rows => html`
    <${Table} states caption="Delivery" rows=${rows} columns=${[
      {name: 'destination', of: one => html`<code>${one.consumer}</code>`},
      {name: 'state', of: one => (one.failure ? html`<${State} level="critical">fails: ${one.failure}<//>`
        : one.delaySeconds >= LATE_SECONDS ? html`<${State} level="warning">late<//>` : html`<${State} level="ok">ok<//>`)},
      {name: 'waiting', number: true, of: one => number(one.waiting ?? 0)},
      {name: 'behind by', number: true, of: one => span(one.delaySeconds)},
    ]} />`}<//>
    <${Source} command="bucket events status" />
  </section>`;
}

/** The form of a rule. Only administrators see the declared destinations; other users enter an ARN. */
function Rule({start, destinations, onClose, onDone}) {
  const [rule, setRule] = useState({...start, destination: start.destination || (destinations?.[0]?.arn ?? '')});
  const set = field => event => setRule(old => ({...old, [field]: event.target.value}));
  const choose = name => ({target: {checked}}) => setRule(old => ({...old, events: checked ? [...old.events, name] : old.events.filter(one => one !== name)}));
  const addresses = new Map([...start.destination ? [[start.destination, 'not declared']] : [], ...(destinations ?? []).map(one => [one.arn, one.address])]);
  const done = () => {
    if (rule.events.length === 0) throw new Error('Choose at least one event.');
    return onDone(rule);
  };
  return html`<${Dialog} title=${start.id || 'New rule'} onClose=${onClose}>
    <${Form} submit="Save rule" onCancel=${onClose} onSubmit=${done}>
      <${Field} label="Name" name="name" required autofocus value=${rule.id} onInput=${set('id')} />
      ${destinations
        ? html`<${Field} as="select" label="Destination" name="destination" value=${rule.destination} onChange=${set('destination')}
            hint=${`${addresses.get(rule.destination)}. A destination that is new to this bucket is tested first.`}>${[...addresses.keys()].map(arn => html`<option>${arn}</option>`)}<//>`
        : html`<${Field} label="Destination" name="destination" required spellcheck=${false} placeholder="arn:minio:sqs::thumbnails:webhook"
            hint="The ARN of a destination that an administrator has declared." value=${rule.destination} onInput=${set('destination')} />`}
      <div class="row">
        <${Field} label="Only keys that begin with" name="prefix" placeholder="all keys" spellcheck=${false} value=${rule.prefix} onInput=${set('prefix')} />
        <${Field} label="Only keys that end with" name="suffix" placeholder="all keys" spellcheck=${false} value=${rule.suffix} onInput=${set('suffix')} />
      </div>
      <fieldset class="checks even"><legend>Notify when</legend>${[...new Set([...Object.keys(EVENTS), ...start.events])].map(name => html`
        <${Check} label=${EVENTS[name] ?? html`<code>${name}</code>`} checked=${rule.events.includes(name)} onChange=${choose(name)} />`)}</fieldset>
    <//>
  <//>`;
}
