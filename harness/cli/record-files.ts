/** Reads files record by record, for `--mapping`, `--join` and `--skeleton`. */
import { resolve } from 'node:path';
import { JoinedHistory } from '../../histories/codecs/mapping/joined-history.ts';
import { joinedName } from '../../histories/codecs/mapping/joined-lines.ts';
import { type LoadedMapping, MappedHistory } from '../../histories/codecs/mapping/mapped-history.ts';
import { Skeleton } from '../../histories/codecs/mapping/skeleton.ts';
import type { FilesDecoder, TextSink } from '../../histories/codecs/pieces.ts';
import { type Columns, isHeader } from '../../histories/codecs/tables/columns.ts';
import { pushText } from '../../histories/runs/history-file.ts';
import { UserError } from '../core/errors.ts';
import { choicesOf, columnsOf, moduleFilesOf } from './check-flags.ts';
import type { Session } from './command.ts';
import type { Values } from './config.ts';
import { type HistorySource, readWithProgress } from './history-source.ts';
import { withModules } from './own-modules.ts';

interface Reading {
  readonly mapping: LoadedMapping | undefined;
  readonly columns: Columns | undefined;
  readonly model: string | undefined;
}

export async function openRecords(
  paths: readonly string[],
  { mapping, columns, model }: Reading,
  session: Session,
): Promise<HistorySource> {
  const decoder: FilesDecoder = mapping
    ? new MappedHistory(mapping)
    : new JoinedHistory({ ...(columns && { columns }), ...(model && { model }) });
  await readAll(paths, (name) => decoder.open(name), session);
  const decoded = decoder.end();
  return {
    kind: 'file',
    name: joinedName(paths.map(nameOf)),
    ...decoded,
    model: decoded.model,
    isNilSeen: decoded.facts?.isNilSeen === true,
  };
}

export async function skeletonOf(paths: readonly string[], values: Values, session: Session): Promise<string> {
  const [columns, model] = [columnsOf(values), moduleFilesOf(values)?.model];
  // The file of --mapping may be the one that is being written.
  const { choices } = await withModules(choicesOf(values, session.warn), { model, mapping: undefined }, session.io.cwd);
  const textWith = async (header: readonly string[] | undefined): Promise<string> => {
    const skeleton = new Skeleton(header);
    await readAll(paths, (name) => skeleton.open(name, session.warn), session);
    return skeleton.text(choices.ownModel?.fs);
  };
  return await textWith(isHeader(columns) ? columns : undefined).catch(async (error: unknown) => {
    if (!(error instanceof UserError) || paths.includes('-')) throw error;
    const text = await textWith(['line']);
    session.warn(`the skeleton reads whole lines, because of ${error.message}`);
    return text;
  });
}

const nameOf = (path: string): string => (path === '-' ? 'stdin' : path);

async function readAll(paths: readonly string[], open: (name: string) => TextSink, session: Session): Promise<void> {
  const seen = new Set<string>();
  for (const path of paths) {
    if (seen.size === seen.add(resolve(path)).size)
      throw new UserError(`${path} is named twice: name each file of a history once`);
    const sink = open(nameOf(path));
    const warnings = await readWithProgress(path === '-' ? undefined : path, session, (pieces) =>
      pushText(pieces, nameOf(path), sink),
    );
    for (const warning of warnings) session.warn(warning);
    sink.end();
  }
}
