/** Reads the bugs of the field suite from the section `field` of each package.json in examples/field. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { z } from 'zod';

const name = z.string().regex(/^[a-z0-9][a-z0-9-]*$/);
const version = z.string().regex(/^v?\d+(?:\.\d+)+(?:[-+][\w.+-]+)?$/, 'expected an exact version');
const versions = z.record(z.string().regex(/^[@\w][\w./-]*$/), version);

/** The software under test: what to install, and how to set it up. */
export const release = z.strictObject({
  npm: versions.default({}),
  conda: versions.default({}),
  /** Debian has one version of a package. The installed one must begin with this. */
  debian: versions.default({}),
  /** For each name of a program, its main package: `PATH@VERSION`. */
  go: z.record(name, z.string().regex(/^\w[\w./-]*@v[\w.-]+$/)).default({}),
  /** These four are the libraries of a wrapper in the folder. */
  pip: versions.default({}),
  maven: z.record(z.string().regex(/^[\w.-]+:[\w.-]+$/), z.string().regex(/^\d[\w.-]*$/)).default({}),
  cargo: versions.default({}),
  goModules: versions.default({}),
  settings: z.record(name, z.string()).default({}),
  /** A file of the folder, which adapts the sources of `base` to this release. */
  patch: z.string().min(1).exactOptional(),
});

/** A file of the folder, or the name of a built-in target. */
const target = z.string().regex(/^\w[\w.-]*$/);

/** The tables of examples/field/README.md. */
export const TABLES = ['replicated', 'lockstep', 'backends', 'races', 'crashes'] as const;

/** Texts that a finding must all contain. */
const quote = z.union([
  z
    .string()
    .min(1)
    .transform((text) => [text]),
  z.array(z.string().min(1)).min(1),
]);

const bug = z.strictObject({
  name,
  /** These four replace those of the folder. */
  system: z.string().min(1).exactOptional(),
  target: target.exactOptional(),
  nodes: z.int().positive().exactOptional(),
  table: z.enum(TABLES).exactOptional(),
  summary: z.string().min(1),
  source: z.url({ protocol: /^https$/ }),
  /** What shows that the affected version has the bug, apart from the campaign. */
  evidence: z.string().min(1).exactOptional(),
  /** Whether the author of the target knew only what the system promises, and not how the bug is triggered. */
  fromPromise: z.boolean(),
  /** Checkers or kinds of finding. A failure shows this bug if it has one of them. */
  findings: z.array(z.string().min(1)).min(1),
  /** Tells the bug from others of its kind: all panics are of one kind, and so are all races. */
  quote: quote.exactOptional(),
  /** Other races, which the source of the repaired version confirms. They are counted, but are no false alarm. */
  accepted: z.array(z.strictObject({ quote, reason: z.string().min(1) })).exactOptional(),
  workload: name.optional(),
  affected: release,
  /** Left out if no release repairs the bug. */
  repaired: release.exactOptional(),
});

/** There is no place for flags, so that no row can tell the campaign which fault it needs. */
const packageFile = z.object({
  dependencies: versions.default({}),
  field: z.strictObject({
    system: z.string().min(1),
    target,
    /** An example whose files are copied below those of the folder, as a path from the folder. */
    base: z.string().min(1).exactOptional(),
    env: z.enum(['sim', 'local']),
    nodes: z.int().positive().exactOptional(),
    table: z.enum(TABLES).default('backends'),
    /** A regular expression for the line that a node logs when it begins to lead. */
    leaderLog: z.string().min(1).exactOptional(),
    /** Packages that do not work without their install scripts. */
    installScripts: z.array(z.string()).default([]),
    bugs: z.array(bug).min(1),
  }),
});

type PackageFile = z.infer<typeof packageFile>;
export type Release = z.infer<typeof release>;
export type Bug = z.infer<typeof bug> &
  Omit<PackageFile['field'], 'bugs'> &
  Pick<PackageFile, 'dependencies'> & { readonly folder: string };

/** What is needed to install and to run a program, with or without a known bug. */
export type Subject = Pick<
  Bug,
  'name' | 'folder' | 'base' | 'dependencies' | 'installScripts' | 'target' | 'env' | 'nodes' | 'workload' | Side
> & {
  /** A command of the shell that compiles a program without libraries. */
  readonly build?: string;
};

export const SIDES = ['affected', 'repaired'] as const;
export type Side = (typeof SIDES)[number];

export const sidesOf = (bug: Bug): Side[] => SIDES.filter((side) => bug[side] !== undefined);

export function releaseOf(bug: Subject, side: Side): Release {
  const found = bug[side];
  if (found === undefined) throw new Error(`${bug.name} has no ${side} version`);
  return found;
}

export function readBugs(suite: string): Bug[] {
  return readdirSync(suite, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .flatMap((entry) => bugsOfFolder(join(suite, entry.name)));
}

export const bugsOfFolder = (folder: string): Bug[] =>
  bugsIn(JSON.parse(readFileSync(join(folder, 'package.json'), 'utf8')), folder);

export function bugsIn(json: unknown, folder: string): Bug[] {
  const { data, error } = packageFile.safeParse(json);
  if (error !== undefined) throw new Error(`${join(folder, 'package.json')}:\n${z.prettifyError(error)}`);
  const { bugs, ...system } = data.field;
  return bugs.map((one) => ({ ...system, ...one, dependencies: data.dependencies, folder }));
}

/** Says in which versions and settings one side of a bug differs from the other, such as `1.6.10` or `sync=always`. */
export function labelOf(bug: Bug, side: Side): string {
  const partsOf = ({ go, settings, patch: _, ...registries }: Release): string[] => [
    ...Object.values(registries).flatMap((packages) => Object.values(packages).map((one) => one.replace(/^v/, ''))),
    ...Object.values(go).map((path) => path.replace(/.*@v/, '')),
    ...Object.entries(settings).map(([setting, value]) => `${setting}=${value}`),
  ];
  if (bug.repaired === undefined) return side === 'repaired' ? 'none' : (partsOf(bug.affected)[0] ?? '');
  const others = partsOf(side === 'affected' ? bug.repaired : bug.affected);
  return [...new Set(partsOf(releaseOf(bug, side)))].filter((part) => !others.includes(part)).join(', ');
}
