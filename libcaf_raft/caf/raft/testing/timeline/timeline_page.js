'use strict';
const run = JSON.parse(document.getElementById('run').textContent);
const canvas = document.getElementById('picture');
const pen = canvas.getContext('2d');
const tip = document.getElementById('tip');

// -- data ---------------------------------------------------------------------

const spanNames = ['down', 'paused', 'disk stalled', 'disk slow', 'disk full',
                   'reader stalled', 'cut', 'slow link'];
const DOWN = 0, PAUSED = 1, CUT = 6;
const UNDER_WAY = 0, LOST = 2;
const COMMIT = 0, FAULT = 1;

const fields = (rows, ...names) => rows.map(row =>
  Object.fromEntries(names.map((name, i) => [name, row[i]])));
const bands = fields(run.bands, 'member', 'group', 'begin', 'end', 'role',
                     'term');
const spans = fields(run.spans, 'member', 'begin', 'end', 'kind', 'text');
const marks = fields(run.marks, 'member', 'group', 'at', 'kind', 'text');
const requests = fields(run.requests, 'member', 'group', 'begin', 'end',
                        'result', 'text');
const blocks = fields(run.blocks, 'begin', 'end', 'commands', 'output');
const arrows = fields(run.arrows, 'from', 'to', 'group', 'begin', 'end', 'fate',
                      'name', 'term', 'text');
for (const x of arrows)
  x.name = run.names[x.name];
requests.forEach((x, i) => { x.level = i % 4; });

// -- filters ------------------------------------------------------------------

const kinds = [
  {text: 'votes', colour: '#b58900', on: true,
   has: ['request_vote', 'vote_result', 'timeout_now']},
  {text: 'entries', colour: '#1f6fb4', on: true,
   has: ['append_entries', 'append_result']},
  {text: 'heartbeats', colour: '#999999', on: false,
   has: ['heartbeat', 'heartbeat_result', 'commit_notice']},
  {text: 'forwarded requests', colour: '#2a8c4a', on: true, has: []},
];
const others = kinds[kinds.length - 1];
const kindOf = name => kinds.find(x => x.has.includes(name)) || others;
for (const x of arrows)
  x.kind = kindOf(x.name);
const shown = {arrived: true, lost: true, requests: true, commits: true,
               faults: true};
const groupsShown = new Set(run.groups);

function addFilter(text, colour, on, change) {
  const label = document.createElement('label');
  const box = document.createElement('input');
  box.type = 'checkbox';
  box.checked = on;
  box.addEventListener('change', () => { change(box.checked); resize(); });
  label.append(box);
  if (colour) {
    const line = document.createElement('i');
    line.style.color = colour;
    label.append(line);
  }
  label.append(' ' + text + ' ');
  document.getElementById('filters').append(label);
}

for (const x of kinds)
  addFilter(x.text, x.colour, x.on, on => { x.on = on; });
for (const name of Object.keys(shown))
  addFilter(name === 'arrived' ? 'messages that arrived' :
            name === 'lost' ? 'lost messages' : name,
            null, true, on => { shown[name] = on; });
if (run.groups.length > 1)
  for (const id of run.groups)
    addFilter('group ' + id, null, true, on => {
      if (on)
        groupsShown.add(id);
      else
        groupsShown.delete(id);
    });

const isShown = x => x.kind.on && groupsShown.has(x.group)
  && (x.fate === LOST ? shown.lost : shown.arrived);

// -- layout -------------------------------------------------------------------

const LEFT = 90, TOP = 62, LANE = 84;
let width = 0, height = 0;
let first = 0, last = Math.max(run.end, 1);
const whole = () => [-run.end * 0.01, run.end * 1.01 + 1];
[first, last] = whole();

const visibleGroups = () => run.groups.filter(x => groupsShown.has(x));
const rowsOf = () => Math.max(visibleGroups().length, 1);
const xOf = at => LEFT + (at - first) / (last - first) * (width - LEFT);
const atOf = x => first + (x - LEFT) / (width - LEFT) * (last - first);
function yOf(member, group) {
  const lane = run.members.indexOf(member);
  const row = Math.max(visibleGroups().indexOf(group), 0);
  return TOP + (lane * rowsOf() + row + 0.5) * LANE;
}
const topOf = member => yOf(member, visibleGroups()[0]) - LANE / 2;
const isInside = (begin, end) => end >= first && begin <= last;

function resize() {
  const scale = window.devicePixelRatio || 1;
  width = canvas.clientWidth;
  height = TOP + run.members.length * rowsOf() * LANE + 10;
  canvas.style.height = height + 'px';
  canvas.width = Math.round(width * scale);
  canvas.height = Math.round(height * scale);
  pen.setTransform(scale, 0, 0, scale, 0, 0);
  draw();
}

const colourOf = term => term === 0 ? '#bbbbbb'
  : `hsl(${Math.round(term * 137.508) % 360} 62% 52%)`;

function timeText(at) {
  if (run.steps)
    return 'step ' + Math.round(at);
  return (at / 1e6).toFixed(6) + ' s';
}

// -- drawing ------------------------------------------------------------------

function line(x1, y1, x2, y2) {
  pen.beginPath();
  pen.moveTo(x1, y1);
  pen.lineTo(x2, y2);
  pen.stroke();
}

const oblique = (() => {
  const tile = document.createElement('canvas');
  tile.width = tile.height = 6;
  const p = tile.getContext('2d');
  p.strokeStyle = 'rgba(255,255,255,.85)';
  p.lineWidth = 2;
  p.beginPath();
  for (const shift of [-6, 0, 6]) {
    p.moveTo(shift, 6);
    p.lineTo(shift + 6, 0);
  }
  p.stroke();
  return tile;
})();

function drawAxis() {
  const span = last - first;
  const wanted = span / Math.max((width - LEFT) / 110, 1);
  let step = Math.pow(10, Math.floor(Math.log10(wanted)));
  for (const factor of [1, 2, 5, 10])
    if (step * factor >= wanted) {
      step *= factor;
      break;
    }
  step = Math.max(step, 1);
  const digits = Math.max(0, 6 - Math.floor(Math.log10(step) + 1e-9));
  pen.fillStyle = '#666';
  pen.strokeStyle = '#eee';
  pen.lineWidth = 1;
  for (let at = Math.ceil(Math.max(first, 0) / step) * step;
       at <= Math.min(last, run.end); at += step) {
    const x = xOf(at);
    line(x, 14, x, height);
    pen.fillText(run.steps ? String(at)
                           : (at / 1e6).toFixed(Math.min(digits, 6)) + ' s',
                 x + 3, 11);
  }
}

function drawBlocks() {
  blocks.forEach((x, i) => {
    if (!isInside(x.begin, x.end + 1))
      return;
    const begin = Math.max(xOf(x.begin - 0.5), LEFT);
    const end = xOf(x.end + 0.5);
    pen.fillStyle = i % 2 ? '#f3f6fb' : '#fbf8f0';
    pen.fillRect(begin, 14, end - begin, height);
    pen.save();
    pen.beginPath();
    pen.rect(begin, 14, end - begin - 4, 30);
    pen.clip();
    pen.fillStyle = '#333';
    pen.fillText(x.commands.split('\n').join('; '), begin + 4, 27);
    pen.restore();
  });
}

function drawLanes() {
  for (const member of run.members) {
    pen.strokeStyle = '#ddd';
    line(0, topOf(member), width, topOf(member));
    for (const group of visibleGroups()) {
      pen.setLineDash([2, 4]);
      pen.strokeStyle = '#aaa';
      line(LEFT, yOf(member, group), xOf(run.end), yOf(member, group));
      pen.setLineDash([]);
    }
  }
}

const thickness = {follower: 6, learner: 3, pre_candidate: 11, candidate: 11,
                   leader: 20};

function drawBands() {
  const hatch = pen.createPattern(oblique, 'repeat');
  for (const x of bands) {
    if (!groupsShown.has(x.group) || !isInside(x.begin, x.end))
      continue;
    const high = thickness[x.role];
    const begin = Math.max(xOf(x.begin), LEFT - 2);
    const wide = Math.max(Math.min(xOf(x.end), width + 2) - begin, 1);
    const top = yOf(x.member, x.group) - high / 2;
    pen.fillStyle = colourOf(x.term);
    pen.fillRect(begin, top, wide, high);
    if (x.role.endsWith('candidate')) {
      pen.fillStyle = hatch;
      pen.fillRect(begin, top, wide, high);
    }
    if (x.role === 'leader' && wide > 54) {
      pen.fillStyle = '#fff';
      pen.fillText('term ' + x.term, begin + 5, top + 14);
    }
  }
}

const spanColours = ['', 'rgba(90,90,90,.28)', '#c0392b', '#e08e79', '#8e44ad',
                     '#d68910', 'rgba(192,57,43,.35)', 'rgba(214,137,16,.3)'];

/// The box of a span as x, y, width and height.
function boxOf(x) {
  const begin = Math.max(xOf(x.begin), LEFT);
  const wide = Math.max(Math.min(xOf(x.end), width) - begin, 2);
  if (x.member === 0)
    return [begin, x.kind === CUT ? 34 : 42, wide, 7];
  const high = rowsOf() * LANE;
  if (x.kind === PAUSED)
    return [begin, topOf(x.member) + 2, wide, high - 4];
  if (x.kind === DOWN)
    return [begin, topOf(x.member) + high / 2 - 8, wide, 16];
  return [begin, topOf(x.member) + high - 22 + 4 * (x.kind - 2), wide, 3];
}

function drawSpans() {
  for (const x of spans) {
    if (!isInside(x.begin, x.end) || !shown.faults)
      continue;
    const box = boxOf(x);
    if (x.kind === DOWN) {
      pen.fillStyle = '#c00';
      if (box[2] > 40)
        pen.fillText('down', box[0] + 4, box[1] + 3);
    } else {
      pen.fillStyle = spanColours[x.kind];
      pen.fillRect(...box);
    }
  }
}

function drawArrow(x, strong) {
  const x1 = xOf(x.begin), y1 = yOf(x.from, x.group);
  const x2 = xOf(x.end), y2 = yOf(x.to, x.group);
  pen.strokeStyle = pen.fillStyle = x.fate === LOST ? '#c0392b' : x.kind.colour;
  pen.lineWidth = strong ? 2.5 : 1;
  if (x.fate !== 1)
    pen.setLineDash([4, 3]);
  line(x1, y1, x2, y2);
  pen.setLineDash([]);
  const angle = Math.atan2(y2 - y1, x2 - x1);
  if (x.fate === LOST) {
    line(x2 - 4, y2 - 4, x2 + 4, y2 + 4);
    line(x2 - 4, y2 + 4, x2 + 4, y2 - 4);
  } else if (x.fate !== UNDER_WAY) {
    pen.beginPath();
    pen.moveTo(x2, y2);
    for (const turn of [-0.35, 0.35])
      pen.lineTo(x2 - 8 * Math.cos(angle + turn),
                 y2 - 8 * Math.sin(angle + turn));
    pen.fill();
  }
}

function drawArrows() {
  const visible = arrows.filter(x => isShown(x) && isInside(x.begin, x.end));
  pen.globalAlpha = visible.length > 3000 ? 0.25
    : visible.length > 800 ? 0.5 : 0.9;
  for (const x of visible)
    drawArrow(x, false);
  pen.globalAlpha = 1;
}

function placeOf(x) {
  if (x.member === 0)
    return [xOf(x.at), 54];
  const down = x.kind === COMMIT ? 17 : 24;
  return [xOf(x.at), yOf(x.member, x.group) + down];
}

const isMarkShown = x => x.at >= first && x.at <= last
  && (x.group === 0 || groupsShown.has(x.group))
  && (x.kind === COMMIT ? shown.commits : shown.faults);

function drawMarks() {
  for (const x of marks) {
    if (!isMarkShown(x))
      continue;
    const [px, py] = placeOf(x);
    pen.beginPath();
    if (x.kind === COMMIT) {
      pen.fillStyle = '#2a8c4a';
      pen.moveTo(px, py - 5);
      pen.lineTo(px + 3, py + 1);
      pen.lineTo(px - 3, py + 1);
    } else {
      pen.fillStyle = x.kind === FAULT ? '#c0392b' : '#e08e79';
      pen.moveTo(px, py - 5);
      pen.lineTo(px + 4, py);
      pen.lineTo(px, py + 5);
      pen.lineTo(px - 4, py);
    }
    pen.fill();
  }
}

function requestBox(x) {
  const begin = Math.max(xOf(x.begin), LEFT);
  const end = Math.max(Math.min(xOf(x.end), width), begin + 3);
  return [begin, yOf(x.member, x.group) - 18 - 5 * x.level, end - begin, 4];
}

const isRequestShown = x => shown.requests && groupsShown.has(x.group)
  && isInside(x.begin, x.end);

function drawRequests() {
  for (const x of requests) {
    if (!isRequestShown(x))
      continue;
    pen.fillStyle = x.result === 'none' ? '#57b273'
      : x.result === 'open' || x.result === 'outcome_unknown' ? '#aaaaaa'
      : '#d9776c';
    pen.fillRect(...requestBox(x));
  }
}

function drawFrame() {
  pen.fillStyle = '#fff';
  pen.fillRect(0, 0, LEFT, height);
  pen.fillStyle = '#222';
  for (const member of run.members)
    for (const group of visibleGroups())
      pen.fillText('member ' + member
                   + (run.groups.length > 1 ? ' g' + group : ''),
                   6, yOf(member, group) + 4);
  pen.fillStyle = '#888';
  pen.fillText('network', 6, 45);
  if (run.failure) {
    pen.strokeStyle = '#c00';
    pen.lineWidth = 2;
    line(xOf(run.end), 14, xOf(run.end), height);
    pen.fillStyle = '#c00';
    pen.fillText('failed', Math.min(xOf(run.end) + 4, width - 36), height - 4);
  }
}

function draw() {
  pen.font = '11px system-ui, sans-serif';
  pen.lineWidth = 1;
  pen.clearRect(0, 0, width, height);
  for (const part of [drawBlocks, drawAxis, drawLanes, drawBands, drawRequests,
                      drawArrows, drawSpans, drawMarks, drawFrame])
    part();
}

// -- zoom and pan -------------------------------------------------------------

function look(from, to) {
  const widest = run.end * 1.2 + 2;
  const narrowest = run.steps ? 4 : 20;
  const span = Math.min(Math.max(to - from, narrowest), widest);
  const middle = Math.min(Math.max((from + to) / 2, 0), run.end);
  first = middle - span / 2;
  last = middle + span / 2;
  draw();
}

function zoom(factor, at) {
  look(at - (at - first) * factor, at + (last - at) * factor);
}

const middle = () => (first + last) / 2;
const move = part => look(first + (last - first) * part,
                          last + (last - first) * part);
const showWhole = () => look(...whole());
const showEnd = () => {
  const span = run.steps ? 30 : Math.min(2e5, run.end + 1);
  look(run.end - span * 0.9, run.end + span * 0.1);
};

document.getElementById('whole').addEventListener('click', showWhole);
document.getElementById('closer').addEventListener(
  'click', () => zoom(0.5, middle()));
document.getElementById('farther').addEventListener(
  'click', () => zoom(2, middle()));
document.getElementById('last').addEventListener('click', showEnd);

canvas.addEventListener('wheel', event => {
  event.preventDefault();
  if (event.shiftKey || Math.abs(event.deltaX) > Math.abs(event.deltaY))
    move((event.deltaX || event.deltaY) / 1000);
  else
    zoom(Math.exp(event.deltaY / 400), atOf(event.offsetX));
}, {passive: false});

let dragged = null;
canvas.addEventListener('pointerdown', event => {
  dragged = event.offsetX;
  canvas.setPointerCapture(event.pointerId);
});
canvas.addEventListener('pointerup', () => { dragged = null; });
canvas.addEventListener('pointercancel', () => { dragged = null; });

window.addEventListener('keydown', event => {
  if (event.ctrlKey || event.metaKey || event.altKey)
    return;
  const keys = {
    '+': () => zoom(0.5, middle()),
    '-': () => zoom(2, middle()),
    '0': showWhole,
    'End': showEnd,
    'ArrowLeft': () => move(-0.2),
    'ArrowRight': () => move(0.2),
  };
  if (keys[event.key]) {
    event.preventDefault();
    keys[event.key]();
  }
});

// -- tooltips -----------------------------------------------------------------

function distance(px, py, x1, y1, x2, y2) {
  const dx = x2 - x1, dy = y2 - y1;
  const length = dx * dx + dy * dy;
  const part = length === 0 ? 0
    : Math.min(Math.max(((px - x1) * dx + (py - y1) * dy) / length, 0), 1);
  return Math.hypot(px - x1 - part * dx, py - y1 - part * dy);
}

const isIn = (px, py, [x, y, wide, high]) =>
  px >= x - 1 && px <= x + wide + 1 && py >= y - 1 && py <= y + high + 1;

function nearestArrow(px, py) {
  let nearest = null, best = 5;
  for (const x of arrows) {
    if (!isShown(x) || !isInside(x.begin, x.end))
      continue;
    const far = distance(px, py, xOf(x.begin), yOf(x.from, x.group),
                         xOf(x.end), yOf(x.to, x.group));
    if (far < best) {
      best = far;
      nearest = x;
    }
  }
  return nearest;
}

function bandAt(px, py) {
  const at = atOf(px);
  return bands.find(x => groupsShown.has(x.group) && at >= x.begin && at < x.end
    && Math.abs(py - yOf(x.member, x.group)) <= thickness[x.role] / 2 + 1);
}

const between = x => `${timeText(x.begin)} to ${timeText(x.end)}`;
const fates = ['still in transit at the end', 'arrived', 'lost'];

/// The text for a position, and the arrow there.
function findAt(px, py) {
  if (px < LEFT)
    return ['', null];
  const mark = marks.find(x => isMarkShown(x)
    && Math.hypot(placeOf(x)[0] - px, placeOf(x)[1] - py) < 6);
  if (mark)
    return [`${mark.text}\n${timeText(mark.at)}`, null];
  const request = requests.find(x =>
    isRequestShown(x) && isIn(px, py, requestBox(x)));
  if (request)
    return [`request at ${request.member}: ${request.text}`
            + `\n${request.result === 'open' ? 'no answer, ' : ''}`
            + between(request), null];
  const arrow = nearestArrow(px, py);
  if (arrow)
    return [`${arrow.text}\n${fates[arrow.fate]}, ${between(arrow)}`, arrow];
  const band = bandAt(px, py);
  const span = spans.find(x => shown.faults && isInside(x.begin, x.end)
    && isIn(px, py, boxOf(x)));
  if (span && (!band || span.kind !== PAUSED))
    return [`${spanNames[span.kind]}: ${span.text}\n${between(span)}`, null];
  if (band)
    return [`${band.member} ${band.role} term=${band.term} group=${band.group}`
            + `\n${between(band)}`, null];
  const block = py < TOP && blocks.find(x =>
    px >= xOf(x.begin - 0.5) && px <= xOf(x.end + 0.5));
  return [block ? `${block.commands}\n----\n${block.output}` : '', null];
}

function showTip(event, text) {
  tip.style.display = text ? 'block' : 'none';
  tip.textContent = text;
  const right = event.clientX + 14 + tip.offsetWidth > window.innerWidth;
  tip.style.left = Math.max(right ? event.clientX - tip.offsetWidth - 10
                                  : event.clientX + 14, 0) + 'px';
  const low = event.clientY + 14 + tip.offsetHeight > window.innerHeight;
  tip.style.top = Math.max(low ? event.clientY - tip.offsetHeight - 8
                               : event.clientY + 14, 0) + 'px';
}

canvas.addEventListener('pointermove', event => {
  if (dragged !== null) {
    const by = atOf(dragged) - atOf(event.offsetX);
    dragged = event.offsetX;
    look(first + by, last + by);
    return showTip(event, '');
  }
  const [text, arrow] = findAt(event.offsetX, event.offsetY);
  draw();
  if (arrow)
    drawArrow(arrow, true);
  showTip(event, text);
});
canvas.addEventListener('pointerleave', event => showTip(event, ''));

window.addEventListener('resize', resize);
resize();
