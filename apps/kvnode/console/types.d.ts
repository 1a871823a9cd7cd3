// Read by the type checker only.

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

// -- answers ------------------------------------------------------------------

// The JSON of kvnode, as the manual describes it. Fields that older members do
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

export interface Command {
  op: 'put' | 'delete' | 'txn' | 'grant' | 'renew' | 'revoke' | 'expire' | 'compact'
    | 'announce' | 'compare' | 'report' | 'verdict' | 'unknown';
  key?: string;
  key_base64?: string;
  value?: string;
  value_base64?: string;
  if_match?: string;
  if_none_match?: string;
  size?: number;
  ttl?: number;
  lease?: string;
  revision?: number;
  member?: number;
  result?: string;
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
