/** `harness accept`: puts the file of a bug among the regressions, with the reason why it may fail for now. */

import { join, resolve } from 'node:path';
import { acceptanceOf, statedBy } from '../../campaign/bugs/accepting.ts';
import {
  type BugFile,
  freeFile,
  REGRESSIONS,
  readBugFile,
  readRegressions,
  writeBugFile,
} from '../../campaign/bugs/bug-file.ts';
import { conditionText, type Named, namedOf, partTexts } from '../../campaign/bugs/condition.ts';
import { isOneLine } from '../../campaign/bugs/read-condition.ts';
import { UserError } from '../../core/errors.ts';
import { stringifyJson } from '../../core/json.ts';
import { joinNames, printable } from '../../core/wording.ts';
import { repeatsOnlyBySeed, type TestPlan } from '../../plan/plan.ts';
import type { Failure } from '../../plan/reproduction/reproduction.ts';
import { coversText, present } from '../../report/campaign/bug-text.ts';
import { labelled, labelledPath, paragraph } from '../../report/layout.ts';
import { isSameSymptom, symptomOf, TOLERANCES } from '../../runner/bug/symptom.ts';
import { CONFIG_FLAGS, type Command, OUTPUT_FLAGS } from '../command.ts';
import type { Values } from '../config.ts';
import { writableDirectory } from '../output-file.ts';

export const accept: Command = {
  name: 'accept',
  summary: 'Accept a known bug, so that campaigns show it and fail only for other bugs',
  positional: {
    name: 'file',
    describe: 'The file that a campaign has written for the bug, or any other reproduction',
    ifMissing: 'harness accept needs the file of a bug: the summary of a campaign prints the whole command',
  },
  flags: {
    reason: {
      group: 'Acceptance:',
      describe: 'Why the bug may stay for now, such as its ticket',
      isConfigurable: false,
    },
    reached: {
      group: 'Acceptance:',
      describe: 'Cover only runs that have reached this situation, which your code reports where the mistake acts',
      isConfigurable: false,
    },
    log: {
      group: 'Acceptance:',
      describe: 'Cover only runs in which a node has logged a line with this text',
      isConfigurable: false,
    },
    regressions: {
      group: 'Acceptance:',
      describe: 'Folder with the files of known bugs',
      fallback: `./${REGRESSIONS}`,
    },
    ...CONFIG_FLAGS,
    ...OUTPUT_FLAGS,
  },
  examples: [['store/latest/reproduction.json --reason TICKET-12', 'Accept the failure of the newest run']],
  async run({ positional = '', values }, session) {
    const { cwd } = session.io;
    const read = await readBugFile(resolve(cwd, positional), cwd);
    const accepted = values.text('reason')?.trim() ?? read.accepted;
    if (!accepted) throw new UserError('harness accept needs a reason: add --reason with a ticket or a sentence');
    const marks = { reached: markOf(values, 'reached'), log: markOf(values, 'log') };
    const folder = writableDirectory(resolve(cwd, values.text('regressions') ?? REGRESSIONS));
    const { bugs } = await readRegressions([folder], cwd);
    const also = read.when === undefined ? await brokenBy(read, session.io.interrupted) : [];
    const { bug, earlier } = acceptanceOf(read, bugs, { reason: accepted, also, ...marks });
    const { name, when } = bug;
    const file = earlier?.file ?? freeFile(folder, name);
    if (earlier && runOf(earlier.plan) !== runOf(bug.plan)) {
      // Among the regressions it would compete with the new file for the same failures.
      const copy = join(folder, `.${name}-${earlier.plan.seed}.json`);
      writeBugFile(copy, { ...earlier, accepted: null });
      session.warn(`this replaces the reproduction in ${file}; the earlier one is now ${copy}, which is not replayed`);
    }
    writeBugFile(file, bug);
    const dropped = earlier?.accepted
      ? partTexts(statedBy(earlier)).filter((part) => !partTexts(when).includes(part))
      : [];
    const rows = present([
      ['Covers', coversText(conditionText(when))],
      [
        'Narrow',
        when.reached.length + when.log.length === 0 && 'If you know the cause, add --reached SITUATION or --log TEXT.',
      ],
      ['Widened', dropped.length > 0 && `It no longer needs ${joinNames(dropped)}.`],
    ]);
    session.print(
      [
        paragraph(
          printable(`${name} is accepted. Campaigns still show it, and fail only for other bugs.`),
          session.width,
        ),
        ...rows.map(([label, text]) => labelled(label, printable(text), session)),
        labelledPath('Commit', file, session),
      ].join('\n'),
    );
    session.printJson({ name, accepted: bug.accepted, when: { ...when }, file });
    return 0;
  },
};

/** A campaign writes these into the condition that it proposes. Any other file has to run once. */
async function brokenBy({ plan, failure }: BugFile, signal: AbortSignal): Promise<readonly Named[]> {
  if (failure.race !== undefined) return [];
  const { violationsOf } = await import('../../campaign/bugs/examine.ts');
  const all = await violationsOf(plan, { signal }).catch((error) =>
    error instanceof UserError ? [] : Promise.reject(error),
  );
  const isOwn = (one: Failure): boolean => isSameSymptom(failure, one, TOLERANCES.sameCode);
  // Without its own failure, the run is that of other code.
  return all.some(isOwn) ? all.filter((one) => !isOwn(one)).map((one) => namedOf(symptomOf(one))) : [];
}

const runOf = (plan: TestPlan): string =>
  stringifyJson(plan.reproduction ?? (repeatsOnlyBySeed(plan) ? plan.seed : null));

function markOf(values: Values, flag: string): readonly string[] {
  const text = values.text(flag);
  if (text === undefined) return [];
  if (!isOneLine(text)) throw new UserError(`--${flag} needs a text of one line, such as 'ticket 412'`);
  return [text];
}
