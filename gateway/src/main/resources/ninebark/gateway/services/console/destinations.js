import {admin, command, may} from './api.js';
import {Confirm, Dialog, Field, Form, Loaded, PlainTextWarning, Source, Table, TestButton, html, useData} from './components.js';
import {useState} from './preact.js';

const LOGIN = {user: 'User', secret: 'Password'};
const ACCESS_KEY = {user: 'Access key', secret: 'Secret key'};

/** The kinds of destinations, with an example of an address, and the labels of the fields that they have. */
const KINDS = {
  'Web server': {example: 'https://example.org/events', secret: 'Key of the signatures (optional)'},
  Kafka: {example: 'kafka://kafka-1:9092', topic: 'Topic'},
  NATS: {example: 'nats://nats-1', topic: 'Subject', ...LOGIN},
  RabbitMQ: {example: 'amqps://rabbit-1', topic: 'Queue', ...LOGIN},
  MQTT: {example: 'mqtts://broker', topic: 'Topic', ...LOGIN},
  Redis: {example: 'rediss://redis-1', topic: 'Stream', ...LOGIN},
  SQS: {example: 'sqs+https://sqs.eu-west-1.amazonaws.com', topic: 'Queue, as ACCOUNT/QUEUE', ...ACCESS_KEY},
  SNS: {example: 'sns+https://sns.eu-west-1.amazonaws.com', topic: 'ARN of the topic', ...ACCESS_KEY},
};

const nameIn = arn => arn.split(':')[4];

/** The web servers and queues that buckets can notify of changed objects. */
export function Destinations({onChange}) {
  const [dialog, setDialog] = useState();
  const mayManage = useData(() => may(['ninebark:ManageOrigins'])).data?.[0];
  const all = useData(async () => {
    const {destinations, rows} = await admin('/events');
    return destinations.map(one => ({
      ...one, key: nameIn(one.arn), buckets: rows.filter(row => nameIn(row.state.consumer) === nameIn(one.arn)).map(row => row.bucket),
    }));
  });
  const close = () => { setDialog(); all.reload(); onChange?.(); };
  return html`<section class="panel">
    <div class="head"><h2>Destinations of events</h2>${mayManage && html`<button onClick=${() => setDialog({add: true})}>Add a destination</button>`}</div>
    <p class="quiet">Applications learn of changed objects through these web servers and queues. Each bucket chooses them in its rules, under Events.</p>
    <${Loaded} from=${all}>${rows => html`<${Table} states caption="Destinations" rows=${rows} empty="There is no destination yet." columns=${[
      {name: 'name', of: one => one.key},
      {name: 'ARN', of: one => html`<code>${one.arn}</code>`},
      {name: 'address', of: one => html`<code>${one.address}</code>`},
      {name: 'use', of: one => (one.buckets.length ? `used by ${one.buckets.join(', ')}` : html`<span class="quiet">not used</span>`)},
      {name: '', number: true, of: one => mayManage && html`<span class="actions tight">
        <${TestButton} name=${one.key} send=${() => command('/events/test', {arn: one.arn})} />
        ${one.isRemovable && one.buckets.length === 0 && html`<button class="small" aria-label=${`Remove ${one.key}`} onClick=${() => setDialog({remove: one.key})}>Remove</button>`}</span>`},
    ]} />`}<//>
    <${Source} command="bucket events status" />
    ${dialog?.add && html`<${Add} onClose=${close} />`}
    ${dialog?.remove && html`<${Confirm} title=${`Remove ${dialog.remove}?`} action="Remove" onClose=${close}
      onConfirm=${async () => { await command('/events/remove', {name: dialog.remove}); close(); }}><p>No bucket uses this destination.</p><//>`}
  </section>`;
}

function Add({onClose}) {
  const [kind, setKind] = useState(Object.keys(KINDS)[0]);
  const labels = KINDS[kind];
  const save = async ({name, url, topic, user, secret}) => {
    await command('/events/add', {name: name.trim()}, JSON.stringify({url: url.trim(), topic: topic?.trim(), user: user?.trim() || undefined, secret: secret || undefined}));
    onClose();
  };
  return html`<${Dialog} title="Add a destination" onClose=${onClose}><${Form} onCancel=${onClose} onSubmit=${save}>
    <div class="row">
      <${Field} as="select" label="Kind" autofocus value=${kind} onChange=${event => setKind(event.target.value)}>${Object.keys(KINDS).map(name => html`<option>${name}</option>`)}<//>
      <${Field} label="Name" name="name" required spellcheck=${false} hint="An existing name is replaced." />
    </div>
    <${Field} label="Address" name="url" required spellcheck=${false} placeholder=${labels.example} />
    ${labels.topic && html`<${Field} label=${labels.topic} name="topic" required spellcheck=${false} />`}
    <div class="row">
      ${labels.user && html`<${Field} label=${labels.user} name="user" spellcheck=${false} />`}
      ${labels.secret && html`<${Field} label=${labels.secret} name="secret" type="password" autocomplete="new-password" />`}
    </div>
    <small>For a private certificate authority, a bearer token or Kafka's settings, use <code>ninebark bucket events add</code>.</small>
    <${PlainTextWarning} />
  <//><//>`;
}
