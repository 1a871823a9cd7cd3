// The advice that names options and commands of kvnode.

import {h} from './dom.js';

/** @import {Application, Member} from './types.d.ts' */

/**
 * Returns how to start a new member, if the list of addresses has no gaps.
 * @param {Member[]} all
 */
function startCommand(all) {
  const added = all.at(-1);
  return added && added.id === all.length
    ? `kvnode --id ${added.id} --join --cluster ${all.map(x => x.address).join()}`
    : `kvnode --id ${added?.id} --join --cluster …`;
}

/** @type {Application['advice']} */
export const advice = {
  tokens: ['Operators make tokens with ', h('code', {}, 'kvnode token'), '.'],
  needsHome: 'Keys, the log and changes',
  noMajority: 'No leader can be elected until they do. If the majority is lost for '
              + 'good, kvnode recover makes a new cluster of the others.',
  lostMajority: 'Start them with their directories. If these are lost for good, kvnode '
                + 'recover makes a new cluster of the others.',
  electionTimeout: '--election-timeout',
  certificates: 'All members need valid certificates of an authority that the others '
                + 'trust (--tls-ca), the same --tls-peers, and right clocks.',
  newAddress: 'The address is where it accepts other members, as in --cluster.',
  join: id => `Start it with --id ${id} --join.`,
  start: all => ['Start it, with its own --port and --data-dir: ',
                 h('code', {}, startCommand(all))],
};
