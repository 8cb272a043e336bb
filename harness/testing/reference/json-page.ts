/**
 * The page of the reference about `--json`. The fields are those that surface.txt has seen in real output, and those that
 * only some runs have. The result of a run is described by its types, all else here.
 */

import { code, codes, linkTo, page, type Row, Shown, sentence } from '../docs/markdown.ts';
import type { Item } from '../releases/surface.ts';
import { fieldsOf } from './library-page.ts';

type Fields = { readonly [field: string]: string };

const VALID = "`true`, `false` or `'unknown'`";
const RUN = 'The folder of the run';
const SOURCE = 'For a history file: its path, in place of `run`';
const OF_FILE: Fields = { source: SOURCE, valid: `For a history file: ${VALID}` };
const INTERRUPTED = 'True if the user ended the command early';
const WALL = 'The duration in real time';

const STANDSTILL = 'For a standstill: [its `loop`, and the status of its `nodes`](runs.md#the-loop-of-a-standstill)';

const CAUSE: Fields = {
  cause: 'Why the violation happened, in one sentence, if a cause was found',
  rule: 'The rule that the planted bug breaks',
  steps: 'The steps that lead to the violation',
  interleaving: 'For services: the order of the requests and statements that collided',
  isReplayed: 'The steps are from one replay of a backend, so it is not known whether each one is needed',
};

const CHECK: Fields = {
  source: 'The file or the folder that was judged',
  valid: VALID,
  model: 'The model; null if the checkers use none',
  algorithm: 'The algorithm that decided',
  operations: 'The number of operations',
  outcomes: 'For a file: how many operations succeeded (`ok`), failed (`fail`) and stayed unknown (`info`)',
  legalAs: 'If only the start state leaves the verdict unknown: the model with which the history is legal',
  rowKinds:
    'For a table or a mapped file: each kind of row, with its `count`, the `line` of an `example`, its `meaning` and its `unused` fields',
  unreadFields: 'The fields that vary, and that the mapping neither reads nor ignores',
  files:
    'With `--join`: the `name` of each file, and the `linesBefore` it, because lines are counted through all files',
  elapsedMs: 'The duration of the check',
  because: 'Why the history is not valid',
  finding: 'The violation, as a [Finding](#finding)',
  witness: 'The operations that prove the violation',
  assumed: 'What was guessed about the kind of history, and the flag that changes it',
  notes: 'Assumptions that the verdict depends on',
  checkers: 'The [Verdict](#verdict) of each checker, by its name',
  promises: 'For a file: what each of these checkers demands',
  level: 'For transactions: the isolation level that decides `valid`',
  levels: 'For transactions: the verdict of each isolation level',
  anomalies: 'For transactions: the anomalies that were found',
  counts: 'For several histories: how many are `valid`, `unknown`, `invalid`, `refused` and `crashed`',
  results: 'For several histories: the fields above for each, or `source` and `error`, with its `exitCode`',
};

const CALLS =
  'For unchanged programs in the simulation: the `count` and `hash` of their system calls, and for a failure `isExact` and the first `difference` of its replay. After stalls at locks, `breakpoints` has the `files` that had some, and those that were `missed`';

const REPLAY: Fields = {
  original: 'The folder of the run that was repeated',
  identical: 'True if both histories are the same',
  firstDifferentLine: 'The first line in which the histories differ',
  sameCalls: 'For unchanged programs in the simulation: true if the hash of their calls is the stored one',
  signal:
    'With `--signal`, the only field: its `name`, `atSeconds`, `isSameRun`, and the `nodes` with the `lines` that each has printed',
  snapshot:
    'With `--files` or `--stacks`, the only field: `atSeconds`, `isShrunkRun`, `isSameRun`, `changed`, `folder`, and the `nodes`. Each has its `state`, the paths `folder`, `outside` and `stacksFile`, the numbers `files` and `bytes`, the grouped `stacks`, and `missingStacks`',
  listedCalls:
    'With `--calls`, the only field: `atSeconds`, `isSameRun`, and the `nodes` with their `file` and `calls`. Each call has `startSeconds`, `endSeconds`, `thread`, `threadName`, `call`, `subject` and `result`',
  changed: 'What has changed since the original run, such as code or versions',
  ...CAUSE,
};

const BUGS: Fields = {
  passed: 'True if the campaign was not interrupted, nothing is unknown, and nothing but accepted bugs has failed',
  validWithoutAccepted: 'The verdict that gives the exit code',
  bugs: 'Each bug with its `name`, `state`, `identity`, `accepted`, `when`, `later`, `firstNight`, `nightBefore`, `regression`, `run`, `calls` and `otherRuns`',
  unreadable: 'A sentence for each file among the regressions that cannot be read',
};

const CAMPAIGN: Fields = {
  campaign: 'What was asked for, and the `commit` that was tested',
  valid: VALID,
  totals:
    'The sums of the drawn runs; `cpuMs` is the processor time of the simulated ones, on Linux with their servers; `places` counts those that were `reached` and `tried` by stalls; `parts` has [what some or all runs have not judged](verdict-rules.md#the-parts-of-a-night); `failedReplays` lists the invalid runs among the replays of earlier failures',
  ...BUGS,
  notReplayed: 'A sentence for each known bug that the campaign has left out',
  findings: 'The drawn runs that are not valid, in one group for each bug or doubt',
  causes: 'The bugs, with a `state` that tells whether the drawn runs had them: `new`, `known`, `not seen` or `gone`',
  refusals: 'The plans that could not run',
  directory: 'The folder of the campaign',
  interrupted: INTERRUPTED,
};

/** By the name of the output in surface.txt. */
const OUTPUTS: { readonly [output: string]: Fields } = {
  error: { error: 'The message of any command that ends with 254 or 255' },
  test: { ...CAUSE, calls: CALLS, standstill: STANDSTILL },
  'test --test-count': {
    valid: VALID,
    seed: 'The first seed',
    testCount: 'The number of runs that were asked for',
    counts: 'The number of runs with each outcome',
    failures: 'The runs that were not valid',
    tested: 'How hard all runs together have tested, as in [Tested](#tested)',
    virtualMs: 'The duration of all runs on their own clocks',
    wallMs: WALL,
    interrupted: INTERRUPTED,
  },
  replay: REPLAY,
  'replay FOLDER': { valid: VALID, ...BUGS },
  accept: { name: 'The name of the bug', accepted: 'The reason', when: 'The condition', file: 'The file to commit' },
  compare: { valid: VALID, targets: 'The results of each target', testCount: 'The number of runs of each target' },
  init: {
    files: 'The files that were written',
    command: 'The command that runs the test',
    passed: 'For the example: true if its test passed',
    services: 'For a Compose file: the names of the services in the target',
    notes: 'For a Compose file: what could not be taken over as it was',
  },
  check: CHECK,
  shrink: {
    plan: 'The [TestPlan](#testplan) of the shrunk run',
    before: 'The size of the original run',
    after: 'The size of the shrunk run',
    runs: 'The number of runs that were tried',
    cutShort: 'True if the budget or the user ended the search',
    kept: 'True if the reproduction that the run had already was kept',
    passesWithoutBug: 'Whether the shrunk run passes without the planted bug',
    answers: 'The hashes of what the databases have answered',
    calls: CALLS,
    stalledThread:
      'For these programs: sentences about the one place whose stalls cause the failure, with its callers, its line of source and the operations that overtook the thread',
    lastStall:
      'If stalls remain, but no such place is confirmed: the same for [the likeliest stall](runs.md#stalled-threads) of the original run',
    hitRate:
      'For these programs: the `hits` among so many `runs` with other seeds. After a confirmed stall, `stalledIn` lists its function and callers. `isUnconfirmed` marks a place that only the test has named',
    file: 'The file of the reproduction',
    run: 'For real processes: the folder of the shrunk run',
    replay: 'The command that repeats it',
    interrupted: INTERRUPTED,
    ...CAUSE,
  },
  inspect: {
    run: RUN,
    source: SOURCE,
    verdict: `${VALID}; \`'none'\` if the run was not judged`,
    exact: 'For unchanged programs in the simulation: whether the failure replays exactly, as a sentence',
    headline: 'The violation in one sentence',
    sentences: 'What clients saw, and why a correct system cannot behave like that',
    checker: 'The checker whose verdict is explained',
    kind: 'The kind of the violation, such as `stale-read`',
    witness: 'The operations that prove the violation',
    tried: 'Orders of these operations that the object could not have served',
    dependencies: 'The dependencies between transactions that contradict each other',
    window: 'The time around the violation',
    around: 'Faults, leader changes and crashes in that time',
    stall: 'If the cluster made no progress: the last state of its `nodes`, and the `cuts` of links',
    standstill: STANDSTILL,
    activity: 'With `--node`, in place of the explanation: [the list of that node](runs.md#the-list-of-a-node)',
    next: 'Commands to go on with',
    missing: 'A sentence for each file of the run that cannot be read',
    affected: 'All operations that the violation affects, if the checker can list them',
    diskLoss: 'The [power failure that fits the violation best](runs.md#what-a-disk-has-lost), in the stored run',
    extent: 'The size, time and place of the violation',
    ...CAUSE,
  },
  debug: { node: 'The node that has stopped', timeNs: 'When it has stopped', port: 'The port for the debugger' },
  diff: {
    a: 'The folder of the first run',
    b: 'The folder of the second run',
    plan: 'The options that differ',
    difference: 'Where the runs begin to differ; null if they do not',
  },
  export: { run: RUN, ...OF_FILE, format: 'The format', file: 'The file that was written' },
  report: { run: RUN, ...OF_FILE, directory: 'For a campaign: its folder', report: 'The file that was written' },
  serve: {
    url: 'The address of the pages, with the token',
    origin: 'The same without the token',
    token: 'The secret that each request needs, as `Authorization: Bearer TOKEN`',
    store: 'The store that is shown',
    port: 'The port on 127.0.0.1',
    report: 'For a campaign: the address of its page, with the token',
  },
  list: {
    targets: 'The targets',
    environments: 'The values of `--env`',
    workloads: 'The values of `--workload`',
    nemeses: 'The values of `--nemesis`',
    checkers: 'The values of `check --checker`',
    models: 'The values of `check --model`',
    bugs: 'The planted bugs',
    claims: 'The claims',
  },
  campaign: CAMPAIGN,
  trends: { campaigns: 'The figures of each stored campaign', remarks: 'What has changed notably' },
  bugs: {
    valid: "`true` if all bugs were found, `false` if one was not, and otherwise `'unknown'`, as after an interruption",
    bugs: 'The result for each planted bug',
    wallMs: WALL,
    seconds: 'With `--blind`: the time for each search',
    seeds: 'With `--blind`: the seeds of the searches',
    shares: 'With `--blind`: the shares of bugs that were found in time',
  },
  verdicts: {
    valid:
      "`true` if all claims are as expected, `false` if one is not, and otherwise `'unknown'`, as after an interruption",
    claims: 'The result for each claim that was tested',
    all: 'The number of claims that were asked for',
    seeds: 'The number of seeds for each claim',
    wallMs: WALL,
  },
  doctor: {
    ok: 'False if something is wrong; the exit code is then 1',
    node: 'The version of Node.js, with `name`, `ok`, and `detail` or `reason`. The checks below have the same form',
    checker: 'Whether the checker works',
    environments: 'Which environments work',
    systems: 'Which real systems are installed',
    databases: 'Which database servers can run in the simulation',
    layer: 'Whether unchanged servers can run in the simulation',
    disassembler: 'Whether their threads can stall at locks and atomic instructions',
    hosts: 'Whether each machine of `--hosts` can be used',
  },
  clean: {
    removed: 'The stored runs that were removed, or without `--runs` what killed runs had left',
    bytes: 'With `--runs`: their size',
    dryRun: 'With `--runs`: true if nothing was really removed',
  },
};

/** Outputs that have the fields of another one. */
const SAME: Fields = {
  'check FILE': 'check',
  'replay FILE': 'replay',
  'campaign merge': 'campaign',
  'maelstrom test': 'test',
};
const WITH_RESULT = new Set(['test', 'replay']);
const TYPES = ['TestResult', 'Verdict', 'Finding', 'Tested', 'TestPlan'];

/** `printed` is the item `--json` of surface.txt. */
export function jsonPage(printed: Item, surface: Item): string {
  const typeNamed = (name: string): Item => surface.at('library').at(`type ${name}`);
  const result = typeNamed('TestResult').sameAs ?? typeNamed('TestResult');
  const seen = new Map<string, Map<string, Item>>(Object.keys(OUTPUTS).map((name) => [name, new Map()]));
  for (const [name, output] of printed.members) {
    const { members } = output.members.get('type Diagnosis') ?? output;
    seen.set(SAME[name] ?? name, new Map([...(seen.get(SAME[name] ?? name) ?? []), ...members]));
  }
  const shown = new Shown();
  const section = (name: string, rows: readonly Row[]): readonly string[] => [
    `## ${name}`,
    WITH_RESULT.has(name) ? 'It prints the fields of a [TestResult](#testresult), and these:' : '',
    shown.table(linkTo(name), ['field', ''], rows),
  ];
  const rowsOf = (type: string) => fieldsOf(typeNamed(type)).map(([name, { about }]) => [code(name), sentence(about)]);
  // A plan repeats most options of `run`.
  shown.table('[the options of `run`](library.md#options-of-run)', [], rowsOf('TestOptions'));
  const sections = [...seen].flatMap(([name, fields]) => {
    const described = OUTPUTS[name] ?? {};
    const others = [...fields.keys()].filter((field) => !(WITH_RESULT.has(name) && result.members.has(field)));
    const rows = [...new Set([...Object.keys(described), ...others])].map((field) => {
      return [code(field), withInnerFields(sentence(described[field]), fields.get(field))];
    });
    return section(name, rows);
  });
  return page(
    'The output of --json',
    'With `--json` a command prints one object on the standard output. Names end with their unit. A field that does not apply is left out or null, and [later versions may add fields](../stability.md). `campaign merge` prints the same as `campaign`, and `maelstrom test` the same as `test`.',
    [...seen.keys(), ...TYPES].map((name) => linkTo(name)).join(', '),
    ...sections,
    ...TYPES.flatMap((name) => section(name, rowsOf(name))),
  );
}

/** Adds the names that the description lacks, unless it links to them. */
function withInnerFields(about: string, item: Item | undefined): string {
  const element = item?.members.get('[]');
  const names = [...((element ?? item)?.members.keys() ?? [])].filter((name) => !about.includes(code(name)));
  if (names.length === 0 || about.includes('](#')) return about;
  return `${about} ${element ? 'Each' : 'It'}${about.includes('`') ? ' also' : ''} has ${codes(names)}.`;
}
