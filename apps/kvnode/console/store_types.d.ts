// The types of the pages for the store. Read by the type checker only.

import type {Command, Status} from './types.d.ts';

/** What kvnode adds to the status of a member. */
export interface StoreStatus extends Status {
  keys?: number;
  revision?: number | null;
  capacity?: {data_bytes: number; limit: number; full: boolean;
              key_memory?: number; key_memory_limit?: number};
  backup?: {problem: string | null; newest: {age_ms: number; bytes: number} | null} | null;
}

/** A command in the log. */
export interface StoreCommand extends Command {
  op?: 'put' | 'delete' | 'txn' | 'grant' | 'renew' | 'revoke' | 'expire' | 'compact'
    | 'announce' | 'compare' | 'report' | 'verdict' | 'repair' | 'hidden' | 'unknown';
  key?: string;
  key_base64?: string;
  value?: string;
  value_base64?: string;
  if_match?: string;
  if_none_match?: string;
  ttl?: number;
  lease?: string;
  revision?: number;
  member?: number;
  result?: string;
}

/** A key without its value. */
export interface KeyInfo {
  key: Uint8Array;
  version: number;
  /** These are absent before version 2 of the store. */
  created?: number;
  writes?: number;
  lease?: string;
}

/** A key with its value. */
export interface Pair extends KeyInfo {
  value: Uint8Array;
}

/** A key in an answer. `value` is base64 in lists, and text in transactions. */
export interface Item extends Omit<KeyInfo, 'key'> {
  key?: string;
  key_base64?: string;
  value?: string;
  value_base64?: string;
}

/** A page of keys. */
export interface Page {
  pairs: Pair[];
  /** Where the next page begins; null after the last one. */
  next: Uint8Array | null;
  /** Absent before version 2 of the store. */
  revision?: number;
}

/** In seconds. */
export interface LeaseTime {
  ttl: number;
  remaining: number;
}
