// The exercises of exercises.html: step by step above the calculator, in plans for a lesson, and as sheets to print.
const OPENING_MINUTES = 3;

/** A lesson closes with a discussion, which takes the minutes that its exercises leave. */
const PLANS = {
  45: {name: '45 minutes', exercises: [1, 3, 8],
    closing: 'Return to the opening question. Eleven nines come from parity and repair together, and only against the causes that were counted.'},
  90: {name: '90 minutes', exercises: [1, 2, 3, 4, 6, 8],
    closing: 'Return to the opening question. Then press “Explore on your own”, open the view Mistakes, and let the class refute one or two arguments.'},
  home: {name: 'At home', exercises: [5, 7]},
};

/** A step is one question to try, all predictions that follow each other, or the answers. */
const EXERCISES = [...byId('exercises').content.children].map((source, i) => {
  const figures = planFigures(), steps = [];
  source.querySelectorAll('output').forEach(output => output.replaceWith(figures[output.name]));
  // Browsers would break a line at the minus of an exponent.
  source.innerHTML = source.innerHTML.replace(/[\d.]+e-\d+/g, '<span class="unbroken">$&</span>');
  source.querySelector('h2').prepend(`Exercise ${i + 1}: `);
  source.querySelectorAll('li').forEach((item, question) => {
    const name = `${i + 1}.${question + 1}`, isTry = item.className === 'try';
    item.firstElementChild.insertAdjacentHTML('afterbegin', `<span class="step">${name} ${isTry ? 'Try' : 'Predict'}</span> `);
    if (!isTry && steps.at(-1)?.kind === 'predict') steps.at(-1).questions.push(question);
    else steps.push({kind: item.className, name: isTry ? `Try ${name}` : 'Predict', questions: [question]});
  });
  steps.push({kind: 'answers', name: 'Answers', questions: steps.flatMap(step => step.questions)});
  return {source, steps, title: source.querySelector('h2').textContent, minutes: +source.dataset.minutes, address: source.dataset.address};
});

/** Returns the address at which an exercise or a case begins. It keeps the look of the page, and the plan unless it names one. */
const startOf = (address, {plan, theme, projector}) => '#' + addressOf({plan, ...readAddress(address).texts, theme, projector});
const exerciseAddress = number => `exercise=${number}&${EXERCISES[number - 1].address ?? ''}`;

/** The student's notes, by the number of their question. They stay in the browser until the student clears them. */
const notes = {
  KEY: 'ninebark-lab-notes',
  fields: () => [...document.querySelectorAll('#lesson textarea')],

    all() {
    return Object.fromEntries(this.fields().filter(field => field.value).map(field => [field.name, field.value]));
  },

  /** The console opens the page in a sandbox, which has no storage. There, the name of the tab keeps the notes across a reload. */
  save() {
    try {
      localStorage.setItem(this.KEY, JSON.stringify(this.all()));
    } catch {
      window.name = JSON.stringify(this.all());
    }
  },

  load() {
    let saved = window.name;
    try {
      saved = localStorage.getItem(this.KEY);
    } catch { /* The name has them. */ }
    const written = saved?.startsWith('{') ? JSON.parse(saved) : {};
    this.fields().forEach(field => field.value = written[field.name] ?? '');
  },

  listen() {
    this.load();
    byId('lesson').addEventListener('input', () => this.save());
    // Another tab with this page has changed them, and this one must not write its older notes over them.
    addEventListener('storage', () => this.load());
    byId('clearNotes').addEventListener('click', () => {
      if (!confirm('Clear your predictions and results of all exercises?')) return;
      this.fields().forEach(field => field.value = '');
      this.save();
    });
  },
};

const lesson = {
  /** Shows the current step, if an exercise is open. Returns false if the calculator must be hidden, as it is during a prediction. */
  show(a, texts) {
    [...byId('lesson').children].forEach((article, i) => article.hidden = i + 1 !== a.exercise);
    if (!a.exercise) return true;
    const {steps, address} = EXERCISES[a.exercise - 1], article = byId('lesson').children[a.exercise - 1];
    const at = Math.min(a.step, steps.length) - 1, step = steps[at], toStep = index => '#' + addressOf({...texts, step: String(index + 1)});
    article.className = step.kind;
    article.querySelectorAll('li').forEach((item, question) => item.hidden = !step.questions.includes(question));
    article.querySelectorAll('nav a').forEach((link, i) => Object.assign(link, {href: toStep(i), ariaCurrent: i === at ? 'step' : null}));
    const following = (PLANS[a.plan]?.exercises ?? EXERCISES.map((_, i) => i + 1)).find(number => number > a.exercise);
    const [textContent, href] = at + 1 < steps.length ? ['Next', toStep(at + 1)]
      : following ? [`Next: exercise ${following}`, startOf(exerciseAddress(following), texts)] : ['Explore on your own', startOf(Object.values(CASES)[0], texts)];
    Object.assign(article.querySelector('.next'), {textContent, href});
    return !!address && step.kind !== 'predict';
  },

  /** Each question gets a field for the student's note, which later stands beside the answer. */
  build() {
    byId('lesson').append(...EXERCISES.map(({source, steps}, i) => {
      const article = source.cloneNode(true);
      article.querySelector('h2').insertAdjacentHTML('afterend', `<nav aria-label="Steps">${steps.map(step => `<a>${step.name}</a>`).join('')}</nav>`);
      article.querySelectorAll('li').forEach((item, question) => {
        const purpose = item.className === 'try' ? 'Your result' : 'Your prediction';
        item.querySelector('.answer').insertAdjacentHTML('beforebegin', `<textarea name="${i + 1}.${question + 1}" rows="1" placeholder="${purpose}" aria-label="${purpose}"></textarea>`);
      });
      article.insertAdjacentHTML('beforeend', '<a class="next button primary"></a>');
      return article;
    }));
  },
};

function planTable(plan, texts) {
  const {exercises, closing} = PLANS[plan];
  let minute = 0;
  const row = (minutes, part, advice) => `<tr><td>${closing ? `${minute}–${minute += minutes}` : minutes}</td><th scope="row">${part}</th><td>${advice}</td></tr>`;
  return `<table class="plan"><thead><tr><th scope="col">minutes</th><th scope="col">part</th><th scope="col">advice</th></tr></thead><tbody>`
    + (closing ? row(OPENING_MINUTES, 'Opening', 'Hand out the worksheet. Ask: one drive in sixty fails each year, so how can a store promise 99.999999999 %?') : '')
    + exercises.map(number => {
      const {minutes, title, source} = EXERCISES[number - 1];
      return row(minutes, `<a href="${startOf(exerciseAddress(number), {...texts, plan})}">${title}</a>`, source.querySelector('.teacher').innerHTML);
    }).join('') + (closing ? row(plan - minute, 'Closing', closing) : '') + '</tbody></table>';
}

const teacherView = texts => Object.entries(PLANS).map(([plan, {name, exercises}]) => {
  const link = (address, text, style = '') => `<a class="button ${style}" href="${startOf(address, {...texts, plan})}" aria-label="${text}, ${name}">${text}</a>`;
  return `<h3>${name}</h3><p class="row">${link(exerciseAddress(exercises[0]), 'Begin', 'primary')}${link('view=worksheet', 'Worksheet')}${link('view=answers', 'Answer sheet')}</p>${planTable(plan, texts)}`;
}).join('');

/** Returns the worksheet or the answer sheet of a plan. The style sheet hides what the other one shows. */
function sheetView(a, texts) {
  const plan = a.plan ?? '45', {name, exercises} = PLANS[plan];
  return `<p class="row unprinted"><button type="button" class="primary" data-print>Print</button></p>` + (a.view === 'answers'
    ? `<h2>How many nines? ${name}: answers</h2>${planTable(plan, texts)}`
    : `<h2>How many nines? ${name}</h2><p class="name">Name:</p><p>Open the lab's page, and choose “Lesson: ${name}” in its menu. Write your predictions down before you try them,
      because a wrong prediction teaches most.</p>${byId('words').querySelector('dl').outerHTML}`)
    + exercises.map(number => EXERCISES[number - 1].source.outerHTML).join('');
}
