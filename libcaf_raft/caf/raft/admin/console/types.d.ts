// Read by the type checker only.

import type {advice} from './advice.js';
import type {Refused} from './api.js';

/** An element that is to be drawn. */
export interface Tree {
  tag: string;
  /** Attributes; functions are handlers of events, such as `onclick`. */
  props: Record<string, unknown>;
  children: Array<Tree | string>;
  /** Where each child stood among all, including those that were left out. */
  places: string[];
}

/** What an element may contain. Lists may be nested; what is empty is left out. */
export type Child = Tree | string | number | null | undefined | false | Child[];

// -- the application ----------------------------------------------------------

/** What application.js may export. */
export interface Application {
  /** The title, unless the status of a member has one. */
  name?: string;
  /** Makes its pages. They call `changed` to be drawn again. */
  pages?(changed: () => void): Pages;
  /** Its part of the first page, from the members that answer. */
  summary?(all: Status[]): Child;
  /** Shows one of its commands in the log. */
  commandView?(x: Command): Child;
  /** Whether a finding with this code is about all members, and so is shown once. */
  isAboutCluster?(code: string): boolean;
  advice?: Partial<typeof advice>;
}

/** The pages of an application. */
export interface Pages {
  /** Their names. */
  places: string[];
  /** Says which page of the console people see; null: none. */
  show(place: string | null): void;
  /** Null for the pages of others. */
  view(place: string): Child;
  /**
   * Forgets all that was read, since there is another token or group. `show` follows.
   * @param refusal Why the token may not see the cluster; null if it may.
   */
  reset(refusal: Refused | null): void;
  /** Another cluster answers at this address, so no change may rest on what was read. */
  distrust?(): void;
  /** Null if no dialog is open. */
  dialogView?(): Child;
  closeDialog?(): void;
  /** Whether something would be lost if the browser left the console. */
  hasChanges?: boolean;
}

// -- answers ------------------------------------------------------------------

// The JSON of a member, as the manual describes it. Fields that older members do
// not send are optional.

export interface Member {
  id: number;
  address: string;
  voter: boolean;
  /** Absent until the member has started. */
  incarnation?: string;
  promote?: boolean;
  leave?: boolean;
  outgoing_voter?: boolean;
  /** Absent if the member that answers has no connection to it. */
  version?: string;
}

export interface Peer {
  id: number;
  match_index: number;
  next_index: number;
  state: 'probe' | 'replicate' | 'snapshot';
  last_ack_ms: number;
  round_trip_us?: number | null;
  usual_ack_us?: number | null;
}

/** How long one stage took, in microseconds; counted since the start. */
export interface Stage {
  count: number;
  p50: number;
  p99: number;
  max: number;
  sum?: number;
  /** How many took less than 16 us, 32 us, 64 us and so on. */
  below?: number[];
}

export interface Status {
  id: number;
  role: string;
  term: number;
  leader: number | null;
  commit_index: number;
  applied_index: number;
  first_index: number;
  last_index: number;
  snapshot_index: number;
  members: Member[];
  peers?: Peer[];
  leader_uptime_ms?: number;
  cluster_id: string | null;
  /** These four are absent from the status of kvnode. */
  has_catalog?: boolean;
  application?: string;
  group?: number;
  group_name?: string | null;
  version?: string;
  waiting_for: string | null;
  trouble: string | null;
  stages_us: Record<string, Record<string, Stage>>;
  http: {connections: number; requests: number};
}

/** Something that a member waits for, or that needs attention. */
export interface Explained {
  code: string;
  level: 'error' | 'warning' | 'info';
  text: string;
  advice: string | null;
  /** Those that it is about; empty: the member that says it, or the cluster. */
  members: number[];
}

/** A group, as its member at one node sees it. Only `problem` tells of a silent one. */
export interface Group {
  id: number;
  name: string | null;
  problem: string | null;
  role?: string;
  term?: number;
  leader?: number | null;
  commit_index?: number;
  applied_index?: number;
  voters?: number[];
  backlog?: number;
  backlog_stalled?: boolean;
}

export interface GroupPage {
  groups: Group[];
  total: number;
  next: number | null;
}

export interface CatalogNode {
  id: number;
  address: string;
  zone: string | null;
  health: 'up' | 'down' | 'lost' | 'cannot_store';
  retiring: boolean;
  members: number;
  oldest_version: number;
  newest_version: number;
}

export interface GroupMove {
  name: string;
  from: number[];
  to: number[];
  reason: string;
}

export interface GroupProblem {
  name: string;
  kind: string;
  text: string;
  entry: string | null;
}

export interface CatalogPlan {
  nodes: CatalogNode[];
  groups: number;
  paused: boolean;
  moves: GroupMove[];
  moves_total: number;
  planned: GroupMove[];
  planned_total: number;
  problems: GroupProblem[];
  problems_total: number;
}

export interface Command {
  size?: number;
  /** Absent unless the application describes its commands. */
  text?: string;
}

export interface Entry {
  index: number;
  term: number;
  kind: 'noop' | 'command' | 'configuration';
  command?: Command;
  members?: Member[];
}

export interface LogPage {
  first_index: number;
  last_index: number;
  commit_index: number;
  entries: Entry[];
  next: number | null;
}

export interface ChangeResult {
  index: number;
  members: Member[];
  losses_survived: number;
}
