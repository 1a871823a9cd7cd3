// The advice that depends on how a program is started and set up. An application
// replaces the parts for which it has options or commands.

/** @import {Child, Member} from './types.d.ts' */

export const advice = {
  /** Says where tokens come from. @type {Child} */
  tokens: 'The operators of this application have one.',

  /** Names what needs the member that serves this page. */
  needsHome: 'The log and changes',

  /** Says what helps if the voters cannot reach each other. */
  noMajority: 'No leader can be elected until they do.',

  /** Says what helps if most voters run without their data. */
  lostMajority: 'Start them with their directories. If these are lost for good, recover '
                + 'the cluster from the other members.',

  /** Names the setting. */
  electionTimeout: 'election timeout',

  /** Says what helps if members refuse each other's certificates. */
  certificates: 'All members need valid certificates of an authority that the others '
                + 'trust, and right clocks.',

  /** Says which address a new member is added with. */
  newAddress: 'The address is where its node accepts other nodes.',

  /** Says how to start a member that has not joined yet. @param {number} id */
  join: id => `Let node ${id} join this group.`,

  /**
   * Says how to start the member that was just added.
   * @type {(members: Member[]) => Child}
   */
  start: () => 'It takes part as soon as its node has joined this group.',
};
