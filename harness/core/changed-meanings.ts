/**
 * Where the same words of a target file mean something else in 0.2.0 and in later releases, and the note that a run prints
 * if it depends on such a place. The field `writtenFor` chooses the meaning.
 */

const CLAUSES = {
  nodes: 'nodes: 1 starts one node by default (0.2.0 started five)',
  cookies: 'requests send the cookies of their earlier steps (0.2.0 sent none)',
  encoding: 'values in a body are encoded for its content type (0.2.0 sent them as written)',
  references: "users do not meet on each other's objects (0.2.0 drew each reference by itself)",
  'invalid-probe':
    "users do not meet on each other's objects, because a short run in which they did, as in 0.2.0, was invalid",
  mixing: "users also meet on each other's objects, as in 0.2.0 (0.3.0 did not test that)",
  tmpdir: 'each node has its own TMPDIR (in 0.2.0 the nodes shared one)',
};

export type ChangedMeaning = keyof typeof CLAUSES;

/** Undefined if there is nothing to say. Stored files may have names of a later release, which stand for themselves. */
export function changedMeaningsNote(names: readonly string[] = []): string | undefined {
  if (names.length === 0) return undefined;
  const clauses = names.map((name) => (Object.hasOwn(CLAUSES, name) ? CLAUSES[name as ChangedMeaning] : name));
  return (
    `Note: this target has different meanings in 0.2.0 and 0.3.0. In this run, ${clauses.join(', and ')}. ` +
    "Add writtenFor: '0.2.0' to the target for the old meaning, or writtenFor: '0.6.0' for the new one."
  );
}
