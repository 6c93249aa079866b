import {link} from './address.js';
import {admin, allOf, command, may, parseWhole, requireUnchanged, s3, s3Xml, tagsOf, valueOf} from './api.js';
import {Check, Dialog, Failure, Field, Form, Loaded, Source, State, Table, html, toast, useData} from './components.js';
import {ago, bytes, count, indented, number, time} from './format.js';
import {CLASSES, emptyRule, fitsForm, isDate, ruleOf, rulesOf, sentences, subject, tagLines, toggled, xmlOf} from './lifecycle-rules.js';
import {useState} from './preact.js';

const REFRESH_SECONDS = 10;
const PURPOSE = 'Rules move objects to cheaper storage classes, or delete them, when they reach an age.';

/** What happens to objects as they grow older, in all buckets. */
export default function Lifecycle() {
  const listing = useData(() => Promise.all([s3Xml(''), may(['ninebark:GetStatus'])]));
  const buckets = useData(async () => {
    if (!listing.data) return undefined;
    const [listed, [mayRead]] = listing.data;
    const progress = mayRead ? await admin('/lifecycle') : {buckets: []};
    const runs = new Map(progress.buckets.map(one => [one.bucket, one]));
    return {progress, mayRead, names: allOf(listed, 'Buckets/Bucket').map(one => valueOf(one, 'Name')).map(key => ({key, rules: runs.get(key)}))};
  }, [listing.data], REFRESH_SECONDS);
  return html`<section class="panel"><h1>Lifecycle rules</h1>
    <p class="quiet">${PURPOSE}</p>
    <${Loaded} from=${listing.error ? listing : buckets}>${({names, progress, mayRead}) => html`
      ${progress.overdueSeconds > 3600 && html`<p class="notice warning">The oldest action is late by ${ago(Date.now() - progress.overdueSeconds * 1000).replace(' ago', '')}.</p>`}
      <${Table} caption="Buckets" rows=${names} empty="There is no bucket yet." columns=${[
        {name: 'bucket', of: one => html`<a href=${link('buckets', [one.key], {tab: 'lifecycle'})}>${one.key}</a>`},
        ...(mayRead ? [
          {name: 'rules', of: one => one.rules ? html`<${State} level="ok">active<//>` : html`<span class="quiet">none</span>`},
          {name: 'last run', of: one => one.rules && html`<span class="nowrap">${runText(one.rules.run)}</span>`},
          {name: 'versions examined', number: true, of: one => one.rules?.run && number(one.rules.run.versions)},
          {name: 'actions', number: true, of: one => one.rules?.run && number(one.rules.run.actions)},
        ] : []),
      ]} />
      ${mayRead && html`<${Source} command="lifecycle status" metrics=${['lifecycle_examined_total', 'lifecycle_overdue_seconds']} />`}`}<//>
  </section>`;
}

function runText(run) {
  if (!run) return 'starts soon';
  const text = run.finished ? `finished ${ago(run.finished)}` : `examines ${run.stage}, since ${ago(run.started)}`;
  return run.outdated ? `${text}; rules have changed, starts again` : text;
}

const SMALL_OBJECTS = 'x-amz-transition-default-minimum-object-size';

/** Returns the rules of a bucket, their text, and the headers that belong to them. */
async function read(bucket) {
  try {
    const response = await s3(bucket, '', {query: {lifecycle: ''}});
    const text = await response.text();
    const minimum = response.headers.get(SMALL_OBJECTS);
    return {text, rules: rulesOf(text), headers: minimum ? {[SMALL_OBJECTS]: minimum} : {}};
  } catch (error) {
    if (error.code === 'NoSuchLifecycleConfiguration') return {rules: [], headers: {}};
    throw error;
  }
}

/** The rules of one bucket. Changes take effect when they are saved; the preview shows them before. */
export function LifecycleRules({bucket: name}) {
  const [changed, setChanged] = useState();
  const [edited, setEdited] = useState();
  const [failure, setFailure] = useState();
  const saved = useData(() => read(name), [name]);
  const rights = useData(() => may(['s3:PutLifecycleConfiguration', name], ['ninebark:InspectObjects']), [name]);
  const [mayChange, mayPreview] = rights.data ?? [];
  const save = async () => {
    try {
      await requireUnchanged(name, {lifecycle: ''}, saved.data.text);
      if (changed.length) await s3(name, '', {method: 'PUT', query: {lifecycle: ''}, headers: saved.data.headers, body: xmlOf(changed)});
      else await s3(name, '', {method: 'DELETE', query: {lifecycle: ''}});
      toast('Saved');
      setFailure();
      await saved.reload();
      setChanged();
    } catch (error) {
      setFailure(error);
    }
  };
  const replace = (rules, index, ...by) => setChanged(rules.toSpliced(index, 1, ...by));
  return html`<${Loaded} from=${saved}>${stored => {
    const rules = changed ?? stored.rules;
    return html`
      <div class="head"><p class="quiet">${PURPOSE}</p>
        ${mayChange && html`<button class="primary" onClick=${() => setEdited({index: rules.length, rule: emptyRule()})}>New rule</button>`}</div>
      ${changed && html`<section class="notice warning stack" role="status"><div class="head">
          <span>These rules are not saved. ${mayPreview && rules.length > 0 && 'Below you see what they would do.'}</span>
          <div class="actions"><button onClick=${() => { setChanged(); setFailure(); }}>Discard</button><button class="primary" onClick=${save}>Save rules</button></div></div>
        <${Failure} error=${failure} /></section>`}
      ${rules.length === 0 && html`<section class="panel"><p class="quiet">No rules: objects are kept until they are deleted.</p></section>`}
      ${rules.length > 0 && html`<div class="rules">${rules.map((rule, index) => html`<section class="panel" key=${index}>
        <div class="head"><h2>${rule.id || 'Rule without a name'}</h2><${State} level=${rule.enabled ? 'ok' : 'none'}>${rule.enabled ? 'enabled' : 'disabled'}<//></div>
        <p class="quiet">${subject(rule)}</p>
        <ul class="steps">${sentences(rule).map(one => html`<li>${one}</li>`)}</ul>
        ${!fitsForm(rule) && html`<details><summary>The form cannot show all of this rule</summary><pre tabindex="0">${indented(rule.xml)}</pre></details>`}
        ${mayChange && html`<div class="actions">
          <button class="small" onClick=${() => setEdited({index, rule})}>${fitsForm(rule) ? 'Edit' : 'Edit as XML'}</button>
          <button class="small" onClick=${() => replace(rules, index, toggled(rule))}>${rule.enabled ? 'Disable' : 'Enable'}</button>
          <button class="small" onClick=${() => replace(rules, index)}>Delete</button></div>`}
      </section>`)}</div>`}
      ${mayPreview && rules.length > 0 && html`<${Preview} bucket=${name} xml=${xmlOf(rules)} />`}
      ${edited && html`<${fitsForm(edited.rule) ? Rule : RuleText} start=${edited.rule} onClose=${() => setEdited()} onDone=${rule => { replace(rules, edited.index, rule); setEdited(); }} />`}`;
  }}<//>`;
}

const HORIZONS = {now: 'now', within_a_day: 'in a day', within_a_week: 'in a week', within_a_month: 'in a month', later: 'later'};

/** What rules will do to the objects that exist now. */
function Preview({bucket, xml}) {
  const preview = useData(() => command('/lifecycle/preview/rules', {bucket}, xml), [bucket, xml]);
  const tally = one => one && html`${number(one.count)}<br /><small>${bytes(one.bytes)}</small>`;
  return html`<section class="panel"><h2>What these rules do to the existing objects</h2>
    <${Loaded} from=${preview}>${found => html`
      <${Table} caption="Effects" rows=${found.effects.map((one, key) => ({...one, key}))} empty="Nothing." columns=${[
        {name: 'rule', of: one => one.rule},
        {name: 'action', of: one => one.action},
        {name: 'first', of: one => html`<span title=${time(one.first)}>${new Date(one.first) <= Date.now() ? 'now' : ago(one.first)}</span>`},
        ...Object.entries(HORIZONS).map(([id, title]) => ({name: title, number: true, of: one => tally(one.when[id])})),
      ]} />
      <p class="quiet">${found.unaffected.count > 0 && html`Unchanged: ${count(found.unaffected.count, 'object')} (${bytes(found.unaffected.bytes)})${found.onLegalHold.count > 0 && `, ${number(found.onLegalHold.count)} of them because of a legal hold`}. `}
        ${found.idleRules.length > 0 && `Rules that currently affect no object: ${found.idleRules.join(', ')}.`}</p>
      ${found.unavailableClasses.length > 0 && html`<p class="notice warning">This store does not have ${found.unavailableClasses.join(', ')}: objects are not moved there.</p>`}
      <${Table} caption="Space and cost" rows=${found.space.map((one, key) => ({...one, key}))} columns=${[
        {name: 'these objects', of: one => (one.afterDays ? `after ${count(one.afterDays, 'day')}` : 'now')},
        {name: 'disk space without compression', number: true, of: one => bytes(one.cost.storedBytes)},
        {name: 'cost per month', number: true, of: one => one.cost.perMonth?.toFixed(2) ?? '–'},
      ]} />
      <${Source} command=${`lifecycle preview --bucket ${bucket}`} />
    `}<//>
  </section>`;
}

/** A time: a number of days, or a date. */
function When({label, value, onChange, required}) {
  return html`<div class="field"><span>${label}</span><div class="pair">
    <select aria-label=${`${label}: kind`} value=${isDate(value) ? 'date' : 'days'}
      onChange=${event => onChange(event.target.value === 'date' ? new Date(Date.now() + 864e5).toISOString().slice(0, 10) : '')}>
      <option value="days">days</option><option value="date">date</option></select>
    <input aria-label=${label} type=${isDate(value) ? 'date' : 'number'} min=${isDate(value) ? undefined : 0} required=${required} value=${value} onInput=${event => onChange(event.target.value)} />
  </div></div>`;
}

function Transitions({label, items, onChange, isOld}) {
  const set = (index, field, value) => onChange(items.with(index, {...items[index], [field]: value}));
  return html`${items.map((one, index) => html`<div class="row" key=${index}>
      <${Field} label=${label} list="classes" required spellcheck=${false} value=${one.to} onInput=${event => set(index, 'to', event.target.value)} />
      ${isOld ? html`<${Field} label="after days" type="number" min="0" required value=${one.when} onInput=${event => set(index, 'when', event.target.value)} />
          <${Field} label="except the newest" type="number" min="1" max="100" value=${one.keep} onInput=${event => set(index, 'keep', event.target.value)} />`
        : html`<${When} label="after" required value=${one.when} onChange=${value => set(index, 'when', value)} />`}
      <button type="button" class="plain bottom" aria-label="Remove this move" onClick=${() => onChange(items.toSpliced(index, 1))}>✕</button>
    </div>`)}
    <div><button type="button" class="small" onClick=${() => onChange([...items, {to: CLASSES.find(name => items.every(one => one.to !== name)) ?? CLASSES[0], when: '', keep: ''}])}>Move to another storage class</button></div>`;
}

/** A rule that the form would change, such as one with '=' in the key of a tag. */
function RuleText({start, onClose, onDone}) {
  const done = ({xml}) => {
    const element = parseWhole(xml);
    if (element.localName !== 'Rule' || !valueOf(element, 'Status')) throw new Error('Expected one element Rule, with a Status.');
    onDone(ruleOf(element));
  };
  return html`<${Dialog} wide title=${start.id} onClose=${onClose}>
    <${Form} submit="Preview" onCancel=${onClose} onSubmit=${done}>
      <${Field} as="textarea" label="Rule as XML" name="xml" defaultValue=${indented(start.xml)} spellcheck=${false} autofocus />
    <//>
  <//>`;
}

function Rule({start, onClose, onDone}) {
  const [rule, setRule] = useState(start);
  const [tags, setTags] = useState(tagLines(start.tags));
  const put = field => value => setRule(old => ({...old, [field]: value}));
  const set = field => event => put(field)(event.target.type === 'checkbox' ? event.target.checked : event.target.value);
  const done = () => {
    const finished = {...rule, xml: undefined, tags: tagsOf(tags)};
    if (sentences(finished).length === 0) throw new Error('This rule does nothing yet. Choose at least one action.');
    onDone(finished);
  };
  return html`<${Dialog} wide title=${start.id || 'New rule'} onClose=${onClose}>
    <${Form} submit="Preview" onCancel=${onClose} onSubmit=${done}>
      <div class="row">
        <${Field} label="Name" required autofocus maxlength="255" value=${rule.id} onInput=${set('id')} />
        <${Field} label="Only keys that begin with" placeholder="all keys" spellcheck=${false} value=${rule.prefix} onInput=${set('prefix')} />
      </div>
      <details open=${start.tags.length > 0 || start.larger !== '' || start.smaller !== ''}><summary>Only some sizes or tags</summary><div class="row">
        <${Field} label="Larger than (bytes)" type="number" min="0" value=${rule.larger} onInput=${set('larger')} />
        <${Field} label="Smaller than (bytes)" type="number" min="1" value=${rule.smaller} onInput=${set('smaller')} />
        <${Field} label="Tags, one per line" as="textarea" class="short" placeholder="project=blue" value=${tags} onInput=${event => setTags(event.target.value)} />
      </div></details>
      <datalist id="classes">${CLASSES.map(name => html`<option value=${name} />`)}</datalist>
      <fieldset class="group"><legend>Objects</legend>
        <${Transitions} label="Move to" items=${rule.transitions} onChange=${put('transitions')} />
        <${When} label="Delete after" value=${rule.expiration} onChange=${put('expiration')} />
      </fieldset>
      <fieldset class="group"><legend>Old versions, in buckets with versioning</legend>
        <${Transitions} isOld label="Move to" items=${rule.oldTransitions} onChange=${put('oldTransitions')} />
        <div class="row">
          <${Field} label="Delete after days" type="number" min="1" value=${rule.oldDays} onInput=${set('oldDays')} />
          <${Field} label="Except the newest" type="number" min="1" max="100" value=${rule.oldKeep} onInput=${set('oldKeep')} />
        </div>
        <${Check} label="Remove delete markers that have no versions left" checked=${rule.removeMarkers} disabled=${rule.expiration !== ''} onChange=${set('removeMarkers')} />
      </fieldset>
      <fieldset class="group"><legend>Unfinished uploads</legend>
        <${Field} label="Remove after days" type="number" min="1" value=${rule.abortDays} onInput=${set('abortDays')} />
      </fieldset>
    <//>
  <//>`;
}
