/**
 * `harness report`: writes the HTML report of a stored run or campaign. Each writes its report when it ends. This command is
 * for history files, runs that were killed, runs without a current page, and copies in another place.
 */
import { resolve } from 'node:path';
import { openRun, reportFile } from '../../../histories/index.ts';
import { storyOfFile } from '../../explain/file-story.ts';
import { findCampaign } from '../../report/campaign/folder.ts';
import { fileHtml } from '../../report/html/file.ts';
import { reportHtml, writeReport } from '../../report/html/index.ts';
import { labelledPath, paragraph, verdictWord } from '../../report/layout.ts';
import type { Command } from '../command.ts';
import { CONFIG_FLAGS, OUTPUT_FLAGS, STORE_FLAG } from '../command.ts';
import { assertWritable, storeOf, temporaryOutput, writeOutput } from '../output-file.ts';
import { FILE_FLAGS, judgeIfFile, referencesOf, refuseFlagsForCampaign } from '../shown-history.ts';

export const report: Command = {
  name: 'report',
  summary: 'Write the report of a run, campaign or history file: one HTML file that opens without a server',
  positional: {
    name: 'run',
    isList: true,
    describe:
      'Run directory, its path in the store, or "latest" (the default); a campaign; or a history that harness check reads',
  },
  flags: {
    out: {
      group: 'Report:',
      describe:
        'File to write; default: report.html in the directory of the run or campaign, or in a temporary one for a history file',
      isConfigurable: false,
    },
    ...FILE_FLAGS,
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['', 'Write the report of the newest run'],
    ['latest --out failure.html', 'Write a copy to send to a colleague'],
    ['history.edn --out history.html', 'Draw the timeline of a history that was recorded elsewhere'],
  ],
  async run(input, session) {
    const references = referencesOf(input);
    const [[positional], { values }] = [references, input];
    const out = values.text('out');
    if (out !== undefined) assertWritable(resolve(session.io.cwd, out), '--out');
    const directory = findCampaign(positional, storeOf(values));
    if (directory !== undefined) {
      refuseFlagsForCampaign(positional, values);
      const { openCampaign } = await import('../../report/campaign/stored.ts');
      const { campaignHtml, linksFrom, writeCampaignPage } = await import('../../report/campaign/page.ts');
      const page = out === undefined ? writeCampaignPage(directory) : resolve(session.io.cwd, out);
      if (out !== undefined)
        writeOutput(page, campaignHtml(openCampaign(directory).report, linksFrom(page, directory)), '--out');
      session.print(labelledPath('Report', page, session));
      session.printJson({ directory, report: page });
      return 0;
    }
    const file = await judgeIfFile(references, values, session);
    if (file !== undefined) {
      const page = out === undefined ? temporaryOutput(reportFile, '--out') : resolve(session.io.cwd, out);
      const story = storyOfFile(file);
      writeOutput(page, fileHtml(file, story), '--out');
      session.print(paragraph(`${verdictWord(file.valid, session.style)}  ${story.headline}`, session.width));
      session.print(labelledPath('Report', page, session));
      session.printJson({ source: file.name, valid: file.valid, report: page });
      return 0;
    }
    const run = openRun(positional, storeOf(values), { isAnyVersion: true });
    const path = out === undefined ? writeReport(run) : resolve(session.io.cwd, out);
    if (out !== undefined) writeOutput(path, reportHtml(run), '--out');
    session.print(labelledPath('Report', path, session));
    session.printJson({ run: run.path, report: path });
    return 0;
  },
};
