/** Waits on the timers of a node or client, so the wait follows its clock and its pauses, also in the simulation. */
export function sleep(timers: { after(ms: number, fire: () => void): unknown }, ms: number): Promise<void> {
  return new Promise((resolve) => {
    timers.after(ms, resolve);
  });
}
