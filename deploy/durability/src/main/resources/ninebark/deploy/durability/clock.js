// The view "Clock": runs the simulations in steps that keep the page responsive, and draws them.
const EVENTS_PER_FRAME = 200_000, FORCED_TRIALS = 100_000, TRIALS_PER_FRAME = 5_000;

/** The drives of one stripe over its last few failures. It replays the stripe's life. */
class Race {
  constructor(process, index) {
    Object.assign(this, {life: new Life(process, index), span: 6 / (process.code.n * process.l), gaps: []});
  }

  runUntil(time) {
    this.life.runUntil(time, (at, shard, isFailure) => {
      if (!isFailure) {
        this.gaps.findLast(gap => gap.shard === shard).to = at;
        return;
      }
      this.gaps = this.gaps.filter(gap => gap.to > at - this.span);
      this.gaps.push({shard, from: at, to: Infinity});
    });
    this.end = Math.min(time, this.life.lostAt);
  }
}

/** Returns a chart of estimates with their intervals, and the exact value. */
function convergenceChart(width, heightRem, xAxis, points, exact) {
  const title = 'losses per stripe and year', highest = Math.max(...points.slice(-1).map(point => point.high * 2));
  // While the interval is far above the exact value, only a logarithmic axis shows both.
  const yAxis = highest > 20 * exact ? logAxis(title, exact / 3, highest)
    : {title, from: 0, to: 2.5 * exact, scale: value => value, format: scientific, ticks: [0, exact, 2 * exact]};
  return plot('The estimate and its interval approach the exact value', width, heightRem, xAxis, yAxis, (x, y, frame) =>
    `<polygon fill="var(--accent)" opacity=".22" points="${[...points.map(p => [x(p.at), y(p.high)]), ...points.map(p => [x(p.at), y(p.low)]).reverse()].join(' ')}"/>`
    + line([[frame.left, y(exact)], [frame.right, y(exact)]], 'ink', 1.5, '6 4') + line(points.filter(p => p.value).map(p => [x(p.at), y(p.value)]), 'accent', 2.5)
    + label(frame.left + .3 * frame.unit, y(exact) - .35 * frame.unit, 'exact', 'start', 'strong'))
    + '<figcaption>The line is the estimate, the band its 95% interval.</figcaption>';
}

const clockView = {
  show(a) {
    const process = {code: a.scheme, l: a.afr, repairTime: timeToRepair(a.scheme, a), seed: a.seed};
    if (Object.keys(process).some(name => process[name] !== this.process?.[name])) this.reset(process);
    this.draw();
    this.drawForced();
  },

  reset(process) {
    this.pause();
    Object.assign(this, {process, exact: exactLoss(process.code, process.l, process.repairTime), clock: new Clock(process), race: new Race(process, 0),
      forced: new ForcedFailures(process), trialPoints: [], wantedTrials: 0});
  },

  pause() {
    this.until = 0;
    this.frame = void cancelAnimationFrame(this.frame);
    byId('run').textContent = 'Run';
  },

  /** Runs to a time: at the chosen speed, or as fast as possible. */
  run(until, isPaced) {
    this.pause();
    this.until = until;
    byId('run').textContent = 'Pause';
    let before = performance.now();
    const step = () => {
      const {clock} = this, now = performance.now(), paced = isPaced ? byId('speed').value * Math.min(now - before, 200) / 1000 : Infinity;
      before = now;
      clock.runUntil(Math.min(until, clock.now + Math.min(paced, EVENTS_PER_FRAME / clock.eventsPerYear)));
      this.draw();
      if (clock.now < until && clock.lost.length < Clock.STRIPES) this.frame = requestAnimationFrame(step);
      else this.stop();
    };
    step();
  },

  stop() {
    this.pause();
    byId('clockStatus').textContent = byId('clockFacts').innerText;
  },

  draw() {
    const {clock, exact} = this, {code, l, repairTime} = this.process, now = clock.estimate(), hasRun = clock.now > 0, [fewest, most] = usualLosses(exact * clock.now);
    byId('clockFacts').innerHTML = fact('time', result('clock', clock.now, value => number(value >= 1000 ? Math.floor(value) : +value.toFixed(2))) + ' years', `${counted(clock.failures, 'drive')} failed`)
      + fact('stripes lost', result('losses', now.losses, number) + ' of 1,000',
        `95% of runs: ${result('fewest', fewest, number)} to ${result('most', most, number)}`)
      + fact('estimate, per year', result('estimate', hasRun ? now.value : 0, value => hasRun ? scientific(value) : '–'),
        hasRun ? `95%: ${result('low', now.low, scientific)} to ${result('high', now.high, scientific)}<br>at least ${result('proven nines', now.high, ninesText)} nines` : 'run the clock')
      + fact('exact, per year', result('independent', exact, scientific), `short formula: ${result('closed form', closedForm(code, l, repairTime), scientific)}<br>${result('exact nines', exact, ninesText)} nines`);
    byId('lastLoss').ariaDisabled = !now.losses;
    const start = Math.min(.1, .001 / exact), end = Math.max(10 * start, clock.now);
    const points = clock.now > start ? logSteps(start, clock.now, 100).map(at => ({at, ...clock.estimate(at)})) : [];
    byId('convergence').innerHTML = convergenceChart(byId('convergence').clientWidth, 18, logAxis('years on the clock', start, end, 4), points, exact);
    byId('noLoss').hidden = !hasRun || now.losses > 0;
    byId('noLoss').textContent = `No loss yet, so there is only an upper limit. The first loss takes ${number(1 / exact / Clock.STRIPES)} years on average.`;
    this.drawStripes();
    this.drawRace();
  },

  drawStripes() {
    const canvas = byId('stripes'), columns = 50, cell = Math.max(4, Math.round(canvas.clientWidth * devicePixelRatio / columns)), side = Math.round(cell * .8);
    Object.assign(canvas, {width: cell * columns, height: cell * Clock.STRIPES / columns, ariaLabel: `${this.clock.lost.length} of 1,000 stripes are lost`});
    const pen = canvas.getContext('2d'), style = getComputedStyle(canvas);
    const [complete, degraded, lost] = ['--grid', '--degraded', '--bad'].map(name => style.getPropertyValue(name));
    for (const {index, lostAt, shards} of this.clock.lives) {
      const x = index % columns * cell, y = Math.floor(index / columns) * cell, isDegraded = lostAt === Infinity && shards.missing.length;
      pen.fillStyle = isDegraded ? degraded : lostAt < Infinity ? lost : complete;
      pen.beginPath();
      // Round and square, for readers who cannot distinguish the colours.
      if (isDegraded) pen.arc(x + side / 2, y + side / 2, side / 2, 0, 2 * Math.PI); else pen.rect(x, y, side, side);
      pen.fill();
    }
  },

  drawRace() {
    const {race} = this, {n} = this.process.code, width = byId('race').clientWidth, unit = rem(), height = 6 * unit;
    race.runUntil(this.clock.now);
    // A loss is shown from close by: the failures that caused it, and twice that time before them.
    const isLost = race.life.lostAt < Infinity, fatal = race.gaps.filter(gap => isLost && gap.to === Infinity);
    const span = isLost && fatal.length > 1 ? Math.min(race.span, 3 * (race.end - fatal[0].from)) : race.span;
    const from = Math.max(0, race.end - span), x = time => Math.max(0, time - from) / span * (width - .6 * unit);
    const lane = (height - 1.1 * unit) / n, thick = Math.min(lane * .75, 1.4 * unit), y = shard => (shard + .5) * lane - thick / 2;
    byId('race').innerHTML = svg(width, height, `The drives of stripe ${race.life.index + 1} over time`,
      upTo(n).map(shard => box(0, y(shard), x(race.end), thick, 'grid')).join('')
      + race.gaps.filter(gap => gap.to > from).map(gap =>
        box(x(gap.from), y(gap.shard), Math.max(3, (fatal.includes(gap) ? width : x(Math.min(gap.to, race.end))) - x(gap.from)), thick, fatal.includes(gap) ? 'bad' : 'degraded')).join('')
      + line([[x(race.end), 0], [x(race.end), n * lane]], 'ink', 1.5) + label(0, height - 2, `${duration(span)} in view`)
      + label(width, height - 2, `${isLost ? 'lost after' : 'now:'} ${number(+race.end.toFixed(2))} years`, 'end', 'strong'))
      + `<figcaption>Stripe ${race.life.index + 1}: a row for each drive, a bar for each repair.</figcaption>`;
  },

  force() {
    const {forced} = this, isRunning = forced.trials < this.wantedTrials;
    this.wantedTrials += FORCED_TRIALS;
    const step = () => {
      if (forced !== this.forced) return;
      for (const end = Math.min(this.wantedTrials, forced.trials + TRIALS_PER_FRAME); forced.trials < end;) {
        forced.runUntil(Math.min(end, Math.max(100, Math.ceil(forced.trials * 1.1))));
        this.trialPoints.push({at: forced.trials, ...forced.estimate()});
      }
      byId('forced').ariaBusy = forced.trials < this.wantedTrials;
      this.drawForced();
      if (forced.trials < this.wantedTrials) requestAnimationFrame(step);
    };
    if (!isRunning) step();
  },

  drawForced() {
    const last = this.trialPoints.at(-1);
    byId('forced').innerHTML = !last ? '' : facts(fact('trials', result('trials', last.at, number)),
      fact('estimate, per year', result('forced', last.value, scientific), `95%: ${result('forced low', last.low, scientific)} to ${result('forced high', last.high, scientific)}`),
      fact('exact, per year', scientific(this.exact)))
      + `<figure>${convergenceChart(byId('forced').clientWidth, 14, logAxis('trials', 100, this.wantedTrials, 3), this.trialPoints, this.exact)}</figure>`;
  },

  listen() {
    byId('view-clock').addEventListener('click', ({target}) => {
      if (target.id === 'run') {
        if (this.until) this.stop(); else this.run(Infinity, true);
      } else if (target.dataset.years) {
        this.run((this.until > 0 && this.until < Infinity ? this.until : this.clock.now) + +target.dataset.years, false);
      } else if (target.id === 'rewind') {
        this.reset(this.process);
        this.draw();
        this.drawForced();
      } else if (target.id === 'lastLoss' && this.clock.lost.length) {
        this.race = new Race(this.process, this.clock.lost.reduce((last, life) => life.lostAt > last.lostAt ? life : last).index);
        this.drawRace();
      } else if (target.id === 'force') {
        this.force();
      }
    });
  },
};
