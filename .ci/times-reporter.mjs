/** A reporter of Vitest that writes the seconds of each file beside the JSON report, whose times lack imports and `beforeAll`. */
import { writeFileSync } from 'node:fs';
import path from 'node:path';

export default class TimesReporter {
  #config;

  onInit({ config }) {
    this.#config = config;
  }

  onTestRunEnd(modules) {
    const { root, outputFile } = this.#config;
    const times = modules.map((module) => {
      const { setupDuration, collectDuration, duration } = module.diagnostic();
      return [path.relative(root, module.moduleId), Math.ceil((setupDuration + collectDuration + duration) / 1000)];
    });
    writeFileSync(`${outputFile.json}.times`, JSON.stringify(Object.fromEntries(times)));
  }
}
