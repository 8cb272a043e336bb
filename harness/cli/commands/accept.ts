/** `harness accept`: puts the file of a bug among the regressions, with the reason why it may fail for now. */

import { join, resolve } from 'node:path';
import { REGRESSIONS, readBugFile, readRegressions, writeBugFile } from '../../campaign/bugs/bug-file.ts';
import { nameOf, systemOf } from '../../campaign/bugs/identity.ts';
import { isSameRace } from '../../campaign/bugs/known-bugs.ts';
import { UserError } from '../../core/errors.ts';
import { stringifyJson } from '../../core/json.ts';
import { printable } from '../../core/wording.ts';
import { labelledPath, paragraph } from '../../report/layout.ts';
import { CONFIG_FLAGS, type Command, OUTPUT_FLAGS } from '../command.ts';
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
    const accepted = values.text('reason')?.trim();
    if (!accepted) throw new UserError('harness accept needs a reason: add --reason with a ticket or a sentence');
    const read = await readBugFile(resolve(cwd, positional), cwd);
    const folder = writableDirectory(resolve(cwd, values.text('regressions') ?? REGRESSIONS));
    const { bugs } = await readRegressions([folder], cwd);
    const inPlace = bugs.find(({ file }) => file === read.file);
    // Only campaigns give names that no other bug has.
    const isUnnamed = inPlace === undefined && read.firstNight === null;
    // Each run that has a race writes another reproduction of it.
    const entries = [{ target: read.target, settings: read.plan.settings }];
    const twin = inPlace ? undefined : bugs.find((bug) => isSameRace(bug, read, entries));
    const system = read.identity.race === undefined ? stringifyJson(read.plan) : systemOf(read.plan, entries);
    const name = twin?.name ?? (isUnnamed ? nameOf(read.plan.target, system, read.identity) : read.name);
    const earlier = inPlace ?? bugs.find((bug) => bug.name === name);
    const file = earlier?.file ?? join(folder, `${name}.json`);
    if (earlier && stringifyJson(earlier.plan.reproduction ?? null) !== stringifyJson(read.plan.reproduction ?? null)) {
      // Among the regressions it would compete with the new file for the same failures.
      const copy = join(folder, `.${name}-${earlier.plan.seed}.json`);
      writeBugFile(copy, { ...earlier, accepted: null });
      session.warn(`this replaces the reproduction in ${file}; the earlier one is now ${copy}, which is not replayed`);
    }
    writeBugFile(file, { ...read, name, accepted });
    session.print(
      paragraph(
        printable(`${name} is accepted. Campaigns still show it, and fail only for other bugs.`),
        session.width,
      ),
    );
    session.print(labelledPath('Commit', file, session));
    session.printJson({ name, accepted, file });
    return 0;
  },
};
