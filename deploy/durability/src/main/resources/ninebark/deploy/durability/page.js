// Connects the address, the controls and the views.
const STRIPE_OPTIONS = 'scheme afr repair detect queue disk peers bw single-spare'.split(' ');
const CAUSE_OPTIONS = [...STRIPE_OPTIONS, ...'az repair-order batch corruption scrub corruption-repair read-errors shard az-loss-rate az-repair urgent no-priority nodes lost-nodes events floor'.split(' ')];
const FLEET_OPTIONS = [...CAUSE_OPTIONS, 'groups', 'objects', 'stripes', 'first-day', 'index-copies'];
const AVAILABILITY_OPTIONS = 'scheme az az-up shared node-up network-up gateways replicas cells cells-per-customer'.split(' ');

/** Returns a view that replaces its results. The focus stays on the table that had it. */
const calculated = view => (a, section) => {
  const results = section.querySelector('.results'), tables = () => [...results.querySelectorAll('.scroll')], focused = tables().indexOf(document.activeElement);
  results.innerHTML = view(a, results.clientWidth);
  tables()[focused]?.focus();
};

/** By name: how to show the view, and the command that prints its numbers, if it has any. */
const VIEWS = {
  parity: [() => parityView.draw()],
  break: [a => mapView.show(a), texts => commandLine('durability', texts, FLEET_OPTIONS)],
  codes: [calculated(codesView), (texts, a) => commandLine(
    ['durability compare', ...COMPARED.map(scheme.read).includes(a.scheme) ? [] : [...COMPARED, texts.scheme].map(codeWord)].join(' '), texts, CAUSE_OPTIONS.slice(1))],
  clock: [a => clockView.show(a), texts => commandLine('durability --method all', texts, STRIPE_OPTIONS)],
  rebuild: [calculated(rebuildView), texts => commandLine('durability --explain', {...texts, repair: ''}, STRIPE_OPTIONS)],
  nines: [calculated(ninesView), texts => commandLine('durability', texts, FLEET_OPTIONS)],
  fleet: [calculated(fleetView), texts => commandLine('durability', texts, FLEET_OPTIONS)],
  availability: [calculated(availabilityView), texts => commandLine('durability availability', texts, AVAILABILITY_OPTIONS)],
  decision: [calculated(decisionView), (_, a) => planned(a.parity, a.replacement).command],
  teacher: [calculated(() => teacherView(texts))],
  worksheet: [calculated(a => sheetView(a, texts))],
  answers: [calculated(a => sheetView(a, texts))],
  mistakes: [(_, section) => section.querySelector('.results').innerHTML ||= mistakesView(), () => 'ninebark durability --common-mistakes'],
};

const prefersDark = matchMedia('(prefers-color-scheme: dark)');
const controls = [];
let texts = {}, addressTimer;
const textOf = name => texts[name] ?? SETTINGS[name].byDefault;
const isDark = () => texts.theme ? texts.theme === 'dark' : prefersDark.matches;

function show() {
  const a = assumptions(texts), root = document.documentElement, [draw, command] = VIEWS[a.view];
  root.classList.toggle('dark', isDark());
  root.classList.toggle('projector', !!a.projector);
  byId('theme').ariaPressed = isDark();
  byId('projector').ariaPressed = !!a.projector;
  const withoutLook = some => addressOf({...some, view: 'break', plan: '', theme: '', projector: ''});
  byId('case').value = a.exercise ? exerciseAddress(a.exercise) : Object.values(CASES).find(address => withoutLook(readAddress(address).texts) === withoutLook(texts)) ?? '';
  byId('teachers').href = startOf('view=teacher', texts);
  // The view for teachers links the answer sheets, so a lesson does not offer it.
  byId('teachers').hidden = !!a.exercise && !!a.plan;
  const isViewShown = lesson.show(a, texts), section = byId('view-' + a.view);
  document.querySelectorAll('section').forEach(one => one.hidden = one !== section || !isViewShown);
  for (const link of byId('views').children) {
    link.href = '#' + addressOf({...texts, view: link.dataset.view});
    link.ariaCurrent = link.dataset.view === a.view ? 'page' : null;
  }
  if (byId('view-clock').hidden) clockView.pause();
  controls.forEach(update => update(a));
  root.classList.toggle('exercise', !!a.exercise);
  // The summary describes the code of the settings, so it belongs only above a view in which that code can be chosen.
  byId('summary').hidden = !!a.exercise || !byId(a.view + '-scheme');
  byId('summary').innerHTML = summary(a);
  byId('same').hidden = !command || !isViewShown;
  byId('command').textContent = command?.(texts, a);
  if (isViewShown) draw(a, section);
}

/** Changes settings. Throws an error for the reader, and changes nothing, if they are impossible. */
function change(changed) {
  assumptions({...texts, ...changed});
  Object.assign(texts, changed);
  byId('errors').hidden = true;
  show();
  // Browsers limit how often a page may change its address, and a slider moves faster.
  clearTimeout(addressTimer);
  // A link that was followed meanwhile wins, even if its event has not arrived yet.
  const before = location.hash;
  addressTimer = setTimeout(() => location.hash === before && history.replaceState(null, '', '#' + addressOf(texts)), 150);
}

function openAddress() {
  clearTimeout(addressTimer);
  const read = readAddress(location.hash.slice(1) || 'exercise=1'), {exercise, view} = read.texts;
  // A short link names only the exercise, which then brings its own settings.
  texts = {...exercise && !view ? readAddress(exerciseAddress(exercise)).texts : {}, ...read.texts};
  byId('errors').hidden = !read.errors.length;
  byId('errors').textContent = 'The page ignores a part of its address. ' + read.errors.join(' ');
  show();
  // The new step or view begins at the top, and the link to it may have been far below.
  scrollTo(0, 0);
}

/** Returns the control of a setting: a checkbox, a menu, or a field for any value with a slider for the usual ones. */
function control(name, view) {
  const {label, kind, steps, empty = ''} = SETTINGS[name], id = `${view}-${name}`, host = document.createElement('div');
  const isMenu = kind === scheme || name === 'repair-order' || name === 'replacement', isCheckbox = name === 'no-priority';
  host.className = 'setting';
  host.innerHTML = `<label for="${id}">${label}</label>` + (isCheckbox ? `<input id="${id}" type="checkbox">` : isMenu ? `<select id="${id}"></select>`
    : `<input id="${id}" type="text" placeholder="${empty}" autocomplete="off" autocapitalize="off" spellcheck="false" aria-describedby="${id}-error">
      <input type="range" max="${steps.length - 1}" aria-label="${label}, slider">`) + `<small id="${id}-error" role="alert"></small>`;
  const field = host.children[1], slider = host.querySelector('[type=range]'), error = host.querySelector('small');
  const set = text => {
    try {
      change({[name]: text});
    } catch (refused) {
      if (!(refused instanceof RangeError)) throw refused;
      error.textContent = refused.message;
      field.ariaInvalid = true;
    }
  };
  field.addEventListener('change', () => set(isCheckbox ? (field.checked ? 'yes' : '') : field.value.trim()));
  slider?.addEventListener('input', () => set(steps[slider.value]));
  const magnitude = text => {
    const value = text ? kind.read(text) : 0;
    return Math.log((value.times ?? value) + 1e-30);
  };
  controls.push(a => {
    const text = textOf(name), nameOf = step => !step ? empty : kind.read(step).label ?? step;
    error.textContent = '';
    field.ariaInvalid = null;
    host.hidden = !!a.singleSpare && (name === 'peers' || name === 'bw');
    if (isMenu) {
      const all = [...new Set([...steps, text])];
      if (all.join() !== [...field.options].map(option => option.value).join()) field.replaceChildren(...all.map(step => new Option(nameOf(step), step)));
    }
    if (isCheckbox) field.checked = !!text; else field.value = text;
    if (slider) {
      const distances = steps.map(step => Math.abs(magnitude(step) - magnitude(text)));
      slider.value = distances.indexOf(Math.min(...distances));
      slider.ariaValueText = text || empty;
    }
  });
  return host;
}

for (const host of document.querySelectorAll('[data-settings]')) {
  const all = names => names.split(' ').map(name => control(name, host.parentElement.id.slice('view-'.length)));
  host.prepend(...all(host.dataset.settings));
  if (host.dataset.more) {
    host.insertAdjacentHTML('beforeend', '<details><summary>More settings</summary><div></div></details>');
    host.lastChild.lastChild.append(...all(host.dataset.more));
  }
}
const optionGroup = (name, options) => `<optgroup label="${name}">${options.map(([text, address]) => `<option value="${escaped(address)}">${text}</option>`).join('')}</optgroup>`;
byId('case').innerHTML = '<option value="" disabled>Choose an exercise or a case</option>'
  + optionGroup('Lessons', Object.entries(PLANS).map(([plan, {name, exercises}]) => [`Lesson: ${name}`, `plan=${plan}&${exerciseAddress(exercises[0])}`]))
  + optionGroup('Exercises', EXERCISES.map(({title}, i) => [title, exerciseAddress(i + 1)])) + optionGroup('Explore on your own', Object.entries(CASES));
byId('case').addEventListener('change', ({target}) => location.hash = startOf(target.value, texts));
addEventListener('click', ({target}) => target.matches('[data-print]') && print());
byId('theme').addEventListener('click', () => change({theme: isDark() ? 'light' : 'dark'}));
byId('projector').addEventListener('click', () => change({projector: texts.projector ? '' : 'yes'}));
byId('harsh').addEventListener('click', () => change({afr: '40', repair: '30d'}));
lesson.build();
notes.listen();
parityView.listen();
mapView.listen();
clockView.listen();
addEventListener('hashchange', openAddress);
prefersDark.addEventListener('change', show);
// A phone also reports a new size when its keyboard opens, which must not reset the field in use.
let shownWidth = innerWidth;
addEventListener('resize', () => {
  if (shownWidth !== innerWidth) show();
  shownWidth = innerWidth;
});
openAddress();
