/** Starts the longest slow suites first, so that no core idles at the end. In a new clone, Vitest itself knows only their sizes. */
import path from 'node:path';
import { BaseSequencer } from 'vitest/node';
import { readTimes, secondsOf } from '../.ci/times.mjs';

export class LongestFirst extends BaseSequencer {
  async sort(files) {
    const times = readTimes().files;
    const seconds = ({ moduleId }) => secondsOf(times, path.relative(this.ctx.config.root, moduleId));
    const sorted = await super.sort(files);
    // A shared worker ends if the next file belongs to another project.
    const projects = sorted.map(({ project }) => project);
    return sorted.sort((a, b) => projects.indexOf(a.project) - projects.indexOf(b.project) || seconds(b) - seconds(a));
  }
}
