// Uploads of files of any size. They go on while other pages are open.

import {allOf, errorOf, noteLogin, ownHeaders, pathOf, queryOf, s3, s3Xml, valueOf} from './api.js';
import {Meter, html} from './components.js';
import {bytes, count, number, span} from './format.js';
import {useEffect, useState} from './preact.js';

const MIN_PART_BYTES = 8 << 20;
const MAX_PARTS = 10000;
const MAX_REQUESTS = 4;
const MAX_SECONDS_WITHOUT_CONNECTION = 900;

const events = new EventTarget();
let items = [];
let started = 0;

const changed = () => events.dispatchEvent(new Event('change'));

/** Lets a few requests run at a time. */
const slots = {
  free: MAX_REQUESTS,
  waiting: [],
  async take() {
    if (this.free > 0) this.free--;
    else await new Promise(resolve => this.waiting.push(resolve));
  },
  give() {
    const next = this.waiting.shift();
    if (next) next();
    else this.free++;
  },
};

function request(item, query, body, headers, onProgress) {
  return new Promise((resolve, reject) => {
    const sent = new XMLHttpRequest();
    sent.open('PUT', `console/s3${pathOf(item.bucket, item.key)}${queryOf(query)}`);
    const all = {...ownHeaders(), ...headers};
    for (const [name, value] of Object.entries(all)) sent.setRequestHeader(name, value);
    sent.upload.onprogress = event => onProgress(event.loaded);
    sent.onload = () => {
      noteLogin(all, name => sent.getResponseHeader(name));
      if (sent.status < 300) resolve(sent);
      else reject(errorOf(sent.status, sent.responseText));
    };
    sent.onerror = () => reject(new Error('The connection was lost.'));
    sent.onabort = () => reject(new Error('Stopped.'));
    item.requests.add(sent);
    sent.onloadend = () => item.requests.delete(sent);
    sent.send(body);
  });
}

/**
 * Sends a piece of a file, again and again while there is no connection or the store is busy. The browser reads it from
 * the disk while it sends it. A checksum would need all bytes in scripts, whose buffers browsers free so late that a large
 * file fills the memory; TLS protects them on the way.
 */
async function sendPiece(item, piece, query, headers) {
  const end = Date.now() + MAX_SECONDS_WITHOUT_CONNECTION * 1000;
  for (let pause = 1; ; pause = Math.min(2 * pause, 15)) {
    await slots.take();
    let progress = 0;
    const note = loaded => {
      item.sent += loaded - progress;
      progress = loaded;
    };
    try {
      if (item.state !== 'running') throw new Error('Stopped.');
      const response = await request(item, query, piece, headers, note);
      note(piece.size);
      return response;
    } catch (error) {
      note(0);
      const mayHelp = error.status === undefined || error.status >= 500;
      if (item.state !== 'running' || !mayHelp || Date.now() > end) throw error;
    } finally {
      slots.give();
      changed();
    }
    await Promise.race([
      new Promise(resolve => setTimeout(resolve, pause * 1000)),
      new Promise(resolve => addEventListener('online', resolve, {once: true})),
    ]);
  }
}

const memoryOf = item => `upload ${item.bucket}/${item.key}`;

/** Returns the upload of the same file that was interrupted, with its finished parts, or begins a new one. */
async function openUpload(item, partBytes) {
  const {file, bucket, key} = item;
  const mark = `${file.size} ${file.lastModified}`;
  const saved = JSON.parse(localStorage.getItem(memoryOf(item)) ?? 'null');
  if (saved?.mark === mark) {
    try {
      const parts = new Map();
      let after;
      do {
        const page = await s3Xml(bucket, key, {query: {uploadId: saved.id, 'part-number-marker': after}});
        for (const part of allOf(page, 'Part')) {
          const at = Number(valueOf(part, 'PartNumber'));
          const expected = Math.min(partBytes, file.size - (at - 1) * partBytes);
          if (Number(valueOf(part, 'Size')) === expected) parts.set(at, valueOf(part, 'ETag'));
        }
        after = valueOf(page, 'IsTruncated') === 'true' ? valueOf(page, 'NextPartNumberMarker') : undefined;
      } while (after);
      return {id: saved.id, parts};
    } catch (error) {
      if (error.status !== 404) throw error;
    }
  }
  const created = await s3Xml(bucket, key, {
    method: 'POST',
    query: {uploads: ''},
    headers: {'content-type': file.type || 'application/octet-stream', 'x-amz-checksum-algorithm': 'CRC32', 'x-amz-checksum-type': 'FULL_OBJECT'},
  });
  const id = valueOf(created, 'UploadId');
  localStorage.setItem(memoryOf(item), JSON.stringify({mark, id}));
  return {id, parts: new Map()};
}

async function sendInParts(item) {
  const {file, bucket, key} = item;
  const partBytes = Math.max(MIN_PART_BYTES, Math.ceil(file.size / MAX_PARTS / MIN_PART_BYTES) * MIN_PART_BYTES);
  const last = Math.ceil(file.size / partBytes);
  const {id, parts} = await openUpload(item, partBytes);
  let next = 1;
  const worker = async () => {
    while (next <= last) {
      const at = next++;
      const piece = file.slice((at - 1) * partBytes, at * partBytes);
      if (parts.has(at)) {
        item.sent += piece.size;
      } else {
        const response = await sendPiece(item, piece, {partNumber: at, uploadId: id}, {});
        parts.set(at, response.getResponseHeader('etag'));
      }
    }
  };
  await Promise.all(Array.from({length: MAX_REQUESTS}, worker));
  const list = Array.from({length: last}, (_, index) =>
    `<Part><PartNumber>${index + 1}</PartNumber><ETag>${parts.get(index + 1).replaceAll('"', '')}</ETag></Part>`).join('');
  const response = await s3(bucket, key, {
    method: 'POST', query: {uploadId: id}, body: `<CompleteMultipartUpload>${list}</CompleteMultipartUpload>`,
  });
  const text = await response.text();
  // A long completion begins with status 200 and may still fail.
  if (text.includes('<Error>')) throw errorOf(500, text);
  localStorage.removeItem(memoryOf(item));
}

async function run(item) {
  item.state = 'running';
  item.sent = 0;
  item.requests = new Set();
  try {
    if (item.file.size > MIN_PART_BYTES) await sendInParts(item);
    else await sendPiece(item, item.file, {}, {'content-type': item.file.type || 'application/octet-stream'});
    item.state = 'done';
    events.dispatchEvent(new CustomEvent('uploaded', {detail: item}));
  } catch (error) {
    if (item.state === 'running') {
      item.state = 'failed';
      item.error = error.message;
    }
    for (const one of item.requests) one.abort();
  }
  item.file = item.state === 'done' ? undefined : item.file;
  changed();
  startNext();
}

function startNext() {
  let running = items.filter(item => item.state === 'running').length;
  for (const item of items) {
    if (running >= MAX_REQUESTS) break;
    if (item.state === 'waiting') {
      running++;
      run(item);
    }
  }
}

/** Uploads files: [{file, path}], whose paths are added to the prefix. */
export function upload(bucket, prefix, files) {
  if (!items.some(item => item.state === 'running' || item.state === 'waiting')) {
    items = items.filter(item => item.state === 'failed');
    started = Date.now();
  }
  for (const {file, path} of files) {
    items.push({bucket, key: prefix + path, file, size: file.size, sent: 0, state: 'waiting'});
  }
  changed();
  startNext();
}

/** Calls a function after uploads to a bucket, at most once per second. */
export function useUploaded(bucket, action) {
  useEffect(() => {
    let timer;
    const note = ({detail}) => {
      if (detail.bucket === bucket) timer ??= setTimeout(() => { timer = undefined; action(); }, 1000);
    };
    events.addEventListener('uploaded', note);
    return () => {
      clearTimeout(timer);
      events.removeEventListener('uploaded', note);
    };
  }, [bucket, action]);
}

addEventListener('beforeunload', event => {
  if (items.some(item => item.state === 'running')) event.preventDefault();
});

/** Returns the files of a drop or of a file input, with their paths in dropped folders. */
export async function filesOf({items: dropped, files}) {
  const entries = [...(dropped ?? [])].map(one => one.webkitGetAsEntry?.()).filter(Boolean);
  if (!entries.length) return [...files].map(file => ({file, path: file.webkitRelativePath || file.name}));
  const found = [];
  const visit = async (entry, path) => {
    if (entry.isFile) {
      found.push({file: await new Promise((resolve, reject) => entry.file(resolve, reject)), path: path + entry.name});
      return;
    }
    const reader = entry.createReader();
    for (;;) {
      const some = await new Promise((resolve, reject) => reader.readEntries(resolve, reject));
      if (!some.length) return;
      for (const child of some) await visit(child, `${path}${entry.name}/`);
    }
  };
  for (const entry of entries) await visit(entry, '');
  return found;
}

/** The progress of all uploads, at the bottom of each page. */
export function Uploads() {
  const [, update] = useState(0);
  const [isHidden, setHidden] = useState(false);
  useEffect(() => {
    let timer;
    const note = () => {
      setHidden(false);
      timer ??= setTimeout(() => { timer = undefined; update(turn => turn + 1); }, 200);
    };
    events.addEventListener('change', note);
    const clock = setInterval(() => items.some(item => item.state === 'running') && update(turn => turn + 1), 500);
    return () => {
      events.removeEventListener('change', note);
      clearTimeout(timer);
      clearInterval(clock);
    };
  }, []);
  if (!items.length || isHidden) return null;
  const inState = state => items.filter(item => item.state === state);
  const done = inState('done').length;
  const failed = inState('failed');
  const open = inState('running').length + inState('waiting').length;
  const total = items.reduce((sum, item) => sum + item.size, 0);
  const sent = items.reduce((sum, item) => sum + (item.state === 'done' ? item.size : item.sent), 0);
  const speed = (1000 * sent) / Math.max(1, Date.now() - started);
  const stop = () => {
    for (const item of items) {
      if (item.state !== 'running' && item.state !== 'waiting') continue;
      item.state = 'failed';
      item.error = 'Stopped.';
      for (const one of item.requests ?? []) one.abort();
    }
    changed();
  };
  const repeat = () => {
    for (const item of failed) item.state = 'waiting';
    started = Date.now();
    changed();
    startNext();
  };
  return html`<section class="uploads" aria-label="Uploads">
    <p role="status">${open
      ? html`<strong>Uploading</strong> ${items.length === 1 ? items[0].key.split('/').at(-1) : `${number(done)} of ${count(items.length, 'file')}`}`
      : html`<strong>${failed.length ? `${count(failed.length, 'file')} not uploaded` : 'Uploaded'}</strong> ${count(done, 'file')}`}</p>
    <${Meter} label="Uploaded part" part=${sent} whole=${total || 1} plain />
    <p class="quiet">${bytes(sent)} of ${bytes(total)}${open && sent ? `, ${bytes(speed)}/s, ${span(Math.max(1, (total - sent) / speed))} left` : ''}</p>
    ${failed.length > 0 && html`<ul class="failures">${failed.slice(0, 20).map(item =>
      html`<li><code>${item.key}</code> <span class="failure">${item.error}</span></li>`)}</ul>`}
    <div class="actions">
      ${open > 0 && html`<button onClick=${stop}>Stop</button>`}
      ${!open && failed.length > 0 && html`<button class="primary" onClick=${repeat}>Try again</button>`}
      ${!open && html`<button onClick=${() => { items = []; setHidden(true); }}>Close</button>`}
    </div>
  </section>`;
}
