/** The legend of the diagrams that show nodes, faults and messages. It is drawn as SVG, so that it can be saved with them. */
import type { Layout } from './cause-layout.ts';
import { usePalette } from './page.ts';
import type { Palette } from './theme.ts';

const MEANINGS = [
  ['up', 'running'],
  ['primary', 'leader or primary'],
  ['outdated', 'outdated leader'],
  ['paused', 'paused'],
  ['down', 'down'],
  ['skewed', 'wrong clock'],
  ['faultBar', 'fault'],
  ['message', 'message'],
  ['lost', 'lost message'],
  ['wrong', 'violation'],
  ['broken', 'violation at this node'],
] as const;

type Entry = (typeof MEANINGS)[number];

export const entriesFor = (shown: ReadonlySet<string>): readonly Entry[] =>
  MEANINGS.filter(([sign]) => shown.has(sign));

export const signsOf = ({ bars, faults, arrows, marks }: Layout): ReadonlySet<string> =>
  new Set([
    ...bars.map(({ kind }) => kind),
    ...faults.map(() => 'faultBar'),
    ...arrows.map(({ isWrong, isLost }) => (isLost ? 'lost' : isWrong ? 'wrong' : 'message')),
    ...marks.flatMap(({ brokenY }) => (brokenY === undefined ? [] : ['broken'])),
  ]);

export const SIGN_SIZE = 14;

export function Sign({ sign, colours }: { readonly sign: Entry[0]; readonly colours: Palette }) {
  if (sign === 'lost') return <path d="M3 3l8 8m0 -8l-8 8" stroke={colours.dropped} stroke-width={2.2} />;
  if (sign === 'broken') return <circle cx={7} cy={7} r={5.5} fill="none" stroke={colours.dropped} stroke-width={2} />;
  if (sign !== 'message' && sign !== 'wrong')
    return <rect x={1} y={1} width={12} height={12} rx={3} fill={colours[sign]} />;
  const stroke = sign === 'wrong' ? colours.dropped : colours.link;
  return <path d="M0 7h12m-4 -4l4 4l-4 4" fill="none" stroke={stroke} stroke-width={2} />;
}

export function StateLegend({ shown }: { readonly shown: ReadonlySet<string> }) {
  const colours = usePalette();
  return (
    <ul class="legend">
      {entriesFor(shown).map(([sign, name]) => (
        <li key={sign}>
          <svg width={SIGN_SIZE} height={SIGN_SIZE} aria-hidden="true">
            <Sign sign={sign} colours={colours} />
          </svg>
          {name}
        </li>
      ))}
    </ul>
  );
}
