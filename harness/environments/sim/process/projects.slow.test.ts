/** The real Node.js, npm, tsx and pino give the results that projects-simulated.slow.test.ts expects of the simulation. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { projects, runProject } from '../../../testing/sim/process/projects.ts';

test.each(Object.entries(projects))('%s', async (_name, project) => {
  const folder = mkdtempSync(join(tmpdir(), 'harness project '));
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }));
  expect(await runProject(folder, project, 'local')).toEqual({ valid: true, seen: project.seen });
});
