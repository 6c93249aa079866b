// Parts that all pages share. Values in templates are inserted as text, never as HTML.

import {html, useCallback, useEffect, useLayoutEffect, useRef, useState} from './preact.js';

export {html};

/**
 * Loads data when the page opens or one of the inputs changes, and again every few seconds while the page is visible.
 * Returns {data, error, reload}; data stays while it is loaded again. Repeat only calls of admin(), because a request to
 * S3 or IAM would keep the store and its drives awake.
 */
export function useData(load, inputs = [], seconds = 0) {
  const [state, setState] = useState({});
  const current = useRef(0);
  const reload = useCallback(async () => {
    const turn = ++current.current;
    const keep = result => turn === current.current && setState(result);
    try {
      const data = await load();
      keep({data});
    } catch (error) {
      keep({error});
    }
  }, inputs);
  useEffect(() => {
    setState({});
    // A slow response must not be overtaken by the next poll, or none would ever be shown.
    let running;
    const poll = () => (running ??= reload().finally(() => (running = undefined)));
    poll();
    const timer = seconds && setInterval(() => document.hidden || poll(), seconds * 1000);
    return () => {
      current.current++;
      clearInterval(timer);
    };
  }, [reload]);
  return {...state, reload};
}

/** Shows what useData loaded; before that, that it loads, or why it failed. */
export function Loaded({from, children}) {
  if (from.data !== undefined) return children(from.data);
  return from.error ? html`<${Failure} error=${from.error} />` : html`<p class="quiet" role="status">Loading…</p>`;
}

/** The words of the store when it refused something. */
export function Failure({error}) {
  return error && html`<p class="failure" role="alert">${error.message}</p>`;
}

// Messages that disappear

const messages = new EventTarget();

/** Shows a message for some seconds: toast('Deleted 3 objects') or toast(error). */
export function toast(message) {
  messages.dispatchEvent(new CustomEvent('message', {detail: message}));
}

export function Toasts() {
  const [shown, setShown] = useState([]);
  useEffect(() => {
    const show = ({detail}) => {
      const one = {text: detail.message ?? detail, isError: detail instanceof Error};
      setShown(all => [...all.slice(-3), one]);
      setTimeout(() => setShown(all => all.filter(other => other !== one)), one.isError ? 10000 : 4000);
    };
    messages.addEventListener('message', show);
    return () => messages.removeEventListener('message', show);
  }, []);
  return html`<div class="toasts" role="status" aria-live="polite">
    ${shown.map(one => html`<p class=${one.isError ? 'toast bad' : 'toast'}>${one.text}</p>`)}
  </div>`;
}

/** Runs an action of a button; a failure is shown as a message. */
export async function attempt(action) {
  try {
    return await action();
  } catch (error) {
    toast(error);
    return undefined;
  }
}

/** A button that sends a test message, and shows the reply or the reason of the failure. */
export function TestButton({name, send}) {
  const [result, setResult] = useState();
  const test = async () => {
    setResult({});
    const found = await send().catch(error => ({error}));
    setResult(open => open && found);
  };
  return html`<button class="small" aria-label=${`Test ${name}`} onClick=${test}>Test</button>
    ${result && html`<${Dialog} title=${`Test of ${name}`} onClose=${() => setResult()}><p role="status">${
      result.error ? html`<${State} level="critical">The test failed: ${result.error.message}<//>`
        : result.text === undefined ? 'Sending a test message…' : html`<${State} level="ok">${result.text || 'The message was accepted.'}<//>`}</p><//>`}`;
}

// Dialogs

/** A dialog that closes with Escape, and returns the focus to where it was. */
export function Dialog({title, onClose, wide, children}) {
  const element = useRef();
  useLayoutEffect(() => {
    element.current.showModal();
  }, []);
  return html`<dialog ref=${element} class=${wide ? 'wide' : ''} aria-label=${title}
      onCancel=${event => { event.preventDefault(); onClose(); }}>
    <header><h2>${title}</h2><button class="plain" aria-label="Close" onClick=${onClose}>✕</button></header>
    ${children}
  </dialog>`;
}

/**
 * A form. onSubmit gets the values of its fields by their names; while it runs, the button waits, and a refusal is shown
 * above the buttons in the store's own words. Without onSubmit, it has no buttons.
 */
export function Form({onSubmit, onCancel, submit = 'Save', danger, children}) {
  const [state, setState] = useState({});
  const send = async event => {
    event.preventDefault();
    if (!onSubmit) return;
    const values = Object.fromEntries(new FormData(event.target));
    setState({busy: true});
    try {
      await onSubmit(values);
      setState({});
    } catch (error) {
      setState({error});
    }
  };
  return html`<form onSubmit=${send}>
    ${children}
    <${Failure} error=${state.error} />
    ${onSubmit && html`<footer>
      ${onCancel && html`<button type="button" onClick=${onCancel}>Cancel</button>`}
      <button class=${danger ? 'danger' : 'primary'} disabled=${state.busy}>${submit}</button>
    </footer>`}
  </form>`;
}

/** An input with its label and an optional hint. Other properties go to the input. */
export function Field({label, hint, as = 'input', children, ...rest}) {
  return html`<label class="field"><span>${label}</span>
    <${as} autocomplete="off" ...${rest}>${children}</${as}>
    ${hint && html`<small>${hint}</small>`}
  </label>`;
}

/** A check box with its label. */
export function Check({label, ...rest}) {
  return html`<label class="check"><input type="checkbox" ...${rest} /> ${label}</label>`;
}

/** Warns in a form with secrets if the network can read them. */
export function PlainTextWarning() {
  return !isSecureContext && html`<p class="notice warning">This page has no TLS, so others on your network could read what you enter here.</p>`;
}

/** Says what versioning means for space, wherever it is turned on. */
export const VERSIONS_NEED_SPACE = 'Deleted and overwritten objects then keep their space, until a lifecycle rule deletes old versions.';

/** Asks before something is destroyed. Without onConfirm, it only explains. */
export function Confirm({title, action, onConfirm, onClose, children}) {
  return html`<${Dialog} title=${title} onClose=${onClose}>
    <${Form} submit=${action} danger onCancel=${onClose} onSubmit=${onConfirm}>${children}<//>
  <//>`;
}

// Tables

const classOf = ({number, wide, narrow}) => `${number ? 'number' : ''} ${wide ? 'wide' : narrow ? 'narrow' : ''}`;

/**
 * A table. Each column is {name, of, number, wide, narrow}: its title, a function that returns the content of a cell, whether the
 * content is a number, and whether only wide or narrow screens have the column. A column of buttons has the name ''.
 * A table of states has a name, a state and numbers in each row; narrow screens show them below each other.
 */
export function Table({caption, columns, rows, states, empty = 'Nothing here yet.'}) {
  if (!rows.length) return html`<p class="quiet">${empty}</p>`;
  return html`<div class="scroll" tabindex="0" role="region" aria-label=${caption}><table class=${states && 'states'}>
    <thead><tr>${columns.map(column =>
      column.name ? html`<th scope="col" class=${classOf(column)}>${column.name}</th>` : html`<td></td>`)}</tr></thead>
    <tbody>${rows.map(row => html`<tr key=${row.key}>
      ${columns.map(column => html`<td class=${classOf(column)} data-name=${column.name}>${column.of(row)}</td>`)}
    </tr>`)}</tbody>
  </table></div>`;
}

/** Browsers limit the height of an element. In longer lists, a step of the scroll bar skips rows. */
const MAX_HEIGHT = 15e6;

/**
 * A list of any length, of which only the visible rows exist. render(index) returns a row; onEnd is called when the end
 * comes near, to load more.
 */
export function VirtualList({label, count, rowHeight = 36, render, onEnd}) {
  const element = useRef();
  const [shown, setShown] = useState({first: 0, last: 40, top: 0});
  const height = Math.min(count * rowHeight, MAX_HEIGHT);
  const update = useCallback(() => {
    const {scrollTop, clientHeight} = element.current;
    const ratio = height > clientHeight ? (count * rowHeight - clientHeight) / (height - clientHeight) : 1;
    const start = scrollTop * ratio;
    const first = Math.max(0, Math.floor(start / rowHeight) - 10);
    const last = Math.ceil((start + clientHeight) / rowHeight) + 10;
    const top = first * rowHeight + scrollTop - start;
    setShown(old => (old.first === first && old.last === last && old.top === top ? old : {first, last, top}));
    if (last + 100 >= count) onEnd?.();
  }, [count, height, onEnd, rowHeight]);
  useEffect(() => {
    update();
    const observer = new ResizeObserver(update);
    observer.observe(element.current);
    return () => observer.disconnect();
  }, [update]);
  const rows = [];
  for (let index = shown.first; index < Math.min(shown.last, count); index++) rows.push(render(index));
  return html`<div class="virtual" ref=${element} onScroll=${update} tabindex="0" role="region" aria-label=${label}>
    <div style=${{height: `${height}px`}}><div role="list" style=${{transform: `translateY(${shown.top}px)`}}>${rows}</div></div>
  </div>`;
}

/**
 * Says where the numbers of a panel come from: the command that shows the same, with more details, and the metrics that
 * have their history.
 */
export function Source({command, metrics = []}) {
  return html`<details class="source"><summary>The same on the command line</summary>
    <p>Command: <code>ninebark ${command}</code></p>
    ${metrics.length > 0 && html`<p>Metrics: ${metrics.map((metric, index) => html`${index > 0 && ', '}<code>ninebark_${metric}</code>`)}</p>`}
  </details>`;
}

// Small things

/** A state in words, with a mark that does not depend on colour alone. level: ok, warning, critical or none. */
export function State({level, children}) {
  return html`<span class=${`state ${level}`}><i aria-hidden="true"></i><span>${children}</span></span>`;
}

/** A bar that shows a part of a whole. It warns when nothing is left, unless it is plain. */
export function Meter({part, whole, label, plain}) {
  const percent = whole ? Math.min(100, (100 * part) / whole) : 0;
  const level = plain ? 'ok' : percent >= 98 ? 'critical' : percent >= 93 ? 'warning' : 'ok';
  return html`<div class=${`meter ${level}`} role="meter" aria-label=${label} aria-valuemin="0" aria-valuemax="100"
    aria-valuenow=${Math.round(percent)}><div style=${{width: `${percent}%`}}></div></div>`;
}

/** Views of one page: names by id. The chosen one is part of the address, so it can be linked. */
export function Tabs({label, tabs, current, href}) {
  return html`<nav class="tabs" aria-label=${label}>${Object.entries(tabs).map(([id, name]) =>
    html`<a href=${href(id)} aria-current=${id === current ? 'page' : undefined}>${name}</a>`)}</nav>`;
}

/** A text with a button that copies it. */
export function Copyable({text, label}) {
  const copy = async () => {
    const field = document.getSelection();
    if (navigator.clipboard) {
      await navigator.clipboard.writeText(text);
      toast('Copied');
    } else {
      // Browsers offer the clipboard over HTTPS only.
      field.selectAllChildren(element.current);
      toast('Selected: press Ctrl+C to copy');
    }
  };
  const element = useRef();
  return html`<div class="copyable"><code ref=${element} tabindex="0" aria-label=${label}>${text}</code>
    <button type="button" onClick=${copy}>Copy</button></div>`;
}
