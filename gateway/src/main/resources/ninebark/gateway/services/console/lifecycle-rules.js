// Lifecycle rules as the form edits them, and their XML.

import {allOf, escapeXml, parse, parseWhole, tag, tagsOf, textTag as text, valueOf, xmlOfElement} from './api.js';

export const CLASSES = ['STANDARD_IA', 'ONEZONE_IA', 'INTELLIGENT_TIERING', 'GLACIER_IR', 'GLACIER', 'DEEP_ARCHIVE', 'STANDARD'];

/** A rule without actions. Texts of fields that are not set are empty. */
export const emptyRule = () => ({
  id: '', enabled: true, prefix: '', tags: [], larger: '', smaller: '',
  expiration: '', removeMarkers: false, transitions: [],
  oldDays: '', oldKeep: '', oldTransitions: [], abortDays: '',
});

/** Returns the rules of a lifecycle configuration. */
export function rulesOf(xml) {
  return allOf(parseWhole(xml), 'Rule').map(ruleOf);
}

// A time is a number of days or a date.
const whenOf = element => valueOf(element, 'Days') || valueOf(element, 'Date').slice(0, 10);

/** Returns the rule of an element. It keeps its XML, which may have more than the form knows. */
export function ruleOf(element) {
  const and = allOf(element, 'Filter/And')[0] ?? allOf(element, 'Filter')[0] ?? element;
  return {
    xml: xmlOfElement(element),
    id: valueOf(element, 'ID'),
    enabled: valueOf(element, 'Status') === 'Enabled',
    prefix: valueOf(and, 'Prefix'),
    tags: allOf(and, 'Tag').map(tag => ({key: valueOf(tag, 'Key'), value: valueOf(tag, 'Value')})),
    larger: valueOf(and, 'ObjectSizeGreaterThan'),
    smaller: valueOf(and, 'ObjectSizeLessThan'),
    expiration: allOf(element, 'Expiration').map(whenOf)[0] ?? '',
    removeMarkers: valueOf(element, 'Expiration/ExpiredObjectDeleteMarker') === 'true',
    transitions: allOf(element, 'Transition').map(one => ({to: valueOf(one, 'StorageClass'), when: whenOf(one) || '0'})),
    oldDays: valueOf(element, 'NoncurrentVersionExpiration/NoncurrentDays'),
    oldKeep: valueOf(element, 'NoncurrentVersionExpiration/NewerNoncurrentVersions'),
    oldTransitions: allOf(element, 'NoncurrentVersionTransition').map(one => ({
      to: valueOf(one, 'StorageClass'), when: valueOf(one, 'NoncurrentDays') || '0', keep: valueOf(one, 'NewerNoncurrentVersions'),
    })),
    abortDays: valueOf(element, 'AbortIncompleteMultipartUpload/DaysAfterInitiation'),
  };
}

const when = value => (isDate(value) ? text('Date', `${value}T00:00:00Z`) : text('Days', value));

export const isDate = value => value.includes('-');

/** Returns the configuration with these rules. Those that the form has not changed stay as they were. */
export const xmlOf = rules => tag('LifecycleConfiguration', rules.map(rule => rule.xml ?? written(rule)).join(''));

function written(rule) {
  const old = text('NoncurrentDays', rule.oldDays) + text('NewerNoncurrentVersions', rule.oldKeep);
  return tag('Rule', [
    text('ID', rule.id),
    filter(rule),
    text('Status', statusOf(rule.enabled)),
    rule.expiration !== '' ? tag('Expiration', when(rule.expiration))
      : rule.removeMarkers ? tag('Expiration', text('ExpiredObjectDeleteMarker', 'true')) : '',
    ...rule.transitions.map(one => tag('Transition', when(one.when) + text('StorageClass', one.to))),
    old && tag('NoncurrentVersionExpiration', old),
    ...rule.oldTransitions.map(one => tag('NoncurrentVersionTransition',
      text('NoncurrentDays', one.when) + text('NewerNoncurrentVersions', one.keep) + text('StorageClass', one.to))),
    rule.abortDays !== '' ? tag('AbortIncompleteMultipartUpload', text('DaysAfterInitiation', rule.abortDays)) : '',
  ].join(''));
}

const statusOf = isEnabled => (isEnabled ? 'Enabled' : 'Disabled');

/** Returns a disabled rule enabled, and an enabled one disabled. */
export function toggled(rule) {
  const element = parse(rule.xml ?? written(rule));
  allOf(element, 'Status')[0].textContent = statusOf(!rule.enabled);
  return ruleOf(element);
}

/** Returns tags as the form shows them. */
export const tagLines = tags => tags.map(one => `${one.key}=${one.value}`).join('\n');

/** Returns true if the form can show a rule, and write it again without a loss. */
export function fitsForm(rule) {
  if (rule.xml === undefined) return true;
  const again = written({...rule, tags: tagsOf(tagLines(rule.tags))});
  return !/[\r\n]/.test(rule.id + rule.prefix) && meaning(parse(again)).join() === meaning(parse(rule.xml)).join();
}

/** Returns texts that are equal for the different ways to write one rule. */
function meaning({localName, children, textContent}) {
  const parts = [...children].flatMap(meaning).sort();
  if (localName === 'Filter' || localName === 'And' || (localName === 'Prefix' && !textContent)) return parts;
  return [JSON.stringify([localName, children.length ? parts : localName === 'Date' ? Date.parse(textContent) : textContent])];
}

function filter(rule) {
  const conditions = [
    text('Prefix', rule.prefix),
    ...rule.tags.map(one => tag('Tag', tag('Key', escapeXml(one.key)) + tag('Value', escapeXml(one.value)))),
    text('ObjectSizeGreaterThan', rule.larger),
    text('ObjectSizeLessThan', rule.smaller),
  ].filter(Boolean);
  return tag('Filter', conditions.length > 1 ? tag('And', conditions.join('')) : conditions.join(''));
}

const days = value => `${value} ${value === '1' ? 'day' : 'days'}`;
const at = value => (isDate(value) ? `on ${value}` : `after ${days(value)}`);

/** Returns what a rule does, one sentence for each action. */
export function sentences(rule) {
  const keep = count => (count ? `, except the newest ${count}` : '');
  return [
    ...rule.transitions.map(one => `move to ${one.to} ${at(one.when)}`),
    rule.expiration !== '' && `delete ${at(rule.expiration)}`,
    ...rule.oldTransitions.map(one => `move old versions to ${one.to} after ${days(one.when)}${keep(one.keep)}`),
    (rule.oldDays || rule.oldKeep) && `delete old versions${rule.oldDays && ` after ${days(rule.oldDays)}`}${keep(rule.oldKeep)}`,
    rule.removeMarkers && 'remove delete markers without versions',
    rule.abortDays !== '' && `remove unfinished uploads after ${days(rule.abortDays)}`,
  ].filter(Boolean);
}

/** Returns the objects that a rule concerns. */
export function subject(rule) {
  const parts = [
    rule.prefix && `keys that begin with ${rule.prefix}`,
    ...rule.tags.map(one => `tag ${one.key} = ${one.value}`),
    rule.larger !== '' && `larger than ${rule.larger} bytes`,
    rule.smaller !== '' && `smaller than ${rule.smaller} bytes`,
  ].filter(Boolean);
  return parts.length ? parts.join(', ') : 'all objects';
}
