// Preact with its hooks, and templates: html`<p class="quiet">${text}</p>`.

import htm from './htm.js';
import {h} from './preact-core.js';

export {render} from './preact-core.js';
export * from './preact-hooks.js';

/** Control characters other than tabs and line ends, and all that change the direction of text. */
const DECEPTIVE = /[\0-\x08\x0b\x0c\x0e-\x1f\x7f-\x9f\u061c\u200e\u200f\u2028-\u202e\u2066-\u2069\ufeff]/g;

/** Shows such characters as escapes, because with them the name that a client has chosen can look like another. */
function visible(value) {
  if (Array.isArray(value)) return value.map(visible);
  return typeof value === 'string' ? value.replace(DECEPTIVE, found => `\\u${found.charCodeAt(0).toString(16).padStart(4, '0')}`) : value;
}

// All text of all pages passes here. The content of a field stays as it is, because it will be saved.
export const html = htm.bind((type, props, ...children) => (typeof type !== 'string' || type === 'textarea'
  ? h(type, props, ...children)
  : h(type, props?.title ? {...props, title: visible(props.title)} : props, ...children.map(visible))));
