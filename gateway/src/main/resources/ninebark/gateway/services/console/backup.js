import {admin, command, may} from './api.js';
import {Copyable, Field, Loaded, Source, State, Table, html, useData} from './components.js';
import {ago, number, shellWord, span} from './format.js';
import {useState} from './preact.js';

const REFRESH_SECONDS = 5;
const EXAMPLE_ADDRESS = 'https://s3.example.org/my-backup';

/** Returns a time in UTC, as `bucket rewind` takes it. */
const utc = instant => `${new Date(instant).toISOString().slice(0, 19)}Z`;

/** The backup: how current it is, its check, and the restore points that it keeps. */
export default function Backup() {
  const state = useData(() => admin('/backup'), [], REFRESH_SECONDS);
  return html`<div class="head"><h1>Backup</h1></div>
    <${Loaded} from=${state}>${({backup}) => (backup ? html`<${Status} backup=${backup} /><${RestorePoints} />` : html`<${Preparation} />`)}<//>`;
}

/** Prepares the commands that start a backup. Nothing of this form is sent to the server. */
function Preparation() {
  const [choice, setChoice] = useState({address: '', days: '30', keyFile: '/media/usb/root.key'});
  const field = name => ({name, value: choice[name], onInput: ({target}) => setChoice(old => ({...old, [name]: target.value}))});
  const task = (text, line) => html`<li><p>${text}</p><${Copyable} label="Command" text=${line} /></li>`;
  return html`<section class="panel guide"><h2>This store has no backup</h2>
    <p>Any S3 store can keep an encrypted copy of all objects, users and settings. Create a bucket and an access key there, and turn on Object Lock if that provider offers it.</p>
    <${Field} label="Address of that bucket" type="url" placeholder=${EXAMPLE_ADDRESS} ...${field('address')} />
    <div class="row">
      <${Field} label="Days to keep each restore point" type="number" min="1" ...${field('days')} />
      <${Field} label="File for the copy of the root key" spellcheck=${false} ...${field('keyFile')} />
    </div>
    <p>No access key may start or stop a backup, so that a stolen key cannot turn it off. Therefore run these commands on the server's machine, each with <code>sudo</code> if you have installed a package:</p>
    <ol class="tasks">
      ${task("Enter the provider's access key.", 'aws configure --profile backup')}
      ${task(html`Save the root key apart from both stores. <strong>Without it, you cannot restore the backup.</strong>`, `ninebark keys root backup ${shellWord(choice.keyFile.trim())}`)}
      ${task('Start the backup. This page then shows its state.',
        `ninebark backup start --to ${shellWord(choice.address.trim() || EXAMPLE_ADDRESS)} --to-profile backup --keep ${Math.max(1, Math.round(choice.days))}d`)}
    </ol>
  </section>`;
}

function Status({backup}) {
  const [checkCount, setCheckCount] = useState(0);
  const rights = useData(() => may(['ninebark:ManageBackgroundWork'], ['ninebark:InspectObjects']));
  return html`<section class="panel"><div class="head"><h2>${backup.url}</h2>
      ${rights.data?.every(Boolean) && html`<button onClick=${() => setCheckCount(checkCount + 1)}>Check now</button>`}</div>
    <ul class="findings">${backup.problems.length === 0 && html`<li><${State} level="ok">The backup is current${backup.checked ? ' and checked' : ', but has not been checked yet'}<//></li>`}
      ${backup.problems.map(({what, remedy}) => html`<li><${State} level="warning">The backup ${what}<//><p class="quiet">${remedy}</p></li>`)}</ul>
    <${Table} caption="Backup" rows=${[{key: backup.url}]} columns=${[
      {name: 'contains changes until', of: () => (backup.completeUntil ? utc(backup.completeUntil) : 'not yet')},
      {name: 'check passed', of: () => (backup.checked ? ago(backup.checked) : 'not yet')},
      {name: 'retention', of: () => span(backup.keepSeconds)},
      {name: 'Object Lock', of: () => (backup.hasObjectLock ? 'on' : 'off')},
    ]} />
    ${checkCount > 0 && html`<${RunningCheck} key=${checkCount} />`}
    <${Source} command="backup status" metrics=${['backup_delay_seconds', 'backup_problems']} />
  </section>`;
}

function RunningCheck() {
  const started = useData(() => command('/backup/check', {}));
  return html`<${Loaded} from=${started}>${() => html`<${CheckLines} />`}<//>`;
}

function CheckLines() {
  const page = useData(() => admin('/backup/check/progress'), [], 2);
  return html`<${Loaded} from=${page}>${({lines, progress, isFinished}) => html`<div role="status">
    ${lines.map(line => html`<p>${line}</p>`)}${!isFinished && html`<p class="quiet">Checking… ${progress}</p>`}</div>`}<//>`;
}

function RestorePoints() {
  const list = useData(() => admin('/backup/list'));
  return html`<section class="panel"><h2>Restore points</h2><${Loaded} from=${list}>${({days}) => html`
    <${Table} caption="Restore points" rows=${days.toReversed().map(day => ({...day, key: day.first}))} empty="None yet." columns=${[
      {name: 'from', of: day => utc(day.first)},
      {name: 'to', of: day => utc(day.last)},
      {name: 'restore points', number: true, of: day => number(day.momentCount)},
    ]} />`}<//>
    <${Source} command="backup list" />
  </section>`;
}
