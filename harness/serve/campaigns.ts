/** The pages of the campaigns in a store. They are made for each request, because their links differ from those on disk. */
import { basename } from 'node:path';
import { reportFile } from '../../histories/index.ts';
import { campaignHtml } from '../report/campaign/page.ts';
import { openCampaign } from '../report/campaign/stored.ts';
import { type Campaign, campaignAddress, runPath } from './api.ts';
import { campaignDirectory, refAt, regressionOf, runDirectory } from './run-place.ts';

/** Undefined if the store has no such folder. */
export function campaignPage(store: string, folder: string): string | undefined {
  const directory = campaignDirectory(store, folder);
  if (directory === undefined) return undefined;
  return campaignHtml(openCampaign(directory).report, {
    report(run) {
      const ref = refAt(run);
      return runDirectory(store, ref) === undefined ? null : `../../runs/${runPath(ref)}/${reportFile}`;
    },
    regression(path) {
      const file = basename(path);
      return regressionOf(directory, file) === undefined ? null : `regressions/${encodeURIComponent(file)}`;
    },
  });
}

/** Adds the addresses of their pages. If several campaigns had one name, the folder belongs to the last one. */
export function withPages(store: string, campaigns: readonly Campaign[]): readonly Campaign[] {
  const folders = campaigns.map(({ id, name }) => {
    const [, shard] = id.split('/');
    const names = shard === '1of1' ? [`${name}-merged`, name] : [`${name}-${shard}`];
    return names.find((folder) => campaignDirectory(store, folder) !== undefined);
  });
  return campaigns.map((campaign, at) => {
    const folder = folders[at];
    return folder === undefined || folders.lastIndexOf(folder) !== at
      ? campaign
      : { ...campaign, report: campaignAddress(folder) };
  });
}
