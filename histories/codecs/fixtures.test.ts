import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { describe, expect, it } from 'vitest';
import { UserError } from '../../harness/core/errors.ts';
import type { Operation } from '../op.ts';
import { operationsOf } from '../operations.ts';
import { bad, good } from '../testing/expected.ts';
import { decodeHistory } from './index.ts';

const folder = fileURLToPath(new URL('../fixtures/', import.meta.url));
const read = (kind: 'good' | 'bad', file: string): string => readFileSync(`${folder}${kind}/${file}`, 'utf8');

function write(operation: Operation): string {
  const { process, f, input, call } = operation;
  const output = operation.outcome === 'ok' ? JSON.stringify(operation.output) : '?';
  const because = operation.error === undefined ? '' : ` (${operation.error})`;
  return `${process} ${f} ${JSON.stringify(input)} -> ${output} [${call}, ${operation.return}]${because}`;
}

describe('fixtures', () => {
  it('have an expected result for each file', () => {
    expect(readdirSync(`${folder}good`).sort()).toEqual(Object.keys(good).sort());
    expect(readdirSync(`${folder}bad`).sort()).toEqual(Object.keys(bad).sort());
  });

  it.each(Object.entries(good))('decode: %s', (file, { format, model, operations, warnings = [] }) => {
    const decoded = decodeHistory(read('good', file), file);
    expect({ ...decoded, history: operationsOf(decoded.history).map(write) }).toMatchObject({
      format,
      model,
      history: operations,
      warnings,
    });
  });

  it.each(Object.entries(bad))('refuse: %s', (file, message) => {
    expect(() => decodeHistory(read('bad', file), file)).toThrow(new UserError(`${file}${message}`));
  });

  it.each(Object.keys(good))('are judged or refused with a missing or a misplaced line: %s', (file) => {
    const lines = read('good', file).split('\n').slice(0, 40);
    for (const [at, line] of lines.entries()) {
      const others = lines.toSpliced(at, 1);
      for (const damaged of [others, [...others, line], [line, ...others]]) {
        try {
          decodeHistory(damaged.join('\n'), file);
        } catch (error) {
          expect(error).toBeInstanceOf(UserError);
        }
      }
    }
  });

  it('use the requested format', () => {
    const text = read('good', 'kv.txt');
    expect(decodeHistory(text, 'kv.txt', { format: 'edn' }).history).toEqual(decodeHistory(text, 'kv.txt').history);
    expect(() => decodeHistory(text, 'kv.txt', { format: 'jsonl' })).toThrow(
      'kv.txt:1: expected one event as a JSON object',
    );
    const register = read('good', 'vector.edn');
    expect(() => decodeHistory(register, 'v.edn', { format: 'porcupine-kv' })).toThrow(
      'v.edn:1: expected :f to be one of get, put, append, delete, cas, got write; say what the file means with --mapping (harness check FILE --skeleton prints one to fill in)',
    );
  });

  it('keep the events of the nemesis', () => {
    const { history } = decodeHistory(read('good', 'nemesis.edn'), 'nemesis.edn');
    expect(history.filter(({ process }) => process === 'nemesis')).toMatchObject([
      { type: 'info', f: 'start', value: null },
      { type: 'info', f: 'start', value: ['isolated', { n1: ['n2', 'n3'] }] },
    ]);
  });

  // With a pattern that backtracks, this would take hours and the test would time out.
  it('are detected quickly, even for text that is slow to match', () => {
    expect(() => decodeHistory(`${';'.repeat(500_000)}\n${', '.repeat(500_000)}x`, 'x')).toThrow(UserError);
  });
});
