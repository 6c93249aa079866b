// The view "Parity": one stripe of three letters and their XOR, whose missing shard the student computes bit by bit.
const WORD = 'CAT', BITS = 8;

const shownBits = shard => shard.state === 'ok' ? shard.bits : shard.entered;
/** Returns the character of a data shard once all its bits are known. A byte that is no visible character gets a dot. */
const letterOf = shard => shard.isParity || shownBits(shard).includes('?') ? '' : String.fromCharCode(parseInt(shownBits(shard).join(''), 2)).replace(/[^!-~]/, '·');

const parityView = {
  /** The data shards, and then the parity, which is missing until the student has computed it. */
  shards: [...WORD].map(letter => letter.charCodeAt(0)).concat([...WORD].reduce((parity, letter) => parity ^ letter.charCodeAt(0), 0))
    .map((byte, number) => ({number, bits: [...byte.toString(2).padStart(BITS, '0')], isParity: number === WORD.length, state: number === WORD.length ? 'new' : 'ok',
      entered: Array(BITS).fill('?')})),

  /** The shard that can be computed: the only missing one. */
  get wanted() {
    const missing = this.shards.filter(shard => shard.state !== 'ok');
    return missing.length === 1 ? missing[0] : null;
  },

  /** Returns the columns with an odd number of ones, once all bits are entered. */
  wrongColumns() {
    const rows = this.shards.map(shownBits);
    return rows.flat().includes('?') ? [] : upTo(BITS).filter(column => sum(rows.map(bits => +bits[column])) % 2);
  },

  status() {
    const {wanted} = this, wrong = this.wrongColumns().length;
    if (wrong) return ['warn', `Not yet: ${wrong === 1 ? 'the marked column has' : 'the marked columns have'} an odd number of ones.`];
    if (wanted) return ['', `${wanted.state === 'new' ? 'Compute the parity' : `Rebuild shard ${wanted.number}`}: click each ? until it shows the bit that gives its column an even number of ones.`];
    const missing = this.shards.filter(shard => shard.state !== 'ok').length;
    const guess = this.shards.flatMap(shownBits).includes('?') ? 'Click each ? to try one.' : `${this.shards.map(letterOf).join('')} is one of them.`;
    return missing ? ['bad', `With ${missing} missing shards, ${number(2 ** (BITS * (missing - 1)))} different stripes fit the rest equally well. The data is lost. ${guess}`]
      : ['good', 'The stripe is complete: every column has an even number of ones.'];
  },

  draw() {
    const wrong = this.wrongColumns(), [tone, text] = this.status();
    this.shards.forEach((shard, number) => {
      const row = byId('shards').children[number], isWanted = shard === this.wanted, lose = row.querySelector('[data-lose]');
      row.className = `${shard.isParity ? 'parity' : 'data'} ${isWanted ? 'wanted' : shard.state}`;
      row.querySelector('.letter').textContent = letterOf(shard);
      row.querySelectorAll('[data-column]').forEach((bit, column) => {
        bit.textContent = shownBits(shard)[column];
        bit.ariaLabel = `bit ${column + 1} of ${BITS}: ${bit.textContent}${wrong.includes(column) ? ', in a wrong column' : ''}`;
        bit.ariaDisabled = shard.state === 'ok';
        bit.tabIndex = shard.state === 'ok' ? -1 : 0;
        bit.classList.toggle('wrong', wrong.includes(column));
      });
      lose.hidden = shard.state === 'new';
      lose.textContent = shard.state === 'ok' ? `Lose shard ${number}` : 'Undo the loss';
    });
    byId('parityResult').className = 'note ' + tone;
    byId('parityResult').textContent = text;
  },

  listen() {
    byId('shards').innerHTML = this.shards.map(({number, isParity}) => `<div role="group" aria-label="shard ${number}" data-shard="${number}">
      <span>shard ${number}, <b>${isParity ? 'parity' : 'data'}</b></span><span class="letter"></span>
      <span class="bits">${upTo(BITS).map(column => `<button type="button" data-column="${column}"></button>`).join('')}</span><button type="button" data-lose></button></div>`).join('');
    byId('shards').addEventListener('click', ({target}) => {
      const shard = this.shards[target.closest('[data-shard]')?.dataset.shard], {column, lose} = target.dataset;
      if (lose !== undefined) {
        // A student who has skipped the first step still gets a stripe that survives one loss.
        if (this.shards.at(-1).state === 'new') this.shards.at(-1).state = 'ok';
        shard.state = shard.state === 'ok' ? 'lost' : 'ok';
        this.shards.forEach(each => each.entered.fill('?'));
      } else if (column && shard.state !== 'ok') {
        shard.entered[column] = shard.entered[column] === '0' ? '1' : '0';
        if (shard === this.wanted && shard.entered.join() === shard.bits.join()) shard.state = 'ok';
      }
      this.draw();
    });
  },
};
