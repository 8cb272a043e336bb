/**
 * All sentences about what a disk has lost, for the terminal, the pages and JSON. They state only what the record of a
 * power failure shows. disk-loss.ts chooses the record.
 */
import { at } from '../../../checkers/violation.ts';
import type { DiskCall, DiskRecord, FileRecord, LostChange } from '../../../histories/disk-record.ts';
import { hideSecrets } from '../../core/secrets.ts';
import { count, joinNames, number, printable } from '../../core/wording.ts';

export interface FileCall {
  readonly file: FileRecord;
  readonly call: DiskCall;
}

/** What matters in the record of one disk. */
export interface Damage {
  /** The file whose loss is told. */
  readonly file: FileRecord | undefined;
  /** A change that came after its loss, and is on the disk. */
  readonly overtaker: FileCall | undefined;
  /** A change that is on the disk, and is worth telling by itself. */
  readonly survivor: FileCall | undefined;
}

export interface Choice {
  readonly timeNs: number;
  readonly crashes: number;
  readonly cutsPower: boolean;
  /** The only node has crashed between a confirmed value and the wrong answer, and has lost more than a correct one may. */
  readonly isBetween: boolean;
  /** No crash has lost anything from before the confirmed value, or has changed an order. */
  readonly isHarmless: boolean;
  /** The other nodes that lost something in the same power failure. */
  readonly others: readonly string[];
}

const MAX_LOSSES = 3;
const LONGEST_NAME = 60;

/** A name is a user's text: it can be long, and have line breaks or colour codes. */
function fileText(path: string): string {
  const letters = [...hideSecrets(path)];
  const name = `${letters.length > LONGEST_NAME ? '...' : ''}${letters.slice(-LONGEST_NAME).join('')}`;
  return /^\d+$/.test(name) ? `file ${name}` : printable(/^$|\s/.test(name) ? JSON.stringify(name) : name);
}

function changeText({ call, file, to, times }: LostChange): string {
  if (call === 'write') return `${count(times, 'writes')} to ${fileText(file)}`;
  const what = times === 1 ? `the ${call}` : count(times, `${call}s`);
  return `${what} of ${fileText(file)}${to === undefined ? '' : ` to ${fileText(to)}`}`;
}

/** For a step: `n1 loses the rename of log.tmp to log and 2 writes to log.tmp`. `total` counts all lost changes. */
export function lossClause(node: string, lost: readonly LostChange[], total: number): string {
  const shown = lost.slice(0, MAX_LOSSES);
  const texts = shown.map(changeText);
  const rest = shown.reduce((sum, { times }) => sum - times, total);
  if (rest > 0) texts.push(count(rest, texts.length > 0 ? 'more changes' : 'writes'));
  return `${node} loses ${joinNames(texts)}`;
}

/** Without an article: `write to head at byte 0`. */
function callText({ file: { path }, call: { call, file = path, to, position = 0 } }: FileCall): string {
  if (call === 'write') return `write to ${fileText(file)} at byte ${number(position)}`;
  if (call === 'truncation') return `truncation of ${fileText(file)} to ${count(position, 'bytes')}`;
  return `${call} of ${fileText(file)}${to === undefined ? '' : ` to ${fileText(to)}`}`;
}

export function diskSentences(record: DiskRecord, damage: Damage, choice: Choice): readonly string[] {
  const { file, overtaker, survivor } = damage;
  const start = `In the ${choice.cutsPower ? 'power failure' : 'kill'} at ${at(choice.timeNs)}, ${printable(record.node)}`;
  const kept = survivor && `keeps the ${survivor.call.fate === 'kept' ? 'unsynced ' : ''}${callText(survivor)}`;
  const lost = file ? `loses ${lossText(file, overtaker)}` : 'loses no write';
  return [
    `${start} ${kept ? `${kept}, and ${lost}` : lost}.`,
    ...ext4Sentences(file ? [file] : []),
    choice.isHarmless && 'A correct program can lose such a change, too: check how the recovery treats it.',
    othersText(record, file, choice),
    choiceText(choice),
  ].filter((text) => typeof text === 'string');
}

/** Empty unless ext4 would have avoided a loss in one of these files. */
export function ext4Sentences(files: readonly FileRecord[]): readonly string[] {
  const offer = 'If your machines use ext4, put fileSystem: ext4 into the target.';
  if (files.some((file) => file.ext4KeepsName))
    return ['POSIX allows this loss, but ext4 would have kept the name.', offer];
  if (!files.some((file) => file.ext4KeepsData)) return [];
  return ['POSIX allows this order, but ext4 avoids it by default (auto_da_alloc).', offer];
}

export const killSentences = (timeNs: number, cue: string): readonly string[] => [
  `The kill at ${at(timeNs)} comes ${printable(hideSecrets(cue))}.`,
  'The cause may lie elsewhere. Check whether the recovery can finish or undo a change that ends there.',
];

function lossText(file: FileRecord, overtaker: FileCall | undefined): string {
  const later = overtaker && `the later ${callText(overtaker)} reached the disk`;
  const name = file.lost.findLast(({ call }) => call === 'rename') ?? file.lost.find(({ call }) => call !== 'write');
  if (name !== undefined) return `${changeText(name)}; its directory was not synced${later ? ` before ${later}` : ''}`;
  const calls = file.calls.filter(({ fate }) => fate === 'lost');
  const [first, times] = [calls[0], file.lost[0]?.times ?? 0];
  const writes = calls.filter(({ call }) => call === 'write');
  // Opening a new file with O_TRUNC counts as a write, which its author would not recognize.
  const [only, second] = calls.length === times ? (writes.length > 0 ? writes : calls) : [];
  const path = first?.file ?? file.path;
  const whole =
    only && !second ? `the ${callText({ file, call: only })}` : changeText({ call: 'write', file: path, times });
  const what = file.isTorn ? `${whole}${times > 1 ? ', at least one' : ''} only in part (a torn write)` : whole;
  if (file.hasDroppedWrites) return `${what}; a sync of that file had failed, and no later sync stores what it dropped`;
  const last = calls.at(-1);
  if (last && file.calls.some(({ call, order }) => call === 'sync' && order > last.order))
    return `${what}; the last sync of that file began too early, or was for another range`;
  return later ? `${what}; ${later} before ${fileText(path)} was synced` : `${what}; the file was not yet synced`;
}

function othersText({ files, moreFiles = 0 }: DiskRecord, told: FileRecord | undefined, { others }: Choice) {
  const rest = files.filter((file) => file !== told && file.lost.length > 0);
  const named = rest.filter(({ isLikeTextLog }) => !isLikeTextLog || told?.isLikeTextLog).slice(0, MAX_LOSSES - 1);
  const more = rest.length - named.length + moreFiles;
  const paths = [...named.map(({ path }) => fileText(path)), ...(more > 0 ? [count(more, 'more files')] : [])];
  const places = [
    ...(paths.length > 0 ? [`in ${joinNames(paths)}`] : []),
    ...(others.length > 0 ? [`on ${joinNames(others.map(printable))}`] : []),
  ];
  return places.length > 0 && `Changes are also lost ${places.join(', and ')}.`;
}

function choiceText({ crashes, isBetween }: Choice): string | undefined {
  if (crashes > 1)
    return `Of ${number(crashes)} crashes before the violation, this is the likeliest cause, but that is a guess.`;
  return isBetween ? undefined : 'The cause may lie elsewhere.';
}
