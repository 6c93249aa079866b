import {link} from './address.js';
import {admin, command, may} from './api.js';
import {Check, Confirm, Dialog, Field, Form, Loaded, Source, State, Table, VERSIONS_NEED_SPACE, html, toast, useData} from './components.js';
import {ago, count, number, span, time} from './format.js';
import {useState} from './preact.js';

const REFRESH_SECONDS = 5;
const MAX_LISTED = 100;

// As in 'ninebark replicate status'.
const LATE_SECONDS = 10;
const OLD_SECONDS = 60;

/** Returns what 'ninebark replicate status' reads, with the address of each row's target. */
async function read() {
  const [state, {buckets}] = await Promise.all([admin('/replication'), admin('/replication/setup')]);
  const targets = new Map(buckets.map(one => [one.name, one.targets]));
  const rows = state.buckets.filter(row => row.target).map(row => ({
    ...row,
    key: `${row.bucket} ${row.target}`,
    // A row is shown even if its target was removed between the two requests.
    to: targets.get(row.bucket)?.find(one => one.arn === row.target) ?? {arn: row.target, place: row.target},
  }));
  return {...state, buckets, rows};
}

/** Second sites: how far they are behind, and what they lack. */
export default function Replication() {
  const [isStarting, setStarting] = useState(false);
  const state = useData(read, [], REFRESH_SECONDS);
  const rights = useData(() => may(['ninebark:ExportIdentities'], ['ninebark:ManageOrigins']));
  const [mayStart, mayStop] = rights.data ?? [];
  return html`<div class="head"><h1>Replication</h1>
      ${mayStart && html`<button class="primary" onClick=${() => setStarting(true)}>Set up a second site</button>`}</div>
    <${Loaded} from=${state}>${({buckets, rows, users, arrivals}) => {
      const places = Map.groupBy(rows, row => row.to.place);
      const replicated = new Set(rows.map(row => row.bucket));
      const others = buckets.map(one => one.name).filter(name => !replicated.has(name));
      return html`
        ${arrivals.length > 0 && html`<${Arrivals} arrivals=${arrivals} />`}
        ${rows.length === 0 && html`<section class="panel"><h2>No bucket is replicated to another store</h2>
          <p class="quiet">A second site is another Ninebark that gets each change within seconds. If you lose this site, your applications can continue there.</p></section>`}
        ${[...places].map(([place, its]) => html`<${Target} key=${place} rows=${its} users=${users} mayStop=${mayStop} onChange=${state.reload} />`)}
        ${rows.length > 0 && others.length > 0 && html`<section class="panel"><h2>Not replicated</h2>
          <ul class="chips">${others.map(name => html`<li><${BucketLink} name=${name} /></li>`)}</ul></section>`}`;
    }}<//>
    ${isStarting && html`<${Start} onChange=${state.reload} onClose=${() => setStarting(false)} />`}`;
}

const BucketLink = ({name}) => html`<a class="name" href=${link('buckets', [name])}>${name}</a>`;

function stateOf(row) {
  if (row.failure) return ['critical', `fails: ${row.failure}`];
  if (row.waiting === undefined) return ['none', 'existing objects are being replicated'];
  if (row.delaySeconds >= LATE_SECONDS) return ['warning', 'late'];
  if (row.refused > 0) return ['warning', 'incomplete'];
  return row.isCompared && row.verifiedSeconds === undefined ? ['none', 'being compared'] : ['ok', 'ok'];
}

const stateColumn = of => ({name: 'state', of: row => html`<${State} level=${of(row)[0]}>${of(row)[1]}<//>`});
const verified = seconds => (seconds === undefined ? 'not yet' : `${span(seconds)} ago`);

const PROGRESS = [
  stateColumn(stateOf),
  {name: 'waiting', number: true, of: row => (row.waiting === undefined ? '–' : number(row.waiting))},
  {name: 'behind by', number: true, of: row => span(row.delaySeconds)},
  {name: 'missing', number: true, of: row => html`<${Missing} total=${row.refused} bucket=${row.bucket} target=${row.target} />`},
  {name: 'verified equal', number: true, of: row => (row.isCompared ? verified(row.verifiedSeconds) : '–')},
];

/** The number of versions that could not be replicated, which opens their list. Without a bucket, those that this site lacks. */
function Missing({total, bucket, target}) {
  const [isOpen, setOpen] = useState(false);
  const mayList = useData(async () => total > 0 && (await may(['ninebark:InspectObjects']))[0], [total > 0]).data;
  return html`${mayList ? html`<button class="link" onClick=${() => setOpen(true)}>${count(total, 'version')}</button>` : number(total)}
    ${isOpen && html`<${MissingList} bucket=${bucket} target=${target} onClose=${() => setOpen(false)} />`}`;
}

function MissingList({bucket, target, onClose}) {
  const found = useData(async () => {
    const versions = [];
    let after;
    do {
      const page = await admin('/replication/missing', {bucket, after});
      versions.push(...page.versions.filter(one => !target || one.target === target));
      after = page.next;
    } while (after !== undefined && versions.length < MAX_LISTED);
    return versions.slice(0, MAX_LISTED).map((one, index) => ({...one, name: one.key, key: index}));
  });
  return html`<${Dialog} wide title="Missing versions" onClose=${onClose}><${Loaded} from=${found}>${rows => html`
    <${Table} states caption="Missing versions" rows=${rows} empty="No version is recorded as missing now." columns=${[
      {name: 'object', of: one => `${one.bucket}/${one.name}`},
      {name: 'reason', of: one => one.reason},
      {name: 'version', of: one => html`<code>${one.versionId}</code>`},
    ]} />
    <p class="quiet">${rows.length === MAX_LISTED && `These are the first ${MAX_LISTED}. `}At the source, <code>ninebark replicate missing</code> lists all.</p>`}<//>
  <//>`;
}

/** A second site, with the buckets that go there. */
function Target({rows, users, mayStop, onChange}) {
  const [isAsked, setAsked] = useState(false);
  const [{to}] = rows;
  // The ARN of a store is that of its buckets without their names.
  const own = users.filter(row => to.arn.startsWith(`${row.target}:`)).map(row => ({...row, key: ''}));
  const stop = async () => {
    try {
      for (const {bucket} of rows) await command('/replication/stop', {bucket, endpoint: to.endpoint});
      toast('Stopped');
      setAsked(false);
    } finally {
      onChange();
    }
  };
  return html`<section class="panel"><div class="head"><h2>Second site <span class="quiet">${to.place}</span></h2>
      ${mayStop && to.endpoint && html`<button onClick=${() => setAsked(true)}>Stop</button>`}</div>
    <${Table} states caption=${`Buckets at ${to.place}`} rows=${[...own, ...rows]} columns=${[
      {name: 'bucket', of: row => (row.bucket ? html`<${BucketLink} name=${row.bucket} />` : html`<span class="quiet">users and rights</span>`)},
      ...PROGRESS,
    ]} />
    <${Source} command="replicate status" metrics=${['replication_delay_seconds']} />
    ${isAsked && html`<${Confirm} title="Stop replication" action="Stop replication" onClose=${() => setAsked(false)} onConfirm=${stop}>
      <p>No more changes of ${count(rows.length, 'bucket')} are sent to <strong>${to.endpoint}</strong>. The objects that were already replicated stay there, and versioning stays on.</p><//>`}
  </section>`;
}

/** The targets of one bucket, for its settings. */
export function BucketTargets({bucket}) {
  const rows = useData(async () => (await read()).rows.filter(row => row.bucket === bucket), [bucket], REFRESH_SECONDS);
  return html`<section class="panel"><div class="head"><h2>Replication</h2><a href=${link('replication')}>All targets</a></div>
    <${Loaded} from=${rows}>${all => html`<${Table} states caption="Targets" rows=${all} empty="This bucket has no second site."
      columns=${[{name: 'target', of: ({to}) => html`Second site <code>${to.place}</code>`}, ...PROGRESS]} />`}<//>
  </section>`;
}

function arrivalStateOf(one) {
  if (one.missing > 0) return ['warning', 'incomplete'];
  if (!one.complete || one.verifiedSeconds === undefined) return ['none', 'versions may still be missing here'];
  return one.ageSeconds < OLD_SECONDS ? ['ok', 'ok'] : ['warning', 'later changes are missing here'];
}

/** The sites whose changes are replicated to this one. */
function Arrivals({arrivals}) {
  return html`<section class="panel"><h2>Replicated to this site</h2>
    <${Table} states caption="Other sites" rows=${arrivals.map((one, key) => ({...one, key}))} columns=${[
      {name: 'from', of: one => one.address},
      stateColumn(arrivalStateOf),
      {name: 'received changes until', number: true, of: one => (one.complete ? html`<span title=${ago(one.complete)}>${time(one.complete, true)}</span>` : '–')},
      {name: 'missing', number: true, of: one => html`<${Missing} total=${one.missing} />`},
      {name: 'verified equal', number: true, of: one => verified(one.verifiedSeconds)},
    ]} />
    <${Source} command="replicate status" />
  </section>`;
}

/** Does what 'ninebark replicate start' does. The secret key stays in its field, and no response contains it. */
function Start({onChange, onClose}) {
  const setup = useData(() => admin('/replication/setup'));
  const [results, setResults] = useState();
  const done = found => {
    setResults(found);
    onChange();
  };
  return html`<${Dialog} title="Set up a second site" onClose=${onClose}>
    ${!isSecureContext ? html`<p class="notice warning">This page has no TLS, so others could read the secret key. Open the console by HTTPS, or on the server's machine.</p>`
      : results ? html`<${Results} results=${results} onClose=${onClose} />`
      : html`<${Loaded} from=${setup}>${({buckets}) => (buckets.length === 0
        ? html`<p>There is no bucket to replicate yet. Create one first.</p>`
        : html`<${StartForm} buckets=${buckets} onDone=${done} onClose=${onClose} />`)}<//>`}
  <//>`;
}

function StartForm({buckets, onDone, onClose}) {
  const [takesAll, setTakesAll] = useState(true);
  const [names, setNames] = useState([]);
  const [current, setCurrent] = useState();
  const chosen = buckets.filter(one => takesAll || names.includes(one.name));
  const unversioned = chosen.filter(one => !one.hasVersioning).map(one => one.name);
  const start = async ({address, accessKey, secretKey, limit}) => {
    const endpoint = address.trim().replace(/\/$/, '');
    // Not quoted: an address with '@' contains a key.
    if (!/^https?:\/\/[^/@?#\s]+$/.test(endpoint)) throw new Error('Expected an address such as https://second.example.org:9000, without a bucket or a key.');
    if (chosen.length === 0) throw new Error('Choose at least one bucket.');
    const target = JSON.stringify({
      address: {endpoint, bucket: '', folder: ''}, accessKeyId: accessKey.trim(), secret: secretKey, takesAll,
      bandwidth: {bytesPerSecond: Math.round(limit * 1e6), fromHour: 0, toHour: 0},
    });
    const results = [];
    for (const {name} of chosen) {
      setCurrent(`Starting ${name}, ${results.length + 1} of ${chosen.length}…`);
      results.push(await command('/replication/start', {bucket: name}, target).then(({omitted}) => ({name, omitted}), error => ({name, error})));
    }
    setCurrent();
    // Probably the address or the key is wrong, so the form stays.
    if (results.every(one => one.error)) throw results[0].error;
    onDone(results);
  };
  return html`<${Form} submit=${unversioned.length ? 'Turn on versioning and start' : 'Start'} onCancel=${onClose} onSubmit=${start}>
    <${Field} label="Address of the second site" name="address" required autofocus spellcheck=${false} placeholder="https://second.example.org:9000"
      hint="The S3 endpoint of another Ninebark, as this server reaches it." />
    <div class="row">
      <${Field} label="Access key of its root user" name="accessKey" required spellcheck=${false} />
      <${Field} label="Secret key" name="secretKey" type="password" required autocomplete="new-password" />
    </div>
    <${Field} label="Limit in MB per second" name="limit" type="number" min="0.001" step="any" placeholder="no limit" />
    <${Check} label="All buckets, including future ones, and all users with their keys and rights" checked=${takesAll} onChange=${event => setTakesAll(event.target.checked)} />
    ${!takesAll && html`<fieldset class="checks even"><legend>Only these buckets</legend>${buckets.map(({name}) => html`
      <${Check} label=${name} checked=${names.includes(name)} onChange=${({target: {checked}}) => setNames(old => (checked ? [...old, name] : old.filter(one => one !== name)))} />`)}</fieldset>`}
    <p class="notice warning">${unversioned.length > 0 && html`<strong>This turns on versioning in ${count(unversioned.length, 'bucket')}: ${unversioned.join(', ')}. </strong>`}
      The replicated buckets${takesAll && ', including future ones,'} have versioning at both sites. ${VERSIONS_NEED_SPACE}</p>
    ${current && html`<p class="quiet" role="status">${current}</p>`}
  <//>`;
}

function Results({results, onClose}) {
  return html`<${Form} submit="Done" onSubmit=${onClose}><ul class="findings">${results.map(({name, omitted, error}) => html`<li>${error
    ? html`<${State} level="critical">${name} is not replicated: ${error.message.replace(`bucket ${name}: `, '')}<//>`
    : html`<${State} level=${omitted.length ? 'warning' : 'ok'}>${name} is being replicated${omitted.length > 0 && `, except ${omitted.join('; ')}`}<//>`}</li>`)}</ul><//>`;
}
