/** What follows from the field `outside` of a definition: the hosts, their ports, and the names of their calls. */
import type { CannedAnswer, Outside, StandIn } from '../../targets/outside-definition.ts';
import { type Endpoint, hostAndPort } from '../../targets/target.ts';

/** The name of the mails of all sinks, in rules and in placeholders. */
export const MAIL = 'mail';

/** The port that placeholders ask for. An environment may give another one. */
export const portOfStandIn = (standIn: StandIn): number => (standIn === MAIL ? 25 : 80);

type AddressPlaceholder = readonly [name: string, valueAt: (endpoint: Endpoint) => string | number];

/** `{{pay.example.url}}` and the like. */
export const addressPlaceholders = (host: string, standIn: StandIn): readonly AddressPlaceholder[] => [
  [`${host}.url`, (at) => `${standIn === MAIL ? 'smtp' : 'http'}://${hostAndPort(at)}`],
  [`${host}.host`, (at) => at.host],
  [`${host}.port`, (at) => at.port],
  [`${host}.address`, hostAndPort],
];

/** In the order of the file, with short forms resolved. */
export const answersOf = (standIn: StandIn): readonly (readonly [name: string, answer: CannedAnswer])[] =>
  Object.entries(standIn === MAIL ? {} : standIn).map(([name, fields]) => {
    return [name, typeof fields === 'string' ? { request: fields } : fields];
  });

/** `mail`, and the names of the canned answers. */
export const callNames = (outside: Outside = {}): readonly string[] => [
  ...new Set(Object.values(outside).flatMap((standIn) => (standIn === MAIL ? [MAIL] : Object.keys(standIn)))),
];
