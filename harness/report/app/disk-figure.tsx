/** Draws the last calls of each file before a power failure: a column for each file, and time from top to bottom. */
import type { DiskCall, DiskLoss } from '../../../histories/disk-record.ts';
import { duration, printable } from '../../core/wording.ts';
import { count, instant, number } from './words.ts';

const MARKS = { lost: '✕ lost', kept: 'kept without a sync', durable: undefined } as const;
const VERBS: { readonly [call in DiskCall['call']]?: string } = { creation: 'create', removal: 'remove' };

export function DiskFigure({ loss }: { readonly loss: DiskLoss | undefined }) {
  if (loss === undefined || loss.files.length === 0) return null;
  const { node, files, timeNs } = loss;
  const rows = files
    .flatMap(({ path, calls }) => calls.map((call) => ({ path, call })))
    .sort((a, b) => a.call.order - b.call.order);
  return (
    <figure class="disk">
      <table>
        <caption>The last calls of each file on {node}</caption>
        <thead>
          <tr>
            <th scope="col">time before</th>
            {files.map(({ path }) => (
              <th key={path} scope="col">
                {path === './' ? 'data directory' : <code>{printable(path)}</code>}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map(({ path, call }, at) => {
            const skipped = call.order - (rows[at - 1]?.call.order ?? call.order) - 1;
            return (
              <tr key={call.order} class={skipped > 0 ? 'after-gap' : undefined}>
                <td class="muted">{duration(call.ageMs)}</td>
                {files.map((file) => (
                  <td key={file.path}>{file.path === path && <Call call={call} />}</td>
                ))}
              </tr>
            );
          })}
        </tbody>
        <tfoot>
          <tr>
            <td colSpan={files.length + 1}>
              <strong>Crash at {instant(timeNs)}.</strong>{' '}
              <span class="muted">
                A lost write may be there in part. A dashed line stands for calls that are left out.
              </span>
            </td>
          </tr>
        </tfoot>
      </table>
    </figure>
  );
}

function Call({ call }: { readonly call: DiskCall }) {
  const mark = call.fate && MARKS[call.fate];
  return (
    <span class="call" data-kind={call.fate ?? call.call}>
      {printable(labelOf(call))} {mark && <strong>{mark}</strong>}
    </span>
  );
}

function labelOf({ call, file, to, position, bytes = 0 }: DiskCall): string {
  const name = file === undefined ? '' : ` ${file}`;
  if (call === 'truncation') return `truncate${name} to ${count(position ?? 0, 'bytes')}`;
  const range = position === undefined ? '' : `${name && ','} ${count(bytes, 'bytes')} at ${number(position)}`;
  return `${VERBS[call] ?? call}${name}${to === undefined ? '' : ` to ${to}`}${range}`;
}
