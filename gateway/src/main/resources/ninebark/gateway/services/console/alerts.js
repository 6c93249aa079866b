import {link} from './address.js';
import {admin, command, may} from './api.js';
import {Confirm, Dialog, Field, Form, Loaded, PlainTextWarning, Source, State, Table, TestButton, html, toast, useData} from './components.js';
import {Destinations} from './destinations.js';
import {time} from './format.js';
import {RecentAlerts} from './overview.js';
import {useState} from './preact.js';

const REFRESH_SECONDS = 5;

/** The kinds of receivers. A command is not among them, because only the configuration file may name one. */
const KINDS = {
  mail: {name: 'Mail'},
  ntfy: {name: 'ntfy', example: 'https://ntfy.sh/my-secret-topic', hint: 'The address of your topic.', secret: 'Access token (optional)'},
  slack: {name: "Slack, or a chat with Slack's format", example: 'https://hooks.slack.com/services/…', hint: "The address of the chat's incoming webhook."},
  webhook: {name: 'Webhook', example: 'https://example.org/alerts', hint: 'It gets each alert as a POST request with JSON.', secret: 'Key of the signatures (optional)'},
  heartbeat: {
    name: 'Heartbeat', example: 'https://hc-ping.com/…',
    hint: 'The store calls this address while all is well, so a service such as Healthchecks or Uptime Kuma also notices a dead store.',
  },
};

const MAIL_SCHEMES = {smtp: 'STARTTLS (port 587)', smtps: 'TLS (port 465)', 'smtp+plain': 'none, and no login (port 25)'};

/** The receivers that the store tells of its problems, and whether their messages arrive. */
export default function Alerts() {
  const [dialog, setDialog] = useState();
  const state = useData(() => admin('/alerts'), [], REFRESH_SECONDS);
  const mayManage = useData(() => may(['ninebark:ManageAlerts'])).data?.[0];
  const [tested, setTested] = useState(new Map());
  const test = name => {
    const note = hasPassed => () => setTested(old => new Map(old).set(name, hasPassed));
    const reply = command('/alerts/test', {name});
    reply.then(note(true), note(false));
    return reply;
  };
  const close = () => { setDialog(); state.reload(); };
  return html`<div class="head"><h1>Alerts</h1>
      ${mayManage && html`<button class="primary" onClick=${() => setDialog({add: true})}>Add a receiver</button>`}</div>
    <section class="panel"><h2>Receivers of alerts</h2>
      <p class="quiet">When a drive fails or the store has another problem, each receiver gets a message with the remedy, a daily reminder, and an all-clear.</p>
      <${Loaded} from=${state}>${({receivers, incidentSince}) => html`
        ${incidentSince && html`<p><${State} level="warning">An <a href=${link('overview')}>incident</a> has lasted since ${time(incidentSince)}.<//></p>`}
        <${Table} states caption="Receivers" rows=${receivers.map(one => ({...one, key: one.name}))}
          empty=${html`<${State} level="warning">There is no receiver yet, so the store cannot tell you when a drive fails.<//>`} columns=${[
            {name: 'name', of: one => html`${one.name} ${one.kind !== one.name && html`<span class="tag">${one.kind}</span>`}`},
            {name: 'address', of: one => html`<code>${one.address}</code>${!one.isRemovable && html` <small>in the configuration file</small>`}`},
            {name: 'delivery', of: one => html`<${Delivery} failure=${one.failure} hasPassed=${tested.get(one.name)} />`},
            {name: '', number: true, of: ({name, isRemovable}) => mayManage && html`<span class="actions tight">
              <${TestButton} name=${name} send=${() => test(name)} />
              ${isRemovable && html`<button class="small" aria-label=${`Remove ${name}`} onClick=${() => setDialog({remove: name})}>Remove</button>`}</span>`},
          ]} />`}<//>
      <${Source} command="alerts list" />
    </section>
    ${state.data && html`<section class="panel"><h2>Recent alerts</h2><${RecentAlerts} ...${state.data} /></section>`}
    <${Destinations} />
    ${dialog?.add && html`<${Add} names=${state.data?.receivers.map(one => one.name) ?? []} test=${test} onClose=${close} />`}
    ${dialog?.remove && html`<${Confirm} title=${`Remove ${dialog.remove}?`} action="Remove" onClose=${close}
      onConfirm=${async () => { await command('/alerts/remove', {name: dialog.remove}); close(); }}><p>It gets no more alerts.</p><//>`}`;
}

/** Only a test shows that a receiver works while the store has nothing to send. */
function Delivery({failure, hasPassed}) {
  if (failure) return html`<${State} level="critical">fails, and is retried: ${failure}<//>`;
  return hasPassed === undefined ? html`<span class="quiet">nothing to retry</span>`
    : html`<${State} level=${hasPassed ? 'ok' : 'critical'}>${hasPassed ? 'the test was accepted' : 'the test failed'}<//>`;
}

/** Saves a receiver and tests it. After a failed test, the form stays open for a correction. */
function Add({names, test, onClose}) {
  const [kind, setKind] = useState('mail');
  const [typedName, setTypedName] = useState();
  const [taken] = useState(names);
  const name = typedName ?? kind;
  const save = async ({scheme, server, port, secret, authority, ...fields}) => {
    // Only certificates leave the browser, even if the file has a key beside them.
    const certificates = (await authority?.text())?.match(/-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g)?.join('\n');
    if (authority?.name && !certificates) throw new Error(`${authority.name} has no certificate in the format PEM.`);
    const given = Object.entries(fields).map(([field, text]) => [field, text.trim() || undefined]);
    const receiver = {url: `${scheme}://${port ? server.trim().replace(/:\d+$/, '') : server?.trim()}${port ? `:${port}` : ''}`, authority: certificates, ...Object.fromEntries(given), secret: secret || undefined};
    await command('/alerts/add', {name}, JSON.stringify(receiver));
    await test(name).catch(error => {
      throw new Error(`The receiver is saved, but its test failed: ${error.message.replace(`${name}: `, '')}`);
    });
    toast('Saved. Check that the test message has arrived.');
    onClose();
  };
  return html`<${Dialog} title="Add a receiver" onClose=${onClose}><${Form} submit="Save and send a test" onCancel=${onClose} onSubmit=${save}>
    <div class="row">
      <${Field} as="select" label="Kind" name="kind" autofocus value=${kind} onChange=${event => setKind(event.target.value)}>
        ${Object.entries(KINDS).map(([id, one]) => html`<option value=${id}>${one.name}</option>`)}<//>
      <${Field} label="Name" required spellcheck=${false} value=${name} onInput=${event => setTypedName(event.target.value.trim())} />
    </div>
    ${taken.includes(name) && html`<p class="notice warning">This replaces the receiver with the same name.</p>`}
    ${kind === 'mail' ? html`<${MailFields} />` : html`
      <${Field} label="Address" name="url" type="url" required placeholder=${KINDS[kind].example} hint=${KINDS[kind].hint} />
      ${KINDS[kind].secret && html`<${Field} label=${KINDS[kind].secret} name="secret" type="password" autocomplete="new-password" />`}`}
    <${Field} label="Certificate of a private authority (optional)" name="authority" type="file"
      hint="A PEM file such as ca.pem. You need it only if no public authority has signed the receiver's certificate." />
    <${PlainTextWarning} />
  <//><//>`;
}

function MailFields() {
  const [scheme, setScheme] = useState('smtp');
  return html`<div class="row">
      <${Field} label="To" name="to" type="email" multiple required placeholder="you@example.org" />
      <${Field} label="From (optional)" name="from" type="email" />
    </div>
    <div class="row">
      <${Field} label="Mail server" name="server" required spellcheck=${false} pattern="[^\\/@]+" placeholder="smtp.example.org" />
      <${Field} label="Port" name="port" type="number" min="1" max="65535" placeholder=${MAIL_SCHEMES[scheme].match(/\d+/)[0]} />
    </div>
    <div class="row">
      <${Field} as="select" label="Encryption" name="scheme" value=${scheme} onChange=${event => setScheme(event.target.value)}>
        ${Object.entries(MAIL_SCHEMES).map(([id, text]) => html`<option value=${id}>${text}</option>`)}<//>
    </div>
    ${scheme !== 'smtp+plain' && html`<div class="row">
      <${Field} label="User" name="user" spellcheck=${false} />
      <${Field} label="Password" name="secret" type="password" autocomplete="new-password" />
    </div>`}`;
}
