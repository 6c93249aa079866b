// Requests to the store. They are the same as those of other clients; the server signs them.

/** A refusal or failure that the store reported, with its own words. */
export class StoreError extends Error {
  constructor(status, code, message) {
    super(message);
    this.status = status;
    this.code = code;
  }
}

/** The address of the page. Several stores may be below different paths of one origin. */
export const HOME = new URL('../../../', import.meta.url).pathname;

// The login lies in the storage of this origin, which all its tabs share. A cookie would be shared with every port of the host.
const LOGIN = 'x-ninebark-login';
const LOGIN_KEY = `login ${HOME}`;
const STARTED_KEY = `started login ${HOME}`;
let login = localStorage.getItem(LOGIN_KEY);

function keepLogin(text) {
  login = text;
  if (text) localStorage.setItem(LOGIN_KEY, text);
  else localStorage.removeItem(LOGIN_KEY);
}

addEventListener('storage', ({key, newValue}) => {
  if (key !== LOGIN_KEY && key !== null) return;
  login = newValue;
  dispatchEvent(new CustomEvent('login-changed'));
});

/** Returns the headers that each request to the store needs. */
export const ownHeaders = () => ({'x-ninebark-console': '1', ...(login && {[LOGIN]: login})});

/** Keeps a new or renewed login of a response, unless the user has logged in or out since the request. */
export function noteLogin(sentHeaders, headerOf) {
  if (headerOf(LOGIN) && (sentHeaders[LOGIN] ?? null) === login) keepLogin(headerOf(LOGIN));
}

const ENDED = new Set(['ExpiredToken', 'InvalidToken', 'InvalidClientTokenId', 'LoggedOut']);

/** Returns a query string; parameters without a value, such as {versioning: ''}, are kept. */
export function queryOf(parameters) {
  const text = Object.entries(parameters)
    .filter(([, value]) => value !== undefined && value !== null)
    .map(([name, value]) => encodeURIComponent(name) + '=' + encodeURIComponent(value))
    .join('&');
  return text && '?' + text;
}

/** Parses what the store answers if it refuses a request: XML, JSON or plain text. */
export function errorOf(status, text) {
  let code = status === 401 ? 'LoggedOut' : '';
  let message = text.trim();
  if (message.startsWith('<')) {
    const root = parse(message);
    const document = allOf(root, 'Error')[0] ?? root; // IAM wraps it
    code = valueOf(document, 'Code');
    message = valueOf(document, 'Message') || code;
  } else if (message.startsWith('{')) {
    message = JSON.parse(message).message ?? message;
  }
  const error = new StoreError(status, code, message || `The store responded with status ${status}.`);
  if (ENDED.has(code)) {
    dispatchEvent(new CustomEvent('logged-out', {detail: error.message}));
  }
  return error;
}

/**
 * Sends a request to a service, named as in credential scopes: s3, iam, sts, kms, ninebark.
 * Throws a StoreError if it is refused.
 */
export async function send(service, path, {method = 'GET', query = {}, headers = {}, body, signal} = {}) {
  const sent = {...ownHeaders(), ...headers};
  let response;
  try {
    response = await fetch(`console/${service}${path}${queryOf(query)}`, {
      method, body, signal, headers: sent, redirect: 'error',
    });
  } catch (failure) {
    if (failure.name === 'AbortError') throw failure;
    throw new StoreError(0, 'NoConnection', 'The server cannot be reached.');
  }
  noteLogin(sent, name => response.headers.get(name));
  if (!response.ok) throw errorOf(response.status, await response.text());
  return response;
}

// XML

export function parse(text) {
  return new DOMParser().parseFromString(text, 'application/xml').documentElement;
}

/** Returns the child elements with a name, or those of a path such as 'Users/member'. */
export function allOf(element, path) {
  return path.split('/').reduce(
    (found, name) => found.flatMap(one => [...one.children].filter(child => child.localName === name)),
    [element]);
}

/** Returns the text of the first element with a path; '' if there is none. */
export function valueOf(element, path) {
  return allOf(element, path)[0]?.textContent ?? '';
}

/** Returns a text for XML documents. Control characters are escaped too, because parsers replace a carriage return. */
export function escapeXml(text) {
  return String(text).replace(/[&<>"'\u0000-\u001f\u007f-\u009f\u2028]/g, character => `&#${character.charCodeAt(0)};`);
}

/** Returns an element around XML. */
export const tag = (name, content) => `<${name}>${content}</${name}>`;

/** Returns an element with a text; nothing if the text is empty. */
export const textTag = (name, text) => (text === '' || text === undefined ? '' : tag(name, escapeXml(text)));

/** Returns a parsed element as XML, without namespaces. XMLSerializer would lose carriage returns. */
export function xmlOfElement({localName, children, textContent}) {
  return tag(localName, children.length ? [...children].map(xmlOfElement).join('') : escapeXml(textContent));
}

/** Parses a document that will be saved again. Browsers return the beginning of one that they cannot read. */
export function parseWhole(text) {
  const root = parse(text);
  if (root.ownerDocument.querySelector('parsererror')) throw new Error('The browser cannot read this XML.');
  return root;
}

/** Returns true if XML 1.0 has all characters of a text, escaped or not. */
export function fitsXml(text) {
  return !/[\u0000-\u0008\u000b\u000c\u000e-\u001f\ufffe\uffff]/.test(text);
}

/** Parses tags as people write them: one in each line, such as project=apollo. */
export function tagsOf(text) {
  return text.split('\n').filter(line => line.trim()).map(line => {
    const [key, ...value] = line.split('=');
    return {key: key.trim(), value: value.join('=').trim()};
  });
}

// S3

/**
 * Returns the path of a bucket or an object. Browsers would resolve segments such as '..', unless
 * the slashes around them are encoded too.
 */
export function pathOf(bucket, key = '') {
  const hasDots = key.split('/').some(segment => segment === '.' || segment === '..');
  const encoded = encodeURIComponent(key);
  if (key === '.' || key === '..') return `/${encodeURIComponent(bucket)}%2F${key}`;
  return `/${encodeURIComponent(bucket)}${key && '/'}${hasDots ? encoded : encoded.replaceAll('%2F', '/')}`;
}

/** Sends an S3 request and returns the response. */
export function s3(bucket, key = '', options = {}) {
  return send('s3', bucket ? pathOf(bucket, key) : '/', options);
}

/** Sends an S3 request and returns the root element of the response. */
export async function s3Xml(bucket, key = '', options = {}) {
  const text = await (await s3(bucket, key, options)).text();
  return text ? parse(text) : undefined;
}

/** Returns a setting of a bucket or an object as text; undefined if it was never set. */
export async function settingOf(bucket, key, query) {
  try {
    return await (await s3(bucket, key, {query})).text();
  } catch (error) {
    if (error.status === 404 && error.code !== 'NoSuchBucket' && error.code !== 'NoSuchKey') return undefined;
    throw error;
  }
}

/** Throws if a setting of a bucket is no longer this text: saving would undo the change of another user. */
export async function requireUnchanged(bucket, query, text) {
  if ((await settingOf(bucket, '', query)) !== text) {
    throw new Error('The rules were changed elsewhere meanwhile, so nothing was saved. Reload the page to see them.');
  }
}

/** Decodes a key of a listing with encoding-type=url. */
export function decodeKey(text) {
  return decodeURIComponent(text.replaceAll('+', ' '));
}

/** Returns the URL of an object's bytes, which needs a ticket. */
export function urlOf(bucket, key, versionId) {
  return `console/s3${pathOf(bucket, key)}${queryOf({versionId})}`;
}

/** Returns a URL that the browser itself can fetch during the next minute, as an image or a download. */
export async function withTicket(url) {
  const {query} = await own('ticket', 'POST', {target: `/${url}`});
  return `${url.split('?')[0]}?${query}`;
}

/** Lets the browser write an object or an archive straight to a file. */
export async function download(url, name) {
  Object.assign(document.createElement('a'), {href: await withTicket(url), download: name}).click();
}

// IAM and STS

async function queryApi(service, version, action, parameters) {
  const body = new URLSearchParams({Action: action, Version: version});
  for (const [name, value] of Object.entries(parameters)) {
    if (value !== undefined) body.set(name, value);
  }
  const response = await send(service, '/', {method: 'POST', body});
  return allOf(parse(await response.text()), `${action}Result`)[0];
}

/** Runs an action of IAM, such as iam('ListUsers', {MaxItems: 100}), and returns its result element. */
export const iam = (action, parameters = {}) => queryApi('iam', '2010-05-08', action, parameters);
export const sts = (action, parameters = {}) => queryApi('sts', '2011-06-15', action, parameters);

/** Returns all members of a list of IAM, page by page: iamList('ListUsers', 'Users'). */
export async function iamList(action, list, parameters = {}) {
  const members = [];
  let marker;
  do {
    const page = await iam(action, {...parameters, Marker: marker});
    members.push(...allOf(page, `${list}/member`));
    marker = valueOf(page, 'IsTruncated') === 'true' ? valueOf(page, 'Marker') : undefined;
  } while (marker);
  return members;
}

// Admin pages: those that the commands of ninebark use

/** Reads an admin page, such as admin('/status'). */
export async function admin(path, query = {}) {
  return readAdmin(await send('ninebark', path, {query}));
}

/** Sends a command to an admin page, such as command('/scrub/start'). */
export async function command(path, query = {}, body = undefined) {
  return readAdmin(await send('ninebark', path, {method: 'POST', query, body}));
}

async function readAdmin(response) {
  const text = await response.text();
  return response.headers.get('content-type')?.startsWith('application/json') ? JSON.parse(text) : text;
}

// The console itself

async function own(path, method, document) {
  const response = await send(path, '', {method, body: document && JSON.stringify(document)});
  return response.json();
}

/** Returns the user, account and region of the session; without a login, only hasProvider. */
export async function session() {
  const asked = login;
  try {
    return await own('session', 'GET');
  } catch (error) {
    if (error.code !== 'LoggedOut' || !asked) throw error;
    if (asked === login) keepLogin(null);
    return session();
  }
}

export const logIn = (name, secret, code) => own('session', 'POST', {name, secret, code});

/** Ends the login at the server. The browser forgets it even if the server cannot be told. */
export const logOut = () => own('session', 'DELETE').finally(() => keepLogin(null));

/** Goes to the organisation's provider, which returns the browser to console/openid. */
export async function startProviderLogin() {
  const {url, state, verifier} = await own('openid', 'POST', {});
  localStorage.setItem(STARTED_KEY, JSON.stringify({state, verifier}));
  location.assign(url);
}

/** Logs in with the parameters from the provider, if this origin has started that login. */
export async function finishProviderLogin(query) {
  const started = JSON.parse(localStorage.getItem(STARTED_KEY) ?? 'null');
  if (!started || started.state !== query.get('state')) throw new Error('This login was not begun in this browser. Please try again.');
  localStorage.removeItem(STARTED_KEY);
  if (!query.get('code')) {
    throw new Error(`The provider refused the login: ${query.get('error_description') ?? query.get('error') ?? 'it gave no reason'}`);
  }
  await own('openid', 'POST', {code: query.get('code'), verifier: started.verifier});
}

/**
 * Returns for each control whether the user has all rights that its requests need: may(['s3:CreateBucket'],
 * [['s3:GetObjectVersion', 's3:PutObject'], 'photos', 'cat.jpg']). For a listing, the key is its prefix.
 */
export async function may(...controls) {
  const needed = controls.map(([actions, bucket = '', key = '']) => [actions].flat().map(action => ({action, bucket, key})));
  const answers = await own('rights', 'POST', {rights: needed.flat()});
  return needed.map(rights => answers.splice(0, rights.length).every(Boolean));
}

/** Returns true if a client without a login may read an object. */
export const isPublic = async (bucket, key) => (await own('rights', 'POST', {rights: [{action: 's3:GetObject', bucket, key, isAnonymous: true}]}))[0];

const MAX_RIGHTS = 1000;
let waitingRows = [];

/** Works like isPublic, but the rows of a listing share one request. */
export function isRowPublic(bucket, key) {
  const ask = () => {
    const all = waitingRows;
    waitingRows = [];
    for (let rows; (rows = all.splice(0, MAX_RIGHTS)).length > 0;) {
      const answers = own('rights', 'POST', {rights: rows.map(row => row.right)});
      rows.forEach((row, index) => row.resolve(answers.then(list => list[index])));
    }
  };
  if (waitingRows.length === 0) setTimeout(ask, 30);
  return new Promise(resolve => waitingRows.push({right: {action: 's3:GetObject', bucket, key, isAnonymous: true}, resolve}));
}

/** Returns the address of the S3 endpoint that the user has last entered, or else a guess. */
export const endpointOf = ({s3Path, port}) =>
  localStorage.getItem('endpoint') ?? (s3Path ? location.origin + s3Path : `${location.protocol}//${location.hostname}:${port}`);

/** Makes a link to an object that works without a login: {url, expires}. */
export const makeLink = request => own('link', 'POST', request);

// Checksums: the store compares them with what arrived

const TABLE = Uint32Array.from({length: 256}, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit++) value = value & 1 ? (value >>> 1) ^ 0xedb88320 : value >>> 1;
  return value;
});

/** Returns the headers with the CRC-32 of a document. */
export function checksumOf(bytes) {
  let crc = ~0;
  for (let index = 0; index < bytes.length; index++) crc = (crc >>> 8) ^ TABLE[(crc ^ bytes[index]) & 255];
  const sum = ~crc;
  return {'x-amz-checksum-crc32': btoa(String.fromCharCode(sum >>> 24, (sum >>> 16) & 255, (sum >>> 8) & 255, sum & 255))};
}

/** Sends a document, such as a setting, with its checksum. */
export function putDocument(bucket, key, query, text, {method = 'PUT', headers = {}} = {}) {
  const body = new TextEncoder().encode(text);
  return s3(bucket, key, {method, query, body, headers: {...headers, ...checksumOf(body)}});
}
