// Presses the buttons of the console's pages, and submits the forms that they open. It uses the functions of BrowserPage.

let runningCount = 0;
let requests = [];
const realFetch = fetch;
window.fetch = async (url, options) => {
  runningCount++;
  try {
    const response = await realFetch(url, options);
    await response.clone().arrayBuffer();
    requests.push({line: `${options?.method ?? 'GET'} ${url}`, status: response.status});
    return response;
  } finally {
    runningCount--;
  }
};

// Polls run only on request, so that the end of all requests can be awaited.
const polls = new Set();
const realClear = clearInterval;
window.setInterval = poll => polls.add(poll) && poll;
window.clearInterval = poll => polls.delete(poll) || realClear(poll);

/** Waits until the page has sent no request for some frames, in which its effects would have run. */
async function settle() {
  for (let calm = 0, seen; calm < 3; seen = requests.length) {
    await new Promise(resolve => requestAnimationFrame(() => setTimeout(resolve)));
    calm = runningCount === 0 && seen === requests.length && document.querySelector('main *') ? calm + 1 : 0;
  }
}

async function open(address) {
  location.hash = `#/${address}`;
  await settle();
}

/** Returns the requests that these pages repeat while they are open. */
async function pollsOf(addresses) {
  const lines = [];
  for (const address of addresses) {
    await open(address);
    requests = [];
    await Promise.all([...polls].map(poll => poll()));
    lines.push(...requests.map(one => one.line));
  }
  return lines;
}

const labelOf = control => (control.ariaLabel ?? control.textContent) || control.parentElement.textContent;

// A download becomes a request whose status can be seen.
HTMLAnchorElement.prototype.click = function () {
  if (this.download) fetch(this.href);
  else HTMLElement.prototype.click.call(this);
};

async function press(control) {
  control.click();
  await settle();
}

/** Returns the labels of the pressed controls, and the messages with which the store has refused any. */
async function pressAll(addresses) {
  const pressed = [];
  const refused = [];
  const failures = () => [...document.querySelectorAll('.failure, .toast.bad, dialog .state.critical')];
  for (const address of addresses) {
    const tried = new Set();
    const idOf = control => `${control.closest('section')?.querySelector('h2')?.textContent} ${labelOf(control)}`;
    for (;;) {
      await open(address);
      const controls = [...document.querySelectorAll('main :is(button, [type=checkbox]):not(:disabled, .disk ~ .disk, .titles button, [role=listitem] *, form input)')]
        .filter(one => !tried.has(idOf(one)));
      const control = controls.find(one => !labelOf(one).startsWith('Delete')) ?? controls[0];
      if (!control) break;
      tried.add(idOf(control));
      pressed.push(labelOf(control).trim());
      const before = failures();
      requests = [];
      await press(control);
      const form = document.querySelector('dialog, form:has(textarea)');
      const submit = form?.querySelector('footer button:last-child') ?? [...form?.querySelectorAll('.choices button') ?? []].find(one => labelOf(one) === 'Download');
      if (submit) {
        for (const field of form.querySelectorAll('input[name=name]')) field.value = `name-${Date.now()}`;
        for (const box of form.querySelectorAll('[type=checkbox][name]')) box.checked = true;
        await press(submit);
      }
      const denied = requests.filter(one => [403, 409].includes(one.status));
      const shown = failures().filter(one => !before.includes(one)).map(one => one.textContent);
      if (shown.some(text => text.includes('not authorized')) || (denied.length > 0 && (shown.length > 0 || labelOf(submit ?? control) === 'Download'))) {
        refused.push(`${address}, ${pressed.at(-1)}: ${shown} ${denied.map(one => one.line)}`);
      }
      document.querySelector('dialog [aria-label=Close]')?.click();
    }
  }
  return {pressed, refused};
}
