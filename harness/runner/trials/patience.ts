/** What the checks of a trial need to wait for a cluster. */
export interface Patience {
  /** The time for recovery. */
  readonly limitNs: number;
  nowNs(): number;
  sleep(ms: number): Promise<void>;
  /** Whether nobody waits for the result any more. */
  isOver(): boolean;
  latenessMs(): number;
}
