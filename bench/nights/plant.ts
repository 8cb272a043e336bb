/**
 * Plants the mistakes and the unrelated edits behind a switch: `MUTATION=a,b` turns two of them on. A change replaces an
 * expression of TypeScript, or a statement of Go. `SITUATION` in it stands for the name of its mistake.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';
import { UserError } from '../../harness/core/errors.ts';
import { locate, read, searchText } from '../mutants/data.ts';
import { mutated, ROOT } from '../mutants/mutant.ts';
import { GO_EXAMPLE } from '../mutants/wrappers.ts';

export const HALVES = ['tuning', 'held-out'] as const;

const edit = z.strictObject({
  name: z.string().regex(/^[a-z-]+$/),
  what: z.string(),
  changes: z.array(z.strictObject({ file: z.string(), search: searchText, replace: z.string() })).min(1),
});
const mistake = edit.extend({ half: z.enum(HALVES), target: z.string() });
export type Mistake = z.infer<typeof mistake>;

export const MISTAKES = read(join(ROOT, 'bench/nights/mistakes.json'), z.array(mistake));
export const EDITS = read(join(ROOT, 'bench/nights/edits.json'), z.array(edit));

const TYPESCRIPT_SWITCH = "const MUTATION = (process.env.MUTATION ?? '').split(',');\n";
const GO_SWITCH = `package main

import ("os"; "slices"; "strings")

var mutation = strings.Split(os.Getenv("MUTATION"), ",")

func isOn(name string) bool { return slices.Contains(mutation, name) }
`;

/** Returns the new text of each file of this checkout that changes. Throws UserError if a change no longer fits. */
export function plantedSources(checkout: string, edits = [...MISTAKES, ...EDITS]): ReadonlyMap<string, string> {
  const sources = new Map([[`${GO_EXAMPLE}/mutation.go`, GO_SWITCH]]);
  for (const { name, changes } of edits) {
    for (const change of changes) {
      const isGo = change.file.endsWith('.go');
      const source =
        sources.get(change.file) ?? (isGo ? '' : TYPESCRIPT_SWITCH) + readFileSync(join(checkout, change.file), 'utf8');
      const { start, original } = locate(change, source, (why) => new UserError(`${name} ${why}`));
      const changed = change.replace.replaceAll('SITUATION', `"${name}"`);
      const replacement = isGo
        ? `if isOn("${name}") { ${changed} } else { ${original} }`
        : `(MUTATION.includes("${name}") ? (${changed}) : (${original}))`;
      sources.set(change.file, mutated({ start, original, replacement }, source));
    }
  }
  return sources;
}
