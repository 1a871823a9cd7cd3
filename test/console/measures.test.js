import assert from 'node:assert/strict';
import {test} from 'node:test';

import {between, joined, percentile} from '../../libcaf_raft/caf/raft/admin/console/measures.js';
import {chartView, pathOf, roundedUp} from '../../libcaf_raft/caf/raft/admin/console/chart.js';

/** Requests that took 10 us, 20 us and 100 us. */
const before = {count: 3, p50: 20, p99: 100, max: 100, sum: 130,
                below: [1, 2, 2, 3, 3]};
/** 97 more that took 20 us. */
const after = {count: 100, p50: 20, p99: 20, max: 100, sum: 2070,
               below: [1, 99, 99, 100, 100]};

test('the difference of two answers counts the requests between them', () => {
  const news = between(before, after);
  assert.equal(news?.count, 97);
  assert.equal(news.sum, 1940);
  assert.deepEqual(news.below, [0, 97, 97, 97, 97]);
  assert.equal(between(after, after), null);
  // It has started again.
  assert.equal(between(after, before), null);
  assert.equal(between(undefined, before), before);
});

test('percentiles are estimated between the bounds', () => {
  assert.equal(percentile({...before, count: 4, below: [0, 4, 4, 4, 4]}, 0.5), 24);
  assert.equal(percentile(after, 1), 100);
  assert.equal(percentile({...before, below: [0, 0, 0, 0, 0]}, 0.99), 100);
});

test('the times of several members become one mean and one percentile', () => {
  assert.deepEqual(joined([null, null]), null);
  assert.equal(joined([before, null, after])?.mean, 2200 / 103 / 1000);
  assert.equal(joined([before])?.count, 3);
});

test('a line has a gap where a value is missing', () => {
  const points = [1, undefined, 2, 3].map((value, i) => ({
    at: i * 60_000, values: new Map(value === undefined ? [] : [['x', value]])}));
  assert.equal(pathOf(points, 'x', 4),
               'M0.0 60.0h.1M200.0 40.0h.1L300.0 20.0');
});

test('the arrow keys choose the moment that a chart shows', () => {
  const points = [1000, 2000, 3000].map(at => ({at, values: new Map}));
  const press = (/** @type {string} */ key, /** @type {number | null} */ from) => {
    /** @type {number | null} */
    let chosen = -1;
    const chart = chartView({title: 'X', lines: [], text: String, least: 1}, points,
                            from, at => { chosen = at; });
    /** @type {any} */ (chart.children[1]).props.onkeydown(
      {key, preventDefault: () => {}});
    return chosen;
  };
  assert.equal(press('ArrowLeft', null), 2000);
  assert.equal(press('ArrowLeft', 1000), 1000);
  assert.equal(press('ArrowRight', 2000), 3000);
  assert.equal(press('ArrowRight', 3000), null);
  assert.equal(press('Tab', 2000), -1);
});

test('a chart ends at a round number', () => {
  assert.deepEqual([0.3, 1, 1.1, 4.9, 51, 1000].map(roundedUp),
                   [0.5, 1, 2, 5, 100, 1000]);
});
