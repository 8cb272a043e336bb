/** Each answer and each column of a file is used, or is harmless, or leaves the verdict unknown. */
import { expect, test } from 'vitest';
import type { Assumptions } from '../../histories/codecs/doubts.ts';
import { decodeHistory } from '../../histories/index.ts';
import { judgeFile } from '../actions/check/judge-history.ts';

const { signal } = new AbortController();

/** The header and the rows of operations that run one after the other, separated by `|`. */
function csv(text: string): string {
  const [header, ...rows] = text.split(' | ');
  return [`client,op,${header},start,end`, ...rows.map((row, at) => `${row},${2 * at},${2 * at + 1}`)].join('\n');
}

/** Operations such as `0 add 1 -> true`. What follows a semicolon are other fields. */
function edn(text: string): string {
  const events = text.split(' | ').flatMap((line) => {
    const [, process, f, argument, answer, others = ''] = /^(\d) (\w+) (.+) -> ([^;]+)(?:;(.*))?$/.exec(line) ?? [];
    const event = (type: string, value = '') =>
      `{:process ${process} :type :${type} :f :${f} :value ${value}${others}}`;
    return [event('invoke', argument), event('ok', answer)];
  });
  return events.join('\n');
}

const tokens = (name: string, last: number) => csv(`${name} | 0,acquire,5 | 0,release, | 1,acquire,${last}`);
const tries = (yes: string, no: string) =>
  csv(`result | 0,acquire,${yes} | 1,acquire,${no} | 0,release, | 1,acquire,${yes}`);
const deletes = (name: string, last: string) => csv(`value,${name} | 0,set,1, | 1,del,,true | 2,del,,${last}`);
const puts = (expected: number) => csv(`value,expected | 0,put,1, | 0,put,2,1 | 1,put,3,${expected}`);
const bank = (last: number) =>
  csv(`from,to,amount,result | 0,read,,,,"[5,5]" | 0,transfer,0,1,2, | 0,read,,,,"[3,${last}]"`);
const silent = csv('result | 0,acquire,true | 1,acquire, | 0,release,true');
const transfer = '{:from 0 :to 1 :amount 2}';

/** A text as the verdict is the name of the doubt that leaves it unknown. */
type Case = readonly [what: string, text: string, verdict: boolean | string, Options?];
type Options = { readonly model?: string; readonly assumed?: Assumptions };

const cases: readonly Case[] = [
  ['tries with 1 and 0', tries('1', '0'), true],
  ['tries with the 0 of C', tries('0', '1'), true],
  ['tries with words', tries('True', 'False'), true],
  ['tries with codes of errors', tries('0', '16'), 'grants'],
  ['two holders', csv('result | 0,acquire,1 | 1,acquire,0 | 0,release, | 1,acquire,1 | 2,acquire,1'), false],
  ['tries in a column of flags', csv('applied | 0,acquire,true | 1,acquire,false | 0,release,true'), true],
  ['a refusal of a free lock', csv('result | 0,acquire,false'), 'refusals'],
  ['a refused release of the holder', edn('0 acquire nil -> true | 0 release nil -> false'), 'refusals'],
  ['the OK and the nil of Redis', csv('result | 0,acquire,OK | 1,acquire,'), 'silent-acquire'],
  ['an empty answer that is a grant', silent, false, { assumed: { 'silent-acquire': 'acquired' } }],
  ['an empty answer that is a timeout', silent, true, { assumed: { 'silent-acquire': 'unknown' } }],
  [
    'empty answers of both kinds',
    csv('result | 0,acquire, | 1,acquire, | 0,release,1 | 2,acquire,1'),
    'silent-acquire',
  ],
  ['empty answers beside a refusal', csv('result | 0,acquire, | 1,acquire,false | 2,acquire,'), 'silent-acquire'],
  ['an empty answer as the only grant', csv('result | 0,acquire, | 1,acquire,false | 0,release,'), true],
  ['an empty answer beside a map', csv('result | 0,acquire,"{""acquired"":true}" | 1,acquire,'), 'silent-acquire'],
  [
    'empty answers beside a map that refuses',
    edn('0 acquire nil -> nil | 1 acquire nil -> {:acquired false} | 2 acquire nil -> nil'),
    'silent-acquire',
  ],
  ['a token and nil', edn('0 acquire nil -> 5 | 1 acquire nil -> nil'), 'silent-acquire'],
  ['a lock in the words of the harness', edn('0 acquire {:owner "a"} -> {:owner "a" :token 3}'), true],
  ['an answer about another element', edn('0 add 1 -> 1 | 0 contains 2 -> [1 false]'), 'answer'],
  ['tries in EDN', edn('0 acquire nil -> true | 1 acquire nil -> false'), true],
  ['statuses of HTTP as answers', csv('result | 0,acquire,200 | 1,acquire,409'), 'grants'],
  ['rising numbers', tokens('result', 6), true],
  ['falling numbers', tokens('result', 4), 'grants'],
  ['the same in EDN', edn('0 acquire nil -> 5 | 0 release nil -> nil | 1 acquire nil -> 4'), 'grants'],
  ['the same for a fenced lock', tokens('result', 4), false, { model: 'fenced-lock' }],
  ['rising tokens', tokens('token', 6), true],
  ['falling tokens', tokens('token', 4), false, { model: 'fenced-lock' }],
  ['a release of another token', csv('fence | 0,acquire,5 | 0,release,4'), false, { model: 'fenced-lock' }],
  ['a number that may be the owner', csv('value | 0,acquire,1 | 1,acquire,1'), 'field.value'],
  ['too many permits', csv('permits | 0,acquire,2 | 1,acquire,2'), false, { model: 'semaphore:3' }],
  ['permits that are left', edn('0 acquire 1 -> 2 | 1 acquire 1 -> 2'), 'grants'],
  ['another owner in the answer', edn('0 acquire {:client "a"} -> {:client "b"}'), 'answer'],
  ['adds that return the same count', csv('value,result | 0,add,1,1 | 1,add,1,1'), 'field.result'],
  ['a counter with get', csv('key,value,result | 0,add,c,3, | 1,get,c,,3'), true],
  ['the same with a lost add', edn('0 add 3 -> 3 | 0 add 1 -> 1 | 1 get nil -> 3'), false, { model: 'counter' }],
  ['two deletes that found the value', deletes('result', 'true'), 'deleted'],
  ['the same as Go says it', deletes('exists', 'true'), false, { assumed: { deleted: 'found' } }],
  ['one delete that found the value', deletes('result', 'false'), true],
  ['the same at once', 'op,value,result,start,end\nset,1,,1,2\ndel,,1,3,5\ndel,,1,4,6', 'deleted'],
  ['two deletes that found a text', csv('value,result | 0,append,a, | 1,del,,1 | 2,del,,1'), 'deleted'],
  ['one delete that found a text', csv('value,result | 0,append,a, | 1,del,,1 | 2,del,,0'), true],
  ['a false in all changes', csv('value,found | 0,put,1,false | 0,del,,false | 0,get,,false'), true],
  ['a 0 in puts and in some deletes', csv('value,result | 0,put,2,0 | 0,del,,1 | 0,put,3,0 | 0,del,,0'), 'fillers'],
  ['a cas that missed the value', csv('from,to,applied,found | 0,put,,1,, | 0,cas,2,3,false,false'), 'fillers'],
  ['a cas that saw a value', csv('from,to,applied,found | 0,put,,1,, | 0,cas,2,3,false,true'), true],
  ['a delete that missed the value', csv('value,status | 0,put,1,200 | 1,delete,,404'), false],
  ['deletes in EDN', edn('0 put [1 2] -> [1 2] | 0 delete 1 -> true | 0 delete 1 -> true'), 'answer'],
  ['an element that is new twice', edn('0 add 1 -> true | 0 add 1 -> true | 0 read nil -> [1]'), 'answer'],
  ['an element that is new once', edn('0 add 1 -> true | 0 read nil -> [1]'), true],
  ['a removal of nothing', edn('0 add 1 -> 1 | 0 remove 2 -> true'), 'answer'],
  ['a put with an expected value', puts(1), 'field.expected'],
  ['a condition that is broken', puts(1), false, { assumed: { 'field.expected': 'condition' } }],
  ['a condition that holds', puts(2), true, { assumed: { 'field.expected': 'condition' } }],
  ['a condition of 0', csv('value,expected | 0,put,1, | 0,put,2,0'), 'field.expected'],
  ['what a refused cas found', csv('from,to,applied,result | 0,put,,1,, | 0,cas,2,3,false,7'), 'field.result'],
  ['a write that lacks the OK of others', csv('value,result | 0,set,1,OK | 1,set,2, | 1,get,,1'), 'blank'],
  ['transactions in rows', csv('value | 0,txn,"[[""w"",1,1]]" | 1,txn,"[[""r"",1,1],[""w"",1,2]]"'), true],
  ['a column of keys that is empty', csv('key,value | 0,enqueue,,1 | 0,dequeue,,1'), true],
  ['a key that one row lacks', csv('key | 0,acquire,a | 1,acquire,'), 'field.key'],
  ['an identifier beside another', csv('value,result | 0,generate,7,1 | 0,generate,7,2'), 'field.value'],
  ['transfers in columns', bank(7), true],
  ['the same with money that appears', bank(8), false],
  ['a transfer that answers false', edn(`0 read nil -> [5 5] | 0 transfer ${transfer} -> false`), 'answer'],
  ['statements of a transaction', edn('0 write 1 -> 1; :txn-id 1 | 0 read nil -> 1; :txn-id 1'), 'field.txn-id'],
  ['attempts of a request', csv('value,request_id | 0,add,1,a | 0,add,1,a | 0,read,1,b'), 'field.request_id'],
  ['requests that each client counts', csv('value,request_id | 0,add,1,1 | 1,read,1,1'), true],
];

test.each(cases.map((one) => [one[0], one] as const))('%s', async (_, [, text, verdict, options = {}]) => {
  const { model, assumed = {} } = options;
  const file = { ...decodeHistory(text, 'f', { ...(model && { model }) }), name: 'f', model, assumed, nil: undefined };
  const { valid, dependsOn, because } = await judgeFile({ ...file, judging: { signal } });
  expect(valid === 'unknown' ? dependsOn?.join() : valid, because).toBe(verdict);
});
