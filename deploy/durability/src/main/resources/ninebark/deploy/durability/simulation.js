// Monte Carlo simulations of independent drive failures. Repairs run in parallel and take an exponentially distributed
// time, as in the exact chain, so both estimates converge on exactLoss.
const Z95 = 1.959964;

/** Returns a generator of numbers from 0 to below 1 (SplitMix32), a different one for each stream of a seed. */
function randomNumbers(seed, stream) {
  const mix = z => {
    z = Math.imul(z ^ z >>> 16, 0x21f0aaad);
    z = Math.imul(z ^ z >>> 15, 0x735a2d97);
    return (z ^ z >>> 15) >>> 0;
  };
  const key = mix(mix(seed) + stream);
  let state = 0;
  return () => mix(mix(state = state + 0x9e3779b9 | 0) ^ key) / 2 ** 32;
}

/** The shards of one stripe, of which random ones are lost and repaired. */
class Shards {
  constructor(code, random) {
    Object.assign(this, {code, random, present: upTo(code.n), missing: [], lost: [...code.nothingLost]});
  }

  #move(from, to, change) {
    const at = Math.floor(this.random() * from.length), shard = from[at];
    from[at] = from.at(-1);
    from.pop();
    to.push(shard);
    this.lost[this.code.familyOf[shard]] += change;
    return shard;
  }

  fail() { return this.#move(this.present, this.missing, 1); }
  repair() { return this.#move(this.missing, this.present, -1); }
  get isLost() { return this.missing.length > this.code.tolerance && !this.code.decodable(this.lost); }
}

/** The life of one stripe. It has its own random numbers, so it is the same at every speed and can be replayed. */
class Life {
  constructor({code, l, repairTime, seed}, index) {
    Object.assign(this, {l, repairTime, index, lostAt: Infinity, failures: 0, next: 0});
    this.shards = new Shards(code, randomNumbers(seed, index));
    this.#schedule();
  }

  #schedule() {
    const {present, missing, random} = this.shards, up = present.length * this.l, all = up + missing.length / this.repairTime;
    this.next -= Math.log1p(-random()) / all;
    this.failsNext = random() * all < up;
  }

  /** Reports each event as (time, shard, true for a failure). */
  runUntil(time, report) {
    while (this.next <= time) {
      const shard = this.failsNext ? this.shards.fail() : this.shards.repair();
      this.failures += this.failsNext;
      report?.(this.next, shard, this.failsNext);
      if (this.shards.isLost) [this.lostAt, this.next] = [this.next, Infinity];
      else this.#schedule();
    }
  }
}

/** Many stripes on drives of their own. A lost stripe is never repaired or replaced. */
class Clock {
  static STRIPES = 1000;

  constructor(process) {
    Object.assign(this, {process, now: 0, lives: upTo(Clock.STRIPES).map(index => new Life(process, index))});
  }

  get lost() { return this.lives.filter(life => life.lostAt < Infinity); }
  get failures() { return sum(this.lives.map(life => life.failures)); }
  get eventsPerYear() { return 2 * (Clock.STRIPES - this.lost.length) * this.process.code.n * this.process.l; }

  runUntil(time) {
    this.lives.forEach(life => life.runUntil(time));
    this.now = Math.min(time, Math.max(...this.lives.map(life => life.lostAt)));
  }

  /** Returns the losses per stripe-year up to a time, with Byar's 95% interval for a Poisson count. */
  estimate(time = this.now) {
    const years = sum(this.lives.map(life => Math.min(time, life.lostAt))), losses = this.lives.filter(life => life.lostAt <= time).length;
    const limit = (count, z) => count && count * (1 - 1 / (9 * count) + z / (3 * Math.sqrt(count))) ** 3 / years;
    return {losses, years, value: losses / years, low: limit(losses, -Z95), high: limit(losses + 1, Z95)};
  }
}

/** Returns the fewest and the most lost stripes of the middle 95% of all runs, if a stripe expects so many losses. They are binomial. */
function usualLosses(expected) {
  const logOdds = Math.log(withinAYear(expected)) + expected;
  const quantile = share => {
    let losses = 0, logChance = -expected * Clock.STRIPES;
    for (let below = Math.exp(logChance); below < share && losses < Clock.STRIPES; below += Math.exp(logChance)) logChance += logOdds + Math.log((Clock.STRIPES - losses) / ++losses);
    return losses;
  };
  return [quantile(.025), quantile(.975)];
}

/**
 * Importance sampling by failure biasing. Each trial begins with one failure and ends with a complete or a lost stripe.
 * Further failures are forced, and the trial is weighted by its real probability over its forced one.
 */
class ForcedFailures {
  constructor(process) {
    Object.assign(this, {process, random: randomNumbers(process.seed, -1), trials: 0, weights: 0, squares: 0, years: 0});
  }

  runUntil(trials) {
    const {code, l, repairTime} = this.process, push = code.tolerance > 5 ? 1 - 1 / (code.tolerance + 1) : .5;
    for (; this.trials < trials; this.trials++) {
      const shards = new Shards(code, this.random);
      let weight = 1;
      this.years += 1 / (code.n * l);
      shards.fail();
      while (shards.missing.length && !shards.isLost) {
        const up = shards.present.length * l, all = up + shards.missing.length / repairTime;
        const real = up / all, forced = Math.max(push, real), fails = this.random() < forced;
        this.years += weight / all;
        weight *= fails ? real / forced : (1 - real) / (1 - forced);
        if (fails) shards.fail(); else shards.repair();
      }
      if (shards.isLost) {
        this.weights += weight;
        this.squares += weight ** 2;
      }
    }
  }

  estimate() {
    const half = Z95 * Math.sqrt(Math.max(0, this.squares - this.weights ** 2 / this.trials));
    // If no trial ended in a loss, the only upper limit is that all do.
    const high = this.weights ? this.weights + half : this.trials;
    return {value: this.weights / this.years, low: Math.max(0, this.weights - half) / this.years, high: high / this.years};
  }
}
