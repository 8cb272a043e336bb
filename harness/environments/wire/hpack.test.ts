import { expect, test } from 'vitest';
import { HpackReader } from './hpack.ts';

const REQUEST = { ':method': 'GET', ':scheme': 'http', ':path': '/', ':authority': 'www.example.com' };
const REQUESTS = [
  REQUEST,
  { ...REQUEST, 'cache-control': 'no-cache' },
  { ...REQUEST, ':scheme': 'https', ':path': '/index.html', 'custom-key': 'custom-value' },
];
const ANSWER = {
  ':status': '302',
  'cache-control': 'private',
  date: 'Mon, 21 Oct 2013 20:13:21 GMT',
  location: 'https://www.example.com',
};
const LAST = {
  ':status': '200',
  date: 'Mon, 21 Oct 2013 20:13:22 GMT',
  'content-encoding': 'gzip',
  'set-cookie': 'foo=ASDJKHQKBZXOQWEOPIUAXQWEOIU; max-age=3600; version=1',
};
/** The examples of answers have a table of 256 bytes. */
const SMALL_TABLE = '3fe101';

test.each<[string, string[], object[]]>([
  ['C.2.2', ['040c2f73616d706c652f70617468'], [{ ':path': '/sample/path' }]],
  ['C.2.3', ['100870617373776f726406736563726574'], [{ password: 'secret' }]],
  [
    'C.3',
    [
      '828684410f7777772e6578616d706c652e636f6d',
      '828684be58086e6f2d6361636865',
      '828785bf400a637573746f6d2d6b65790c637573746f6d2d76616c7565',
    ],
    REQUESTS,
  ],
  [
    'C.4',
    [
      '828684418cf1e3c2e5f23a6ba0ab90f4ff',
      '828684be5886a8eb10649cbf',
      '828785bf408825a849e95ba97d7f8925a849e95bb8e8b4bf',
    ],
    REQUESTS,
  ],
  [
    'C.6',
    [
      `${SMALL_TABLE}488264025885aec3771a4b6196d07abe941054d444a8200595040b8166e082a62d1bff6e919d29ad171863c78f0b97c8e9ae82ae43d3`,
      '4883640effc1c0bf',
      '88c16196d07abe941054d444a8200595040b8166e084a62d1bffc05a839bd9ab77ad94e7821dd7f2e6c7b335dfdfcd5b3960d5af27087f3672c1ab270fb5291f9587316065c003ed4ee5b1063d5007',
    ],
    [ANSWER, { ...ANSWER, ':status': '307' }, { ...ANSWER, ...LAST }],
  ],
])('reads the example %s of RFC 7541', (_name, blocks, expected) => {
  const reader = new HpackReader();
  expect(blocks.map((hex) => Object.fromEntries(reader.read(Buffer.from(hex, 'hex')) ?? []))).toEqual(expected);
});

test.each([
  ['an index beyond the table', 'be'],
  ['index 0', '80'],
  ['a text that is cut off', '040c2f73'],
  ['an entry that a smaller table has lost', '400161016220be'],
])('gives no headers for %s', (_name, hex) => {
  expect(new HpackReader().read(Buffer.from(hex, 'hex'))).toBeUndefined();
});
