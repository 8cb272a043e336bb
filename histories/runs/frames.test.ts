import { expect, test } from 'vitest';
import { frameText, ownFrames } from './frames.ts';
import type { Frame } from './stalls.ts';

const frame = (name: string, file?: string): Frame => ({
  program: 'server',
  address: '0x10',
  function: name,
  ...(file && { file, line: 7 }),
});

test.each([
  [
    'Go',
    [
      frame('_.goready.func1', '/usr/local/go/src/runtime/proc.go'),
      frame('internal/sync.(*Mutex).Lock', '/usr/local/go/src/internal/sync/mutex.go'),
      frame('sync.(*Mutex).Lock', '/usr/local/go/src/sync/mutex.go'),
      frame('example.org/kv/store.(*Table).Get', '/app/store/table.go'),
    ],
    'store.(*Table).Get (table.go:7)',
  ],
  [
    'Rust',
    [
      frame('atomic_sub<u32>', '/rustc/0a1b/library/core/src/sync/atomic.rs'),
      frame('insert', '/rust/deps/hashbrown-0.16.0/src/map.rs'),
      frame('kv::Store::put::h0123456789abcdef', '/app/src/main.rs'),
    ],
    'kv::Store::put (main.rs:7)',
  ],
  ['Rust without lines', [frame('<std::sync::Mutex<T>>::lock'), frame('kv::put')], 'kv::put'],
  [
    'C++',
    [frame('__gthread_mutex_lock', '/opt/gcc/include/c++/16/bits/gthr-default.h'), frame('put()', '/app/kv.cc')],
    'put() (kv.cc:7)',
  ],
  ['C', [{ ...frame('write'), program: 'libc.so.6' }, frame('put.constprop.0')], 'put'],
  ['a stripped program', [{ program: 'server', address: '0x11d4' }], 'server+0x11d4'],
])('the first own frame in %s', (_, stack, text) => {
  expect(ownFrames(stack).map(frameText)).toEqual([text]);
});
