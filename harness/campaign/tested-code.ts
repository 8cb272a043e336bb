/** Finds out which code a campaign tests, and tells whether its shards have tested the same. */
import { basename, dirname } from 'node:path';
import { storedVariables } from '../core/variables.ts';
import { harnessVersions } from '../core/versions.ts';
import { targetNamed } from '../definitions/names.ts';
import { settingsOf } from '../definitions/settings.ts';
import { madeWith } from '../plan/made-with.ts';
import type { Campaign } from './campaign.ts';

export type TestedCode = Pick<Campaign, 'madeWith' | 'commit' | 'hasLocalChanges'>;

interface Surroundings {
  readonly cwd: string;
  readonly env: { readonly [name: string]: string | undefined };
}

const GIT_TIMEOUT_MS = 10_000;

export const isCommit = (text: unknown): boolean => typeof text === 'string' && /^[0-9a-f]{7,64}$/.test(text);

/** The project is the repository of the first target file, or else that of the working directory. */
export async function testedCode({ entries }: Campaign, { cwd, env }: Surroundings): Promise<TestedCode> {
  const hashes = entries.flatMap((entry) => {
    const target = targetNamed(entry.target);
    return Object.entries(madeWith({ env: entry.env, settings: settingsOf(target, {}) }, target).code ?? {});
  });
  const read = entries.flatMap(({ target }) =>
    Object.entries(storedVariables(targetNamed(target).location).variables ?? {}),
  );
  const [file] = entries.flatMap(({ target }) => targetNamed(target).location ?? []);
  const folder = file === undefined ? cwd : dirname(file);
  const { execa } = await import('execa');
  const git = async (...words: string[]): Promise<string | undefined> => {
    const { failed, stdout } = await execa('git', words, { cwd: folder, reject: false, timeout: GIT_TIMEOUT_MS });
    return failed ? undefined : stdout;
  };
  const head = await git('rev-parse', 'HEAD');
  const commit = [env.HARNESS_COMMIT, head, env.GITHUB_SHA, env.CI_COMMIT_SHA].find(isCommit);
  const status = (...words: string[]) => git('--no-optional-locks', 'status', '--short', ...words);
  // Stores and built programs are often untracked. But a commit says nothing about a target file that it lacks.
  const hasLocalChanges =
    isCommit(head) &&
    ((await status('--untracked-files=no')) !== '' ||
      (file !== undefined && (await status('--untracked-files=all', '--', basename(file))) !== ''));
  return {
    madeWith: {
      ...harnessVersions(),
      ...(hashes.length > 0 && { code: Object.fromEntries(hashes) }),
      ...(read.length > 0 && { variables: Object.fromEntries(read) }),
    },
    ...(commit !== undefined && { commit }),
    ...(hasLocalChanges && { hasLocalChanges }),
  };
}

/**
 * A clause. A commit or a file that only one side knows is not compared. A variable that only one side has is a
 * difference, because it was not set on the other side.
 */
export function codeDifference(one: TestedCode, other: TestedCode): string | undefined {
  if (one.commit && other.commit && one.commit !== other.commit) return `commits ${one.commit} and ${other.commit}`;
  const [a, b] = [one.madeWith?.variables, other.madeWith?.variables];
  const variable = Object.keys({ ...a, ...b }).find((name) => a?.[name] !== b?.[name]);
  if (variable !== undefined) return `two values of the environment variable ${variable}`;
  return isOneCleanCommit(one, other) ? undefined : byteDifference(one, other);
}

/** A sentence if two builds of one commit differ, as two jars do by their times. They count as the same code. */
export function otherBuild(all: readonly TestedCode[]): string | undefined {
  const [difference] = all.flatMap((one) =>
    all.flatMap((other) => (isOneCleanCommit(one, other) && byteDifference(one, other)) || []),
  );
  return (
    difference &&
    `there are ${difference}; they count as the same code, because both are of one commit without local changes`
  );
}

const isOneCleanCommit = (one: TestedCode, other: TestedCode): boolean =>
  one.commit !== undefined && one.commit === other.commit && !one.hasLocalChanges && !other.hasLocalChanges;

function byteDifference(one: TestedCode, other: TestedCode): string | undefined {
  const [a, b] = [one.madeWith?.code ?? {}, other.madeWith?.code ?? {}];
  const file = Object.keys(a).find((name) => Object.hasOwn(b, name) && a[name] !== b[name]);
  return file && `two versions of ${file} or of its imports`;
}
