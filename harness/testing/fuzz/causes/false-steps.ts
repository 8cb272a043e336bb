/**
 * Checks a story against the recorded run: its order, its nodes, and the names and contents of its messages. It reads the
 * sentences as a person does, and shares no code with the explanation.
 */
import type { PictureMessage } from '../../../explain/cause/picture.ts';
import type { Cause, Step } from '../../../explain/cause/steps.ts';
import type { RecordedMessage, RecordedRun } from './recorded-run.ts';

type Story = Pick<Cause, 'steps' | 'picture' | 'focus'>;

/** One line for each statement that is false, or that cannot be checked. */
export function falseStatements(story: Story, run: RecordedRun): readonly string[] {
  const { steps, picture, focus } = story;
  const isFocus = ({ host, timeNs }: { host: string; timeNs: number }) => host === focus?.node && timeNs === focus.atNs;
  return [
    ...steps.flatMap((step, at) =>
      [step.text, ...(step.detail === undefined ? [] : [step.detail])]
        .flatMap((text) => problemsOf({ ...step, text }, steps[at + 1], run))
        .map((problem) => `step ${at + 1}: ${problem}`),
    ),
    ...picture.messages.flatMap((arrow) => arrowProblem(arrow, run) ?? []),
    ...(focus === undefined || run.events.some(isFocus) ? [] : ['the debugger stops at no event']),
  ];
}

const nsOf = (ms: number): number => Math.round(ms * 1e6);

function arrowProblem(
  { from, to, sentNs, arrivedNs, label, content }: PictureMessage,
  run: RecordedRun,
): string | undefined {
  const named = run.messages.filter(
    (one) => one.from === from && one.to === to && one.sentNs === sentNs && one.name === label,
  );
  const arrow = `the arrow ${label} from ${from} to ${to}`;
  if (named.length === 0) return `${arrow} is misnamed`;
  const timed = named.filter(
    ({ arrivals, isDropped }) => arrivals[0] === arrivedNs && (arrivedNs !== undefined || isDropped),
  );
  if (timed.length === 0) return `${arrow} has another fate`;
  const fits = (one: RecordedMessage) =>
    content === undefined ? leavesOf(one.content()).size === 0 : contains(one, content);
  return timed.some(fits) ? undefined : `${arrow} has other contents`;
}

/** All pairs such as `term 2` or `ballot [1` that a text about this value may contain. */
function leavesOf(value: unknown, name = '', leaves = new Set<string>()): ReadonlySet<string> {
  const isObject = typeof value === 'object' && value !== null && !(value instanceof Uint8Array);
  const [first] = [value].flat(9);
  if (name !== '' && value !== undefined) leaves.add(`${name} ${String(first).slice(0, 12)}`);
  if (Array.isArray(value)) for (const item of value) leavesOf(item, '', leaves);
  else if (isObject)
    for (const [key, inner] of Object.entries(value))
      if (key !== 'type' || name !== '' || leaves.size > 0) leavesOf(inner, key, leaves);
  return leaves;
}

/** Compares each field whose value is a number or a word, and the first item of each list. */
function contains(message: RecordedMessage, content: string): boolean {
  const leaves = leavesOf(message.content());
  const pairs = content
    .replaceAll(/"(?:[^"\\]|\\.)*"/g, '""')
    .matchAll(/(?:^|, |[{.])(\w+) \[*([\w:/+=-][\w.:/+=-]*)/g);
  const isKnown = (name: string, value: string): boolean =>
    [...leaves].some((leaf) => leaf.endsWith(`${name} ${value.slice(0, 12)}`));
  const isBegun = (name: string, value: string): boolean =>
    content.includes(`${value}…`) && [...leaves].some((leaf) => leaf.startsWith(`${name} ${value}`));
  return [...pairs].every(([, name = '', value = '']) => isKnown(name, value) || isBegun(name, value));
}

const HOST = String.raw`(?:n\d+|[Cc]lient \d+|[Nn]emesis)`;
const HOSTS = `${HOST}(?:(?:, | and )${HOST})*`;
/** A name, and contents in parentheses that may contain parentheses. */
const MESSAGE = String.raw`(the same|[a-z]\w*)(?: \(((?:[^()]|\([^()]*\))*)\))?`;
const pattern = (source: string): RegExp => new RegExp(source, 'g');
const hostsIn = (text: string): readonly string[] =>
  [...text.matchAll(pattern(HOST))].map(([host]) => host.toLowerCase().replace('client ', 'c'));

/** A step, and the times within which all that it tells must happen. */
interface Span {
  readonly step: Step;
  readonly fromNs: number;
  readonly untilNs: number;
  readonly run: RecordedRun;
}

function problemsOf(step: Step, next: Step | undefined, run: RecordedRun): readonly string[] {
  const span = { step, fromNs: nsOf(step.timeMs), untilNs: nsOf(step.untilMs ?? step.timeMs), run };
  const text = step.text
    .replace('a second copy of ', '')
    .replace(' (out of order)', '')
    .replace(AHEAD, '$1 gets')
    .replace(FALL, '')
    .replace(BEHIND, '')
    .replace(OLD, '$1 from $4');
  return [
    ...stateProblems(span),
    ...termProblems(span),
    ...arrivalProblems(span),
    ...deedProblems({ ...span, step: { ...step, text: spelledOut(text, run) } }, next),
  ];
}

function arrivalProblems({ step: { text }, untilNs, run }: Span): readonly string[] {
  const [, name] = /a second copy of (?:the )?(\w+)/.exec(text) ?? [];
  const isCopied = (one: RecordedMessage) => (one.name ?? 'a') === name && (one.arrivals[1] ?? Infinity) <= untilNs;
  const isOvertaken = (one: RecordedMessage, at: number) =>
    text.includes(one.name ?? '') &&
    run.messages
      .slice(at + 1)
      .some(
        ({ from, to, arrivals: [first = Infinity] }) =>
          from === one.from && to === one.to && one.arrivals.some((ns) => first <= ns && ns <= untilNs),
      );
  return [
    ...(name === undefined || run.messages.some(isCopied) ? [] : [`no ${name} has arrived twice`]),
    ...(!text.includes('(out of order)') || run.messages.some(isOvertaken) ? [] : ['no such message was overtaken']),
  ];
}

/** Undefined unless the step folds delays, or tells only that nodes go down or restart. */
function summaryProblems({ step: { text }, fromNs, run }: Span): readonly string[] | undefined {
  const [, delays] = /^From here on, (\d+) messages are delayed/.exec(text) ?? [];
  if (delays !== undefined) {
    const times = run.messages.map(({ sentNs, arrivals: [first = Infinity] }) => ({ sentNs, tookNs: first - sentNs }));
    const fastestNs = Math.min(...times.map(({ tookNs }) => tookNs));
    const slow = times.filter(({ sentNs, tookNs }) => sentNs >= fromNs && tookNs > fastestNs);
    return slow.length >= Number(delays) ? [] : ['fewer messages are delayed'];
  }
  const [, hosts, verb] = new RegExp(`^(${HOSTS}) (restart\\.|goes down|fails(?::| with))`).exec(text) ?? [];
  if (hosts === undefined) return undefined;
  const kind = verb === 'restart.' ? 'start' : 'crash';
  return hostsIn(hosts)
    .filter(
      (node) => !run.events.some((one) => one.host === node && one.timeNs === fromNs && one.trigger.kind === kind),
    )
    .map((node) => `${node} has no ${kind} then`);
}

const OLD = pattern(`the (${MESSAGE}) that (${HOST}) sent in term (\\d+)`);

function termProblems({ step, run }: Span): readonly string[] {
  return [...step.text.matchAll(OLD)].flatMap(([, , name, , sender, term]) => {
    const events = run.events.filter(({ host, status }) => host === sender && String(status?.term) === term);
    const isSent = events.some(({ sent }) => sent.some((number) => run.messages[number]?.name === name));
    return isSent ? [] : `${sender} has sent no ${name} in term ${term}`;
  });
}

const AHEAD = /(n\d+) \((\S+) (\d+)\) gets/;
const FALL = / The (\S+) of (n\d+) falls from (\d+) to (\d+)\./;
const BEHIND = / (n\d+) has (\S+) (\d+), (n\d+) has (\d+)\./;

/** Each number must be one that the node reports when the step begins, or during it. */
function stateProblems({ step: { text }, fromNs, untilNs, run }: Span): readonly string[] {
  const [ahead, fall, behind] = [AHEAD, FALL, BEHIND].map((one) => one.exec(text)?.slice(1));
  const claims = [
    ...(ahead ? [ahead] : []),
    ...(fall ? [2, 3].map((at) => [fall[1], fall[0], fall[at]]) : []),
    ...(behind ? [behind, [behind[3], behind[1], behind[4]]] : []),
  ];
  // The node has answered before its client finishes.
  const answerNs = run.messages.findLast(({ from, arrivals }) => from === behind?.[0] && arrivals.includes(untilNs));
  const sinceNs = Math.min(
    fromNs,
    answerNs
      ? (run.events.find(({ sent }) => sent.some((one) => run.messages[one] === answerNs))?.timeNs ?? fromNs)
      : fromNs,
  );
  return claims.flatMap(([node, name = '', value]) => {
    const own = run.events.filter(({ host, status, timeNs }) => host === node && status && timeNs <= untilNs);
    const since = own.slice(
      Math.max(
        0,
        own.findLastIndex(({ timeNs }) => timeNs < sinceNs),
      ),
    );
    const has = since.some(({ status }) => String({ term: status?.term, ...status?.detail }[name as 'term']) === value);
    return has ? [] : `${node} has no ${name} ${value} then`;
  });
}

/** Writes out the hosts that a short step leaves to the reader: the client that has just sent, the asker, and `all`. */
function spelledOut(text: string, { nodes }: RecordedRun): string {
  const [, client = ''] = /^Client (\d+)/.exec(text) ?? [];
  const withSender = text.replace(new RegExp(`( gets ${MESSAGE})(?=[,.]| \\(sent)(?<!from \\w+)`), (all: string) =>
    client === '' ? all : `${all} from client ${client}`,
  );
  const [, actors = '', asker] =
    new RegExp(`(?:^|\\. )(${HOSTS}) (?:gets? ${MESSAGE} from (${HOST}))?`, 'g')
      .exec(withSender.replace(/^Client \d+ (?:sends|asks|reads|wants|watches) .+?\. (?=n\d|Client)/, ''))
      ?.filter((_, at) => at < 2 || at > 3) ?? [];
  const others = nodes.filter((node) => !hostsIn(actors).includes(node)).join(', ');
  return withSender
    .replace(
      new RegExp(`(, (?:and )?)answers? (${MESSAGE.replace('(?: \\(', '(?: \\((?!lost)')})`),
      `$1sends $2 to ${asker}`,
    )
    .replace(new RegExp(`(sends? ${MESSAGE})( plus ${MESSAGE}( to (?:all|${HOSTS})(?: \\(lost[^)]*\\))?))`), '$1$7$4')
    .replaceAll(/ to all\b/g, ` to ${others}`);
}

function deedProblems(span: Span, next: Step | undefined): readonly string[] {
  const { step, run } = span;
  const nextNs = next === undefined ? Number.POSITIVE_INFINITY : nsOf(next.timeMs);
  const order = nextNs < span.fromNs ? ['it is listed before an earlier step'] : [];
  const ofSummary = summaryProblems(span);
  if (ofSummary !== undefined) return [...order, ...ofSummary];
  const { text, isViolation } = step;
  const turn = new RegExp(
    `(?:^|\\. )(${HOSTS}) ((?:gets?|runs? a timer|starts|restarts|becomes? (?!a traitor)|sends (?=.+, which is )|(?<=n\\d+ )(?:sends|writes|syncs))\\b.*)`,
  ).exec(text);
  const isOperation = /^Client \d+ (?:sends|asks|says|reads|wants|watches|finishes) (?!.+, which is )/.test(text);
  const ofLost = /^The message (\w+) from (.+) to (.+) is (?:lost|late)/.exec(text);
  if (ofLost !== null) {
    const isSent = run.messages.some(({ name, sentNs }) => name === ofLost[1] && sentNs === span.fromNs);
    return [...order, ...(isSent ? [] : ['its message is sent at another time'])];
  }
  if (!isOperation && turn === null)
    return [...order, ...(isViolation ? standstillProblems(span) : faultProblems(span))];
  return [
    ...order,
    ...(isOperation ? operationProblems(span, nextNs, turn === null) : []),
    ...(turn === null ? [] : turnProblems(span, hostsIn(turn[1] ?? ''), turn[2] ?? '', isOperation)),
  ];
}

function standstillProblems({ step: { text }, run }: Span): readonly string[] {
  const last = new Map(run.states.filter(({ up }) => up).map((state) => [state.node, state]));
  const leaders = [...last.values()].filter(({ primary }) => primary).map(({ node }) => node);
  const [, stays] = /^(n\d+) stays /.exec(text) ?? [];
  if (stays !== undefined) return leaders.includes(stays) ? [] : [`${stays} does not lead at the end`];
  if (text.startsWith('No node')) return leaders.length === 0 ? [] : ['a node leads at the end'];
  const [, times] = /^The leader changes (\d+) times/.exec(text) ?? [];
  return run.states.filter(({ primary }) => primary).length >= Number(times) ? [] : ['it cannot be checked'];
}

function faultProblems({ step, fromNs, run }: Span): readonly string[] {
  const entries = run.history.filter(({ process, time }) => process === 'nemesis' && time === fromNs);
  if (step.text === 'All faults are healed.') return entries.some(({ f }) => f === 'heal-all') ? [] : ['no healing'];
  if (entries.length === 0) return ['no fault happens at this time'];
  const decided = JSON.stringify(entries.map(({ value }) => value));
  const strangers = hostsIn(step.text).filter((host) => !decided.includes(`"${host}"`));
  const lost = [...step.text.matchAll(/(n\d+) loses (\d+ write[^.]*)/g)].filter(
    ([, node, writes = '']) =>
      !run.events.some(
        ({ host, timeNs, trigger }) =>
          host === node && timeNs === fromNs && trigger.kind === 'crash' && trigger.lostWrites === sumOf(writes),
      ),
  );
  return [
    ...strangers.map((host) => `the fault does not concern ${host}`),
    ...lost.map(([text]) => `not true: ${text}`),
  ];
}

const sumOf = (text: string): number =>
  [...text.matchAll(/\b\d+(?= write| more)/g)].reduce((sum, [one]) => sum + Number(one), 0);

function operationProblems(span: Span, nextNs: number, hasEnd: boolean): readonly string[] {
  const { step, fromNs, untilNs, run } = span;
  const [client = ''] = hostsIn(step.text);
  const own = run.history.filter(({ process }) => `c${process}` === client);
  const isEnd = /^Client \d+ finishes /.test(step.text);
  const at = own.findLastIndex(({ type, time }) => (type === 'invoke') !== isEnd && time === fromNs);
  if (at < 0) return [`false order: ${client} ${isEnd ? 'finishes' : 'sends'} no operation at this time`];
  const end = isEnd ? own[at] : own[at + 1];
  if (step.text.endsWith('gets no answer.') || step.text.includes('. Its outcome is unknown: '))
    return end === undefined || end.type === 'info' ? [] : ['it has an answer'];
  const [, node, verb = '', rest = ''] =
    /\. (n\d+|It) (answers|refuses|has answered|has refused|returns|says|fails)(.*)/.exec(step.text) ?? [];
  if (!hasEnd || node === undefined) return [];
  if (end?.time !== untilNs) return ['it ends at another time'];
  const problems = nextNs < untilNs ? ['false order: the next step happens before its end'] : [];
  if (/refuse|fails/.test(verb) !== (end.type === 'fail')) problems.push('it has another outcome');
  const reply = run.messages.find(
    ({ from, to, arrivals }) => from === node && to === client && arrivals.includes(untilNs),
  );
  if (node !== 'It' && (reply === undefined || step.node !== node))
    return [...problems, `wrong node: ${node} does not answer`];
  const beganNs = own[isEnd ? at - 1 : at]?.time ?? 0;
  const before = { ...span, fromNs: beganNs, untilNs: reply?.sentNs ?? untilNs };
  const heard = run.messages.filter(({ to, arrivals }) => to === node && arrivals.some((ns) => isIn(before, ns)));
  const request = heard.findLast(({ from }) => from === client)?.arrivals.at(-1) ?? 0;
  if (
    rest.includes('without hearing') &&
    heard.some(({ from, arrivals }) => run.nodes.includes(from) && (arrivals[0] ?? 0) > request)
  )
    problems.push(`${node} has heard from another node`);
  for (const other of hostsIn(/\. (\S.*) do(?:es)? not receive it/.exec(rest)?.[1] ?? ''))
    if (run.messages.some((one) => one.from === node && one.to === other && isIn(before, one.sentNs) && !one.isDropped))
      problems.push(`${other} receives messages of ${node}`);
  const [, sender = '', loss] = /\. (n\d+) (?:sends|has sent) (\w+ to .+ \(lost\))\./.exec(rest) ?? [];
  if (loss !== undefined) problems.push(...sendingProblems({ ...span, fromNs: beganNs }, sender, `sends ${loss}`));
  const [, name, receivers] = new RegExp(`answers to (\\w+), sent to (${HOSTS})`).exec(rest) ?? [];
  if (name !== undefined)
    problems.push(
      ...sendingProblems({ ...before, fromNs: 0 }, node === 'It' ? client : node, `sends ${name} to ${receivers}`),
    );
  return [
    ...problems,
    ...receptionProblems({ ...before, fromNs: node === 'It' ? untilNs : 0 }, node === 'It' ? client : node, rest),
  ];
}

const isIn = ({ fromNs, untilNs }: Span, timeNs: number): boolean => timeNs >= fromNs && timeNs <= untilNs;

const isNamed = (message: RecordedMessage, name: string | undefined, content: string | undefined): boolean =>
  message.name === name && (content === undefined || contains(message, content));

/** The first message of the text arrives within the span, and those that it follows before its end. */
function receptionProblems(span: Span, host: string, text: string): readonly string[] {
  const mentions = [
    ...text.matchAll(pattern(`(?:gets?|after receiving|before that|,|and) ${MESSAGE} from (${HOSTS})`)),
  ];
  const [, firstName, firstContent] = mentions[0] ?? [];
  return mentions.flatMap(([, told, content, senders = ''], at) => {
    const [name, fields] = told === 'the same' ? [firstName, firstContent] : [told, content];
    const within = at === 0 ? span : { ...span, fromNs: 0 };
    const arrives = (sender: string): boolean =>
      span.run.messages.some(
        (one) =>
          one.from === sender &&
          one.to === host &&
          one.arrivals.some((ns) => isIn(within, ns)) &&
          isNamed(one, name, fields),
      );
    return hostsIn(senders).flatMap((sender) => (arrives(sender) ? [] : `${host} gets no such ${name} from ${sender}`));
  });
}

function turnProblems(
  span: Span,
  hosts: readonly string[],
  whole: string,
  isAfterInvocation: boolean,
): readonly string[] {
  const { step, fromNs, run } = span;
  const [deeds = '', broken] = whole.split('. Now ');
  const [text = '', request = ''] = deeds.split('. The last request of ');
  const start = isAfterInvocation ? span : { ...span, untilNs: fromNs };
  const problems = hosts.flatMap((host) => {
    const events = run.events.filter((event) => event.host === host && isIn(span, event.timeNs));
    const [, role, term] = /\bbecomes? (\w+)(?: of term (\d+))?/.exec(text) ?? [];
    const trigger = /^runs? a timer/.test(text) ? 'timer' : /^(?:re)?starts/.test(text) ? 'start' : undefined;
    const checks = {
      [`wrong node: ${host}`]: !run.nodes.includes(host) || (step.nodes ?? [step.node]).includes(host),
      [`${host} has no ${trigger} then`]:
        trigger === undefined || events.some((event) => event.trigger.kind === trigger && event.timeNs === fromNs),
      [`${host} does not become ${role}`]:
        role === undefined ||
        events.some(({ status }) => status?.role === role && String(status.term) === String(term)),
      [`${host} breaks no such invariant`]:
        broken === undefined ||
        events.some(({ violations }) => violations?.some(({ message }) => `${message}.` === broken)),
      [`${host} writes nothing`]:
        !/writes? to disk|syncs? a write/.test(text) || events.some(({ writes }) => writes.length > 0),
      [`${host} sends something`]: !/sends? nothing/.test(text) || events.some(({ sent }) => sent.length === 0),
    };
    const wrong = Object.entries(checks).flatMap(([problem, holds]) => (holds ? [] : problem));
    return [...wrong, ...receptionProblems(start, host, text), ...sendingProblems(span, host, text)];
  });
  const [, client, name, content] = new RegExp(`^(${HOST}) was ${MESSAGE}`).exec(request) ?? [];
  const [sender] = hostsIn(client ?? '');
  const isRequest = (one: RecordedMessage) =>
    one.from === sender && hosts.includes(one.to) && one.sentNs <= span.untilNs && isNamed(one, name, content);
  return request === '' || run.messages.some(isRequest)
    ? problems
    : [...problems, `${sender} has sent no such ${name}`];
}

function sendingProblems(span: Span, host: string, text: string): readonly string[] {
  const fate = String.raw`( \(lost\)|, which is lost| \(lost to ${HOSTS}\))?`;
  const mentions = [...text.matchAll(pattern(`(?:sends?|plus) ${MESSAGE} to (${HOSTS})${fate}`))];
  const unread = mentions.length === 0 && /\bsends? (?!nothing)/.test(text) ? ['what it sends cannot be read'] : [];
  const problems = mentions.flatMap(([, name, content, receivers = '', lost = '']) =>
    hostsIn(receivers).flatMap((receiver) => {
      const isLost = lost.includes('lost to') ? hostsIn(lost).includes(receiver) : lost !== '';
      const isSent = span.run.messages.some(
        (one) =>
          one.from === host &&
          one.to === receiver &&
          isIn(span, one.sentNs) &&
          isNamed(one, name, content) &&
          (!isLost || one.arrivals.length === 0),
      );
      return isSent ? [] : `${host} sends no such ${name} to ${receiver} at this time`;
    }),
  );
  return [...unread, ...problems];
}
