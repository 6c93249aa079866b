// The view "Break it": drives in AZs, and placement groups on them.
const byId = id => document.getElementById(id);

/** Drives and shards. A destroyed shard returns only by repair from the others, so a lost group stays lost. */
class DriveMap {
  static GROUPS = 12;

  /** Each AZ gets the wanted number of drives, or some more than its shards if that is null, but never fewer than its shards. */
  constructor(code, azCount, wanted) {
    const layout = evenLayout(code, azCount), shards = sum(layout[0]), random = randomNumbers(1, 0);
    const perAz = wanted ? Math.max(wanted, shards) : Math.max(6, shards + 2);
    Object.assign(this, {code, azCount, wanted, layout, perAz, drives: upTo(azCount * perAz).map(() => 'ok'), chosen: 0});
    // The AZs take turns, so that none is always the fullest.
    this.groups = upTo(DriveMap.GROUPS).map(group => DriveMap.numbered(code, layout.flatMap((families, az) => {
      const free = upTo(perAz).map(slot => (az + group) % azCount * perAz + slot);
      return families.flatMap((count, family) => upTo(count).map(() => ({family, drive: free.splice(Math.floor(random() * free.length), 1)[0], exists: true})));
    })));
  }

  /** Returns the shards in the order of their numbers, which begin at 0 with the data, as in a real store. All copies count as data. */
  static numbered(code, shards) {
    const dataLeft = code.families.map((size, f) => code.localGroups ? (f < code.localGroups ? code.k / code.localGroups : 0) : code.k === 1 ? size : code.k);
    return shards.map(shard => ({...shard, isParity: dataLeft[shard.family]-- <= 0})).sort((one, other) => one.isParity - other.isParity);
  }

  stateOfShard = shard => !shard.exists ? 'destroyed' : this.drives[shard.drive];

  stateOf(group) {
    const left = isAway => this.code.remaining(this.code.families.map((_, f) => group.filter(shard => shard.family === f && isAway(shard)).length));
    const spare = left(shard => this.stateOfShard(shard) !== 'ok');
    return {spare, isLost: left(shard => !shard.exists) < 0};
  }

  destroy(drives) {
    drives.forEach(drive => this.drives[drive] = 'destroyed');
    this.groups.flat().filter(shard => drives.includes(shard.drive)).forEach(shard => shard.exists = false);
  }

  switchOffOrOn(drives) {
    const to = drives.some(drive => this.drives[drive] === 'ok') ? 'off' : 'ok';
    drives.filter(drive => this.drives[drive] !== 'destroyed').forEach(drive => this.drives[drive] = to);
  }

  repair() {
    this.drives = this.drives.map(state => state === 'destroyed' ? 'ok' : state);
    this.groups.filter(group => this.stateOf(group).spare >= 0).flat().filter(shard => this.drives[shard.drive] === 'ok').forEach(shard => shard.exists = true);
  }
}

const mapView = {
  show(a) {
    if (this.map?.code !== a.scheme || this.map.azCount !== a.az || this.map.wanted !== a.azDrives) this.build(a.scheme, a.az, a.azDrives);
  },

  build(code, azCount, wanted) {
    const map = this.map = new DriveMap(code, azCount, wanted);
    byId('guarantee').innerHTML = `<b>${code.label}</b> survives the loss of any ${counted(code.tolerance, 'shard')} of ${code.n}. Shards per AZ: ${map.layout.map(sum).join('/')}.`;
    byId('azs').innerHTML = upTo(azCount).map(az => `<div role="group" aria-label="AZ ${az + 1}"><button type="button" class="az" data-az="${az}">AZ ${az + 1}</button>${
      upTo(map.perAz).map(slot => `<button type="button" data-drive="${az * map.perAz + slot}"></button>`).join('')}</div>`).join('');
    byId('groups').innerHTML = map.groups.map((_, group) => `<li><button type="button" data-group="${group}"></button></li>`).join('');
    this.draw();
  },

  draw() {
    const map = this.map, states = map.groups.map(group => map.stateOf(group)), kindOf = shard => shard.isParity ? 'parity' : 'data';
    byId('azs').querySelectorAll('[data-drive]').forEach((button, drive) => {
      const state = map.drives[drive], shards = map.groups[map.chosen], at = shards.findIndex(one => one.drive === drive && one.exists), holds = at < 0 ? '' : kindOf(shards[at]);
      button.className = `drive ${state} ${holds}`;
      button.textContent = {ok: holds && at, off: 'off', destroyed: '✕'}[state];
      button.ariaLabel = `drive ${drive % map.perAz + 1}, ${state}${holds && `, ${holds} shard ${at}`}`;
    });
    byId('groups').querySelectorAll('button').forEach((button, group) => {
      const {spare, isLost} = states[group];
      const [tone, text] = isLost ? ['bad', 'lost'] : spare < 0 ? ['warn', 'unreadable'] : [spare ? 'good' : 'warn', `${spare} to spare`];
      button.ariaPressed = group === map.chosen;
      button.innerHTML = `<span>${group + 1}</span> <span class="pips">${map.groups[group].map(shard => `<i class="${map.stateOfShard(shard)} ${kindOf(shard)}"></i>`).join('')}</span> <b class="${tone}">${text}</b>`;
    });
    const lost = states.filter(one => one.isLost).length, unreadable = states.filter(one => one.spare < 0).length - lost;
    const bare = states.filter(one => one.spare === 0).length, of = count => `${count} of ${DriveMap.GROUPS} groups`;
    const [tone, text] = lost ? ['bad', `Lost for ever: ${of(lost)}.${unreadable ? ` Unreadable for now: ${unreadable} more.` : ''}`]
      : unreadable ? ['warn', `Unreadable until drives are switched on: ${of(unreadable)}. Nothing is lost.`]
      : bare ? ['warn', `All groups are readable. Without a shard to spare: ${of(bare)}.`] : ['good', 'All groups are readable, with shards to spare.'];
    byId('mapResult').className = 'note ' + tone;
    byId('mapResult').textContent = text;
  },

  listen() {
    byId('view-break').addEventListener('click', ({target}) => {
      const button = target.closest('button'), map = this.map;
      if (!button) return;
      const {az, drive, group} = button.dataset;
      if (az || drive) {
        const drives = drive ? [+drive] : upTo(map.perAz).map(slot => az * map.perAz + slot);
        if (byId('tool').querySelector(':checked').value === 'destroy') map.destroy(drives); else map.switchOffOrOn(drives);
      }
      if (group) map.chosen = +group;
      if (button.id === 'repair') map.repair();
      if (button.id === 'destroyThree') {
        const left = upTo(map.drives.length).filter(one => map.drives[one] !== 'destroyed');
        map.destroy(upTo(3).flatMap(() => left.splice(Math.floor(Math.random() * left.length), 1)));
      }
      if (button.id === 'startOver') this.build(map.code, map.azCount, map.wanted); else this.draw();
    });
  },
};
