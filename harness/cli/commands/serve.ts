/** `harness serve`: serves a web page with the runs of a store on this machine, until Ctrl-C. */

import { basename } from 'node:path';
import { UserError } from '../../core/errors.ts';
import { withPackages } from '../../core/optional-package.ts';
import { HARNESS, shellWord } from '../../core/wording.ts';
import { findTarget } from '../../definitions/loading/loaded.ts';
import { findCampaign, storeOfCampaign } from '../../report/campaign/folder.ts';
import { labelledPath, paragraph } from '../../report/layout.ts';
import { campaignAddress } from '../../serve/api.ts';
import { campaignDirectory } from '../../serve/run-place.ts';
import type { Command, Session } from '../command.ts';
import { CONFIG_FLAGS, OUTPUT_FLAGS, STORE_FLAG } from '../command.ts';
import { EXIT } from '../io.ts';
import { storeOf } from '../output-file.ts';

const DEFAULT_PORT = 7357;
const HIGHEST_PORT = 65_535;

export const serve: Command = {
  name: 'serve',
  summary: 'Serve a local web page to view and compare stored runs, and to start new ones',
  positional: {
    name: 'campaign',
    describe: 'Folder or name of a campaign: serves its store, and prints the address of its report',
  },
  flags: {
    target: {
      group: 'New runs:',
      describe: 'Target file that the page may also start, in addition to the built-in targets',
      isConfigurable: false,
    },
    port: { group: 'Output:', describe: 'Port on 127.0.0.1; 0 chooses a free one', fallback: DEFAULT_PORT },
    ...CONFIG_FLAGS,
    ...STORE_FLAG,
    ...OUTPUT_FLAGS,
  },
  examples: [
    ['', 'Show the runs in ./store at http://127.0.0.1:7357'],
    ['--store nightly --port 0', 'Show another store, on any free port'],
  ],
  async run({ positional, values }, session) {
    const port = values.wholeNumber('port', { low: 0, high: HIGHEST_PORT }) ?? DEFAULT_PORT;
    const campaign = positional === undefined ? undefined : await servedCampaign(positional, storeOf(values));
    // Imported here, because only this command needs a web server.
    const [server, { createStarter, thisProgram }] = await Promise.all([
      withPackages('pages in a browser', ['hono', '@hono/node-server'], () => import('../../serve/server.ts')),
      import('../starting.ts'),
    ]);
    const targetFile = values.text('target');
    if (targetFile !== undefined) await findTarget(targetFile, session.io.cwd);
    const starter = (store: string) => createStarter(store, thisProgram(), targetFile);
    const running = await server.serve({ store: campaign?.store ?? storeOf(values), port, starter, targetFile });
    const { origin, token, store } = running;
    const url = `${origin}/${token}/`;
    announce({ url, store }, session);
    const report = campaign && `${origin}/${token}${campaign.address}`;
    if (report !== undefined) session.print(`\nThe report of the campaign:\n\n  ${report}`);
    session.printJson({ url, origin, token, store, port: running.port, ...(report && { report }) });
    try {
      await aborted(session.io.interrupted);
    } finally {
      await running.close();
    }
    return EXIT.valid;
  },
};

async function servedCampaign(
  reference: string,
  named: string,
): Promise<{ readonly store: string; readonly address: string }> {
  const directory = findCampaign(reference, named);
  if (directory === undefined) {
    throw new UserError(`${reference} is not a campaign: name a folder in ${named}/campaigns, or a store with --store`);
  }
  const { openCampaign } = await import('../../report/campaign/stored.ts');
  // Refuses a missing or damaged summary before the server starts.
  openCampaign(directory);
  const [store, name] = [storeOfCampaign(directory), basename(directory)];
  if (campaignDirectory(store, name) === directory) return { store, address: campaignAddress(name) };
  throw new UserError(
    `${reference} is a link or is not in a store: write its page with ${HARNESS} report ${shellWord(directory)}`,
  );
}

function announce({ url, store }: { readonly url: string; readonly store: string }, session: Session): void {
  session.print(labelledPath('Store', store, session));
  // On a separate line and never wrapped, so that a terminal can open the link.
  session.print(`\n  ${url}\n`);
  const remark = 'The token in this address lets a user of this machine read and start runs. Press Ctrl-C to stop.';
  session.print(`${paragraph(remark, session.width)}`);
}

function aborted(signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
