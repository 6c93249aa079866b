// Listings of a bucket. A folder may have millions of names, so they are read page by page.

import {decodeKey, s3} from './api.js';
import {useCallback, useEffect, useRef, useState} from './preact.js';

/** A sorted listing keeps only so many names. */
const MAX_SORTED = 10_000;

const fieldOf = (text, name) => text.match(`<${name}>([^<]*)`)?.[1] ?? '';

/**
 * Yields the pages of the names that begin with a prefix, as {entries, hasMore}: objects, on request also deleted ones, and
 * with a delimiter folders. Fields are found in the text, because a document of each page would take so long that scrolling
 * jerks. Nothing in them is escaped, because names are URL-encoded.
 */
export async function* pagesOf(bucket, prefix, {delimiter, withDeleted, signal}) {
  for (let position = {}; position;) {
    const query = {...withDeleted ? {versions: ''} : {'list-type': 2}, 'encoding-type': 'url', delimiter, prefix, ...position};
    const page = await (await s3(bucket, '', {query, signal})).text();
    const entries = [];
    for (const [, kind, text] of page.matchAll(/<(CommonPrefixes|Contents|Version|DeleteMarker)>(.*?)<\/\1>/gs)) {
      if (fieldOf(text, 'IsLatest') === 'false') continue;
      entries.push(kind === 'CommonPrefixes' ? {key: decodeKey(fieldOf(text, 'Prefix')), isFolder: true} : {
        key: decodeKey(fieldOf(text, 'Key')), size: Number(fieldOf(text, 'Size')), modified: Date.parse(fieldOf(text, 'LastModified')), isDeleted: kind === 'DeleteMarker',
      });
    }
    position = fieldOf(page, 'IsTruncated') !== 'true' ? undefined : withDeleted
      ? {'key-marker': decodeKey(fieldOf(page, 'NextKeyMarker')), 'version-id-marker': fieldOf(page, 'NextVersionIdMarker') || undefined}
      : {'continuation-token': fieldOf(page, 'NextContinuationToken')};
    yield {entries, hasMore: Boolean(position)};
  }
}

/** Returns true if a folder that is listed with the deleted objects has no others. */
export async function isDeletedFolder(bucket, prefix) {
  const page = await (await s3(bucket, '', {query: {'list-type': 2, 'max-keys': 1, prefix}})).text();
  return !page.includes('<Contents>') && fieldOf(page, 'IsTruncated') !== 'true';
}

/** Yields the objects among some entries and in their folders, a page at a time. */
export async function* objectsIn(bucket, chosen, signal) {
  yield chosen.filter(one => !one.isFolder);
  for (const folder of chosen.filter(one => one.isFolder)) {
    for await (const {entries} of pagesOf(bucket, folder.key, {signal})) yield entries;
  }
}

/** Folders have neither a size nor a time, so they follow the objects in those orders. */
const comparing = ({field, isDescending}) => (one, other) => {
  if (one[field] === other[field]) return 0;
  if (one[field] === undefined || other[field] === undefined) return one.isFolder ? 1 : -1;
  return (one[field] < other[field]) === isDescending ? 1 : -1;
};

/**
 * Loads the names of a folder. The store lists them by name, so in that order a page is read when more() asks for it. Any other
 * order reads all pages, and keeps the names that come first.
 */
export function useListing(bucket, prefix, withDeleted, order) {
  const [state, setState] = useState({entries: []});
  const [turn, setTurn] = useState(0);
  const proceed = useRef();
  const isSorted = order.field !== 'key' || order.isDescending;
  useEffect(() => setState({entries: []}), [bucket, prefix, withDeleted, order]);
  useEffect(() => {
    const reading = new AbortController();
    const {signal} = reading;
    // The array grows in place: copying a million entries for each page would take longer than reading them.
    const entries = [];
    const read = async () => {
      let nameCount = 0;
      for await (const page of pagesOf(bucket, prefix, {delimiter: '/', withDeleted, signal})) {
        // The only object whose key can end with a slash here stands for the folder itself.
        const found = page.entries.filter(one => one.isFolder || !one.key.endsWith('/'));
        nameCount += found.length;
        entries.push(...found.sort(comparing(order)));
        if (isSorted) entries.sort(comparing(order)).splice(MAX_SORTED);
        if (found.length === 0 && page.hasMore) continue;
        signal.throwIfAborted();
        setState({entries, nameCount, hasMore: page.hasMore, isLoaded: true});
        if (!isSorted) await new Promise(resolve => (proceed.current = resolve));
      }
    };
    read().catch(error => signal.aborted || setState({entries: [], error, isLoaded: true}));
    return () => reading.abort();
  }, [bucket, prefix, withDeleted, order, turn]);
  const more = useCallback(() => proceed.current?.(), [state]);
  const reload = useCallback(() => setTurn(old => old + 1), []);
  return {...state, isSorted, more, reload};
}
