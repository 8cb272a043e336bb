/**
 * Replaces the measurements of the real machine in the answer of Redis to INFO, such as memory and processor time.
 * Clients ask for it when they connect, so each run would have other bytes.
 */

/** The start of a bulk string (RESP2) or verbatim string (RESP3) whose first line names a section of INFO. */
const INFO = /[$=](\d+)\r\n(?=(?:txt:)?# (?:Server|Clients|Memory|Persistence|Stats|Replication|CPU|Threads)\r\n)/g;

const MEASURED = [
  /(?:used|total_system)_memory\w*|mem_(?!allocator)\w+|allocator_\w+|rss_overhead_\w+/,
  /used_cpu_\w+|\w+_cow_(?:size|peak)\w*|lazyfree\w+|total_net_output_bytes|instantaneous_output_kbps/,
  /client_recent_max_output_buffer|reply_buffer_\w+/,
];
const NUMBERS = new RegExp(`^(${MEASURED.map(({ source }) => source).join('|')}):-?\\d[^\\r]*`, 'gm');
const TEXTS = /^(os|executable|config_file):[^\r]+/gm;

/** `answers` are the bytes that the server has written to one connection in one turn. */
export function withoutMeasurements(answers: Buffer): Buffer {
  if (!answers.includes('# ')) return answers;
  const text = answers.toString('latin1');
  let [result, done] = ['', 0];
  for (const { 0: head, 1: length, index } of text.matchAll(INFO)) {
    const start = index + head.length;
    const end = start + Number(length);
    if (index < done || !text.startsWith('\r\n', end)) continue;
    const info = text.slice(start, end).replace(NUMBERS, '$1:0').replace(TEXTS, '$1:simulated');
    result += `${text.slice(done, index)}${head[0]}${info.length}\r\n${info}`;
    done = end;
  }
  return done === 0 ? answers : Buffer.from(result + text.slice(done), 'latin1');
}
