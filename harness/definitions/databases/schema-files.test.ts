import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, relative } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { sqlFilesAt, withoutUndoing } from './schema-files.ts';

test.each([
  ['golang-migrate', '2_b.up.sql 10_c.up.sql', '2_b.down.sql 10_c.down.sql'],
  ['Prisma', '2024_a/migration.sql 2025_b/migration.sql', 'migration_lock.toml'],
  ['Diesel', '1_a/up.sql', '1_a/down.sql'],
  ['Flyway', 'V1__a.sql V1.1__b.sql V2__c.sql V10__d.sql R__views.sql', 'U2__c.sql'],
  ['Postgrator', '001.do.a.sql', '001.undo.a.sql'],
  ['Drizzle', '0000_a.sql 0001_thumbs_down.sql', 'meta/_journal.json'],
])('a folder of %s', (_tool, applied, others) => {
  const folder = mkdtempSync(join(tmpdir(), 'harness-schema-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  for (const name of `${applied} ${others}`.split(' ')) {
    mkdirSync(dirname(join(folder, name)), { recursive: true });
    writeFileSync(join(folder, name), '');
  }
  expect(sqlFilesAt(folder).map((path) => relative(folder, path))).toEqual(applied.split(' '));
});

test.each([
  ['-- migrate:up transaction:false\r\na\r\n-- migrate:down\r\nb', '-- migrate:up transaction:false\r\na\r\n\n'],
  ['-- +goose Down\nb\n-- +goose Up\na', '\n\n-- +goose Up\na'],
  ['-- Up Migration\na\n-- Down Migration\nb', '-- Up Migration\na\n\n'],
  ['a\n-- down migration\nb', 'a\n-- down migration\nb'],
])('what runs of %j', (text, expected) => {
  expect(withoutUndoing(text)).toBe(expected);
});
