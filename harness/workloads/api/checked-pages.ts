/**
 * Finds the requests whose page after a redirect a rule checks. With such a rule the user has said what a success looks
 * like, which counts where the harness cannot watch a database.
 */
import type { Op } from '../../../histories/op.ts';
import type { RuleContext } from '../../../targets/api-definition.ts';
import { evaluate, type NamedRule, type Scene } from './evaluation.ts';
import { kindOfPage, onlyPages, pathIn, pathOfRead } from './pages.ts';
import { FieldWatch } from './rule-fields.ts';
import { patternsOf } from './rule-lookups.ts';

/**
 * The function of the rule reads the body of the request. Or it reads the request's successes and the page, which it fetches
 * or takes from a GET. It does not count if it misses a field, as it would in a login page. A text has no fields, so there
 * the rule must hold.
 */
export async function pagesCheckedBy(
  rule: NamedRule,
  scene: Scene,
  history: readonly Op[],
): Promise<readonly string[]> {
  const pages = typeof rule.never === 'string' ? [] : [...onlyPages(history)];
  if (pages.length === 0) return [];
  const fields = new FieldWatch(scene.requests, patternsOf(scene.requests));
  const never = (context: RuleContext) => (rule.never as (context: RuleContext) => unknown)(fields.around(context));
  const result = await evaluate({ ...rule, never }, scene);
  if ('problem' in result || fields.clauses().length > 0) return [];
  const paths = [
    ...(result.asked ?? []).flatMap(({ question }) => (question.kind === 'get' ? question.path : [])),
    ...scene.shapes.flatMap((shape) => (fields.readBodies.has(shape.name) && pathOfRead(shape)) || []),
  ].map((path) => pathIn(kindOfPage(path)));
  const isRead = (name: string): boolean =>
    fields.readBodies.has(name) &&
    (result.count === 0 || scene.requests.some((one) => one.name === name && typeof one.body === 'object'));
  return pages
    .filter(([name, page]) => isRead(name) || (fields.readSuccesses.has(name) && paths.includes(pathIn(page))))
    .map(([name]) => name);
}
